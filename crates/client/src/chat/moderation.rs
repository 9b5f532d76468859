//! The methods of [`Chat`] that manage a room: its bans, kicks and roles, who can join and post,
//! its topic and section, and how long its messages are retained. Creating a private room is here
//! too.
//!
//! A `room` argument is a room's name, or its ID as formatted by
//! [`by_id`](chatty_protocol::session::by_id). Most requests need the ID, so their methods first
//! look it up with `room_id`. The requests of the first release ([`ClientRequest`]) take the
//! argument as it is, so their methods only check its form with `check_room_ref`.

use std::time::Duration;

use chatty_protocol::client::{ClientRequest, Failure};
use chatty_protocol::event::{Rank, Retention};
use chatty_protocol::features::TopicLine;
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::moderation::admit::AdmitUser;
use chatty_protocol::features::moderation::ban::{Ban, BanAction};
use chatty_protocol::features::moderation::quiet::SetReadOnly;
use chatty_protocol::features::moderation::transfer::TransferRoom;
use chatty_protocol::features::room::group::CreateGroup;
use chatty_protocol::features::room::policy::{Door, Listing, SetRoom, Writers};
use chatty_protocol::features::room::section::SetSection;
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::session::TopicIs;

use super::Chat;
use super::rooms_and_nicks::check_room_ref;

fn by_nick(nick: &str) -> UserRef {
    UserRef::Nick(nick.to_owned())
}

impl Chat {
    /// Bans a user from a room for the duration `time`, or permanently if that is `None`.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn ban(
        &self,
        room: &str,
        nick: &str,
        time: Option<Duration>,
        reason: &str,
    ) -> Result<(), Failure> {
        // In the request, a duration of 0 means a permanent ban.
        let for_ms = time.map_or(0, |time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
        let action = BanAction::Banned { for_ms, reason: reason.to_owned() };
        let room = self.room_id(room).await?;
        self.request_feature(Ban { room, whom: by_nick(nick), sentence: action }).await.map(drop)
    }

    /// Lifts a ban, so that the user can join again.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn unban(&self, room: &str, nick: &str) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        let user = by_nick(nick);
        self.request_feature(Ban { room, whom: user, sentence: BanAction::Lifted }).await.map(drop)
    }

    /// Makes a user read-only in a room ([`Switch::On`]), or lets them post again
    /// ([`Switch::Off`]).
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn quiet(&self, room: &str, nick: &str, to: Switch) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        let user = by_nick(nick);
        self.request_feature(SetReadOnly { room, whom: user, to }).await.map(drop)
    }

    /// Sets who can join a room (`join_policy`), who sees it in the room list (`listing`), and who
    /// can post (`writers`). `None` leaves a setting unchanged.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn set_room(
        &self,
        room: &str,
        join_policy: Option<Door>,
        listing: Option<Listing>,
        writers: Option<Writers>,
    ) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        self.request_feature(SetRoom { room, door: join_policy, listing, writers }).await.map(drop)
    }

    /// Sets the section under which the web app lists a room. An empty `section` takes the room out
    /// of its section.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn set_section(&self, room: &str, section: &str) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        self.request_feature(SetSection::new(room, section.to_owned())).await.map(drop)
    }

    /// Allows a user to join a private room.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn let_in(&self, room: &str, nick: &str) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        let user = by_nick(nick);
        self.request_feature(AdmitUser { room, whom: user }).await.map(drop)
    }

    /// Transfers a room to one of its members, who becomes its founder.
    ///
    /// # Errors
    /// See [`Failure`]. Only the founder can do this.
    pub async fn make_founder(&self, room: &str, nick: &str) -> Result<(), Failure> {
        let room = self.room_id(room).await?;
        let to = by_nick(nick);
        self.request_feature(TransferRoom { room, to }).await.map(drop)
    }

    /// Creates a private room with the users whose nicknames are in `people`, and returns the
    /// room's name. If `name` is `None`, the room is named after its members.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn group(&self, name: Option<&str>, people: &[String]) -> Result<String, Failure> {
        let people = people.iter().map(|nick| by_nick(nick)).collect();
        let opened = self.query(CreateGroup { name: name.map(str::to_owned), people }).await?;
        Ok(opened.room.name)
    }

    /// Returns a room's topic, after setting it if `text` is given.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn topic(&self, room: &str, text: Option<&str>) -> Result<String, Failure> {
        check_room_ref(room)?;
        let request = ClientRequest::Topic { room: room.to_owned(), text: text.map(str::to_owned) };
        let response: TopicIs = self.query_legacy(request).await?;
        Ok(response.topic)
    }

    /// Looks up who set a room's topic, and when. `topic` is the current topic, as [`Self::topic`]
    /// returns it. This method changes nothing.
    ///
    /// Returns the user's nickname and the time in Unix milliseconds. Returns `None` if the room
    /// has another topic by now, or no longer retains the timeline entry that set the topic.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn topic_set(
        &self,
        room: &str,
        topic: &str,
    ) -> Result<Option<(String, u64)>, Failure> {
        let room = self.room_id(room).await?;
        // The response is a page of the timeline with the entry that set the topic.
        let page = self.query(TopicLine { room }).await?;
        Ok(TopicLine::read(&page.lines, topic))
    }

    /// Removes a user from a room. Unlike a ban, this does not forbid them to join again.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn kick(&self, room: &str, nick: &str, reason: &str) -> Result<(), Failure> {
        check_room_ref(room)?;
        let room = room.to_owned();
        let nick = nick.to_owned();
        let reason = reason.to_owned();
        self.request(ClientRequest::Kick { room, nick, reason }).await.map(drop)
    }

    /// Makes a user a moderator of a room ([`Rank::Op`]) or an ordinary member ([`Rank::Member`]).
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn role(&self, room: &str, nick: &str, rank: Rank) -> Result<(), Failure> {
        check_room_ref(room)?;
        let room = room.to_owned();
        let nick = nick.to_owned();
        self.request(ClientRequest::Role { room, nick, rank }).await.map(drop)
    }

    /// Sets how long a room's messages are retained.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn keep(&self, room: &str, retention: Retention) -> Result<(), Failure> {
        check_room_ref(room)?;
        self.request(ClientRequest::Keep { room: room.to_owned(), keep: retention }).await.map(drop)
    }
}
