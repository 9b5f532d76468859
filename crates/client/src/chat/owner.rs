//! What is about the whole cluster: who owns it, who is invited to it, who is in it.

use chatty_core::chat::features::appoint::Appoint;
use chatty_core::chat::features::census::{
    PeopleOfCluster, PeopleOfClusterAre, Place, Resident, TOLD_MAX,
};
use chatty_core::chat::features::free::FreeName;
use chatty_core::chat::features::invite::{InvitationIs, UseInvitation};
use chatty_core::chat::features::owner::Own;
use chatty_core::chat::features::suspend::{Suspend, Term};
use chatty_core::client::{Answer, Ask, Failure};
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::RoomOpened;
use chatty_core::types::name::fold;
use chatty_core::types::secret::Secret;

use super::names::check;
use super::{Chat, confused};

impl Chat {
    /// Becomes the owner of the cluster by a link that nobody has opened before. Without an account, begin with
    /// [`Self::start_invited`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn own(&self, secret: Secret) -> Result<(), Failure> {
        self.ask_feature(Own { secret }).await.map(drop)
    }

    /// Makes links that let this many people into the cluster until that time (unix milliseconds), and into a room if
    /// one is named.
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

    /// Uses an invitation. Returns the room that it leads to, if it leads to one. Without an account, begin with
    /// [`Self::start_invited`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn accept(&self, secret: Secret) -> Result<Option<RoomOpened>, Failure> {
        match self.ask_feature(UseInvitation { secret }).await? {
            Answer::Opened(opened) => Ok(Some(opened)),
            _ => Ok(None),
        }
    }

    /// Everybody who has an account, for the owner of the cluster.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn people_of_cluster(&self) -> Result<Vec<Resident>, Failure> {
        let first = PeopleOfCluster::People(AccountId::new(0));
        let behind = |last: &Resident| PeopleOfCluster::People(last.account);
        self.whole_list(first, |told| told.people, behind).await
    }

    /// All rooms, for the owner of the cluster.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn rooms_of_cluster(&self) -> Result<Vec<Place>, Failure> {
        let first = PeopleOfCluster::Rooms(RoomId::new(0));
        let behind = |last: &Place| PeopleOfCluster::Rooms(last.room);
        self.whole_list(first, |told| told.rooms, behind).await
    }

    /// A list that servers tell in pieces: `read` takes the entries out of one, and `behind` asks for those after the
    /// last.
    async fn whole_list<T>(
        &self,
        first: PeopleOfCluster,
        read: fn(PeopleOfClusterAre) -> Vec<T>,
        behind: fn(&T) -> PeopleOfCluster,
    ) -> Result<Vec<T>, Failure> {
        let (mut all, mut ask) = (Vec::<T>::new(), first);
        loop {
            let told: Vec<PeopleOfClusterAre> = self.ask_told(ask).await?;
            let before = all.len();
            all.extend(told.into_iter().flat_map(read));
            match all.last() {
                Some(last) if all.len() - before >= TOLD_MAX => ask = behind(last),
                _ => return Ok(all),
            }
        }
    }

    /// Shuts somebody out of the cluster, or lets him in again. For its owner.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn suspend(&self, nick: &str, term: Term, reason: &str) -> Result<(), Failure> {
        let (account, reason) = (self.account_of(nick).await?, reason.to_owned());
        self.ask_feature(Suspend { account, term, reason }).await.map(drop)
    }

    /// Frees the name of a guest who is not here. For the cluster's owner.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn free_name(&self, nick: &str) -> Result<(), Failure> {
        let account = self.account_of(nick).await?;
        self.ask_feature(FreeName { account }).await.map(drop)
    }

    /// Gives somebody a rank in a room whose ops are gone, or for the cluster: see [`Appoint`]. For the cluster's owner.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn appoint(&self, room: Option<&str>, nick: &str, rank: Rank) -> Result<(), Failure> {
        let room = match room {
            Some(room) => self.any_room(room).await?,
            None => RoomId::cluster(),
        };
        let account = self.account_of(nick).await?;
        self.ask_feature(Appoint { room, account, rank }).await.map(drop)
    }

    /// The room that is called so, as the owner of the cluster sees it in the list of all. `None` for everybody else.
    pub async fn room_of_cluster(&self, name: &str) -> Option<Place> {
        self.place_called(name).await.ok().flatten()
    }

    /// The room of that name, even one that the owner cannot find otherwise: nobody may be left to let him in.
    async fn any_room(&self, name: &str) -> Result<RoomId, Failure> {
        check(name)?;
        match self.place_called(name).await? {
            Some(place) => Ok(place.room),
            None => self.room_id(name).await,
        }
    }

    async fn place_called(&self, name: &str) -> Result<Option<Place>, Failure> {
        let rooms = self.rooms_of_cluster().await?;
        Ok(rooms.into_iter().find(|room| fold(&room.name) == fold(name)))
    }

    /// Who goes by a name, also by one with a mark that tells him from somebody else.
    pub(super) async fn account_of(&self, nick: &str) -> Result<AccountId, Failure> {
        match self.ask(Ask::Who { room: format!("@{nick}") }).await? {
            Answer::Who(who) => who.people.first().map(|who| who.account).ok_or_else(confused),
            _ => Err(confused()),
        }
    }
}
