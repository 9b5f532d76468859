//! The [`Chat`] methods that administer the cluster: ownership, invitations and accounts.
//!
//! The "census" is the paginated list of all accounts ([`Resident`]) or all rooms ([`Place`]).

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
    /// Claims ownership of the cluster with an unused link. Without an account, start with
    /// [`Self::start_invited`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn own(&self, secret: Secret) -> Result<(), Failure> {
        self.request_feature(ClaimOwnership { secret }).await.map(drop)
    }

    /// Creates links that admit up to `people` users to the cluster, and to a room if one is given.
    /// They expire at `until_ms`, in Unix milliseconds.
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

    /// Accepts an invitation. Returns its room, if it has one. Without an account, start with
    /// [`Self::start_invited`].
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
        let first = GetCensus::People(AccountId::new(0));
        let next_page = |last: &Resident| GetCensus::People(last.account);
        self.fetch_all_pages(first, |page| page.people, next_page).await
    }

    /// Lists all rooms for the owner, or those that an administrator can see.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn rooms_of_cluster(&self) -> Result<Vec<Place>, Failure> {
        let first = GetCensus::Rooms(RoomId::new(0));
        let next_page = |last: &Place| GetCensus::Rooms(last.room);
        self.fetch_all_pages(first, |page| page.rooms, next_page).await
    }

    /// Fetches a paginated list. `read` extracts the entries of one page, and `next_page` builds
    /// the request for the page after a given entry.
    async fn fetch_all_pages<T>(
        &self,
        first: GetCensus,
        read: fn(CensusPage) -> Vec<T>,
        next_page: fn(&T) -> GetCensus,
    ) -> Result<Vec<T>, Failure> {
        let mut all = Vec::<T>::new();
        let mut request = first;
        loop {
            let updates = self.query_all(request).await?;
            let before = all.len();
            all.extend(updates.into_iter().flat_map(read));

            let is_page_full = all.len() - before >= LIST_ENTRIES_MAX;
            match all.last() {
                Some(last) if is_page_full => request = next_page(last),
                _ => return Ok(all),
            }
        }
    }

    /// Suspends a user or lifts a suspension. Only the owner and administrators can do this.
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

    /// Assigns a role in a room that has no moderators left, or in the cluster: see [`Appoint`].
    /// Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn appoint(&self, room: Option<&str>, nick: &str, rank: Rank) -> Result<(), Failure> {
        let room = match room {
            Some(room) => self.any_room(room).await?,
            None => RoomId::cluster(),
        };
        let account = self.account_of(nick).await?;
        self.request_feature(Appoint { room, account, rank }).await.map(drop)
    }

    /// Finds a room by name in the owner's list of all rooms. Returns `None` for anyone but the
    /// owner and administrators.
    pub async fn room_of_cluster(&self, name: &str) -> Option<Place> {
        self.find_in_all_rooms(name).await.ok().flatten()
    }

    /// Resolves a room name, even if the room is hidden from the owner. A private room may have
    /// nobody left who could add the owner to it.
    async fn any_room(&self, name: &str) -> Result<RoomId, Failure> {
        check_room_ref(name)?;
        match self.find_in_all_rooms(name).await? {
            Some(listed) => Ok(listed.room),
            None => self.room_id(name).await,
        }
    }

    async fn find_in_all_rooms(&self, name: &str) -> Result<Option<Place>, Failure> {
        let rooms = self.rooms_of_cluster().await?;
        Ok(rooms.into_iter().find(|room| fold(&room.name) == fold(name)))
    }

    /// Like [`Self::account_of`], but also for webhooks, and for imported and departed users.
    pub(super) async fn author_named(&self, name: &str) -> Result<AccountId, Failure> {
        let found = self.query(FindAuthors::one(name)).await?;
        found.people.first().map(|author| author.account).ok_or_else(unexpected_answer)
    }

    /// The account that has this nickname, which may include a disambiguating suffix.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn account_of(&self, nick: &str) -> Result<AccountId, Failure> {
        let found: Participants =
            self.query_legacy(ClientRequest::Who { room: format!("@{nick}") }).await?;
        found.people.first().map(|user| user.account).ok_or_else(unexpected_answer)
    }
}
