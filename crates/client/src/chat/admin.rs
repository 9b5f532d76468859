//! The [`Chat`] methods that administer the cluster: claiming ownership, inviting users, listing
//! accounts and rooms, suspending users and assigning roles. The lookups from a name to an account,
//! which other modules use too, are also here.
//!
//! The protocol calls the paginated list of all accounts or all rooms the *census*. In that list,
//! an account is a [`Resident`] and a room is a [`Place`].

use chatty_protocol::client::{Answer, ClientRequest, Failure};
use chatty_protocol::event::Rank;
use chatty_protocol::features::admin::appoint::Appoint;
use chatty_protocol::features::admin::census::{
    CensusPage, GetCensus, LIST_ENTRIES_MAX, Place, Resident,
};
use chatty_protocol::features::admin::free_name::FreeName;
use chatty_protocol::features::admin::owner::ClaimOwnership;
use chatty_protocol::features::admin::suspend::{Suspend, Term};
use chatty_protocol::features::invite::{InvitationIs, UseInvitation};
use chatty_protocol::features::members::authors::FindAuthors;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::{Participants, RoomOpened};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::strings::name::fold;

use super::rooms_and_nicks::check_room_ref;
use super::{Chat, unexpected_answer};

impl Chat {
    /// Makes this account the cluster's owner, with the secret of an unused owner's link. Without
    /// an account, start the session with [`Self::start_invited`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn own(&self, secret: Secret) -> Result<(), Failure> {
        self.request_feature(ClaimOwnership { secret }).await.map(drop)
    }

    /// Creates an invitation, and returns its secret and its links. It admits up to `people` users
    /// to the cluster, and to `room` if one is given. It expires at `until_ms`, in Unix
    /// milliseconds.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn invite(
        &self,
        room: Option<&str>,
        until_ms: u64,
        people: u32,
    ) -> Result<InvitationIs, Failure> {
        let created = self.create_invitation(room, until_ms, people).await?;
        Ok(InvitationIs { secret: created.secret, links: created.links })
    }

    /// Accepts an invitation. Returns its room, if it has one. Without an account, start the
    /// session with [`Self::start_invited`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn accept(&self, secret: Secret) -> Result<Option<RoomOpened>, Failure> {
        match self.request_feature(UseInvitation { secret }).await? {
            Answer::Opened(opened) => Ok(Some(opened)),
            _ => Ok(None),
        }
    }

    /// Lists all accounts. Only the owner and administrators can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn people_of_cluster(&self) -> Result<Vec<Resident>, Failure> {
        // A request names the ID after which its page starts, and 0 means the beginning.
        let first_request = GetCensus::People(AccountId::new(0));
        let request_after = |last: &Resident| GetCensus::People(last.account);
        self.fetch_census(first_request, |chunk| chunk.people, request_after).await
    }

    /// Lists all rooms for the owner, or those that an administrator can see.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn rooms_of_cluster(&self) -> Result<Vec<Place>, Failure> {
        let first_request = GetCensus::Rooms(RoomId::new(0));
        let request_after = |last: &Place| GetCensus::Rooms(last.room);
        self.fetch_census(first_request, |chunk| chunk.rooms, request_after).await
    }

    /// Fetches all pages of the census. Each request returns one page, which arrives in several
    /// chunks (each a `CensusPage`, despite that name). `entries_of` extracts a chunk's entries,
    /// and `request_after` builds the request for the page that follows an entry.
    async fn fetch_census<T>(
        &self,
        first_request: GetCensus,
        entries_of: fn(CensusPage) -> Vec<T>,
        request_after: fn(&T) -> GetCensus,
    ) -> Result<Vec<T>, Failure> {
        let mut entries = Vec::<T>::new();
        let mut request = first_request;
        loop {
            let chunks = self.query_all(request).await?;
            let len_before_page = entries.len();
            entries.extend(chunks.into_iter().flat_map(entries_of));

            // A page that is not full is the last.
            let is_page_full = entries.len() - len_before_page >= LIST_ENTRIES_MAX;
            match entries.last() {
                Some(last) if is_page_full => request = request_after(last),
                _ => return Ok(entries),
            }
        }
    }

    /// Suspends a user for `term`, or lifts their suspension if `term` is [`Term::Over`]. Only the
    /// owner and administrators can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn suspend(&self, nick: &str, term: Term, reason: &str) -> Result<(), Failure> {
        let account = self.author_named(nick).await?;
        let reason = reason.to_owned();
        self.request_feature(Suspend { account, term, reason }).await.map(drop)
    }

    /// Releases the name of an offline guest. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn free_name(&self, nick: &str) -> Result<(), Failure> {
        let account = self.account_of(nick).await?;
        self.request_feature(FreeName { account }).await.map(drop)
    }

    /// Gives a user a role. Only the cluster's owner can do this.
    ///
    /// With a `room`, which must have no moderators left, the user becomes its moderator. Without
    /// one, the role applies to the cluster: [`Rank::Founder`] transfers ownership, and
    /// [`Rank::Op`] lets the user invite others.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn appoint(&self, room: Option<&str>, nick: &str, rank: Rank) -> Result<(), Failure> {
        let room = match room {
            Some(room) => self.room_id_even_if_hidden(room).await?,
            None => RoomId::cluster(),
        };
        let account = self.account_of(nick).await?;
        self.request_feature(Appoint { room, account, rank }).await.map(drop)
    }

    /// Finds a room by name in [`Self::rooms_of_cluster`]. Returns `None` if the room is not listed
    /// or the request fails, as it does for anyone but the owner and administrators.
    pub async fn room_of_cluster(&self, name: &str) -> Option<Place> {
        self.find_in_all_rooms(name).await.ok().flatten()
    }

    /// Resolves a room name, even if the room is hidden from the owner. A private room may have
    /// nobody left who could add the owner to it.
    async fn room_id_even_if_hidden(&self, name: &str) -> Result<RoomId, Failure> {
        check_room_ref(name)?;
        match self.find_in_all_rooms(name).await? {
            Some(listed) => Ok(listed.room),
            // The ordinary lookup also accepts a room's ID in place of its name.
            None => self.room_id(name).await,
        }
    }

    /// Finds a room in the census. Names are compared in their canonical form, which ignores case.
    async fn find_in_all_rooms(&self, name: &str) -> Result<Option<Place>, Failure> {
        let rooms = self.rooms_of_cluster().await?;
        Ok(rooms.into_iter().find(|room| fold(&room.name) == fold(name)))
    }

    /// Like [`Self::account_of`], but finds any author in the history: also a webhook, an imported
    /// user, or a user who has left or changed their name. Fails if several authors have the name.
    pub(super) async fn author_named(&self, name: &str) -> Result<AccountId, Failure> {
        let found = self.query(FindAuthors::one(name)).await?;
        found.people.first().map(|author| author.account).ok_or_else(unexpected_answer)
    }

    /// The account that has this nickname, including any suffix that was added to make it unique.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn account_of(&self, nick: &str) -> Result<AccountId, Failure> {
        // Given `@nick` instead of a room, `Who` returns just that user.
        let found: Participants =
            self.query_legacy(ClientRequest::Who { room: format!("@{nick}") }).await?;
        found.people.first().map(|user| user.account).ok_or_else(unexpected_answer)
    }
}
