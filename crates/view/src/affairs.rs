//! Account and administration screens outside the conversations: the account and its devices,
//! invitations, and the cluster's users and rooms. The results are stored here for the front end to
//! show.

pub mod errands;
pub(crate) mod places;

use chatty_core::chat::features::appoint::Appoint;
use chatty_core::chat::features::census::{PeopleOfCluster, PeopleOfClusterAre};
use chatty_core::chat::features::chat_name::SetChatName;
use chatty_core::chat::features::devices::{Devices, DevicesAre, TakeBack};
use chatty_core::chat::features::free::FreeName;
use chatty_core::chat::features::invite::{ListInvitations, RevokeInvitations};
use chatty_core::chat::features::login::Login;
use chatty_core::chat::features::password::ChangePassword;
use chatty_core::chat::features::quiet::{self, GetReadOnly};
use chatty_core::chat::features::register::Register;
use chatty_core::chat::features::reset::{MakeResetLink, ResetPassword};
use chatty_core::chat::features::suspend::{Suspend, Term};
use chatty_core::chat::features::{Feature, Tell as _};
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Fact;

use crate::asked::Asked;
use crate::model::{
    AccountAction, AccountState, ConversationId, ReadOnlyStatus, RequestStatus, RoomSummary,
    UserSummary,
};
pub use crate::released::Affair;
use crate::view::View;

/// What to reload after a request succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Then {
    Nothing,
    Account,
    People,
    Rooms,
    Invitations,
}

/// The conversation ID for requests that belong to no conversation.
pub(crate) const NOWHERE: ConversationId = ConversationId::Room(RoomId::cluster());

impl View {
    /// The results of the user's [`AccountAction`]s.
    pub const fn account(&self) -> &AccountState {
        &self.affairs
    }

    pub(crate) fn settle(&mut self, affair: AccountAction) {
        // Any earlier failure was already shown where it was requested.
        self.affairs.status = RequestStatus::Idle;
        match affair {
            AccountAction::Register(name, password) => {
                let register = Register { name, password, device: self.device.clone() };
                self.settle_by(&register, Then::Account);
            }
            AccountAction::LogIn(name, password) => {
                let login = Login { name, password, device: self.device.clone() };
                self.affairs.status = match self.log_in(login) {
                    Ok(()) => RequestStatus::LoggingIn,
                    Err(failure) => RequestStatus::Failed(failure.to_string()),
                };
            }
            AccountAction::ResetPassword(secret, password) => {
                let reset = ResetPassword { secret, password, device: self.device.clone() };
                self.affairs.status = match self.client.reset_password(self.now, &reset) {
                    Ok(()) => RequestStatus::LoggingIn,
                    Err(failure) => RequestStatus::Failed(failure.to_string()),
                };
            }
            AccountAction::CreateResetLink(account) => {
                self.affairs.reset_links.clear();
                self.settle_by(&MakeResetLink { account }, Then::Nothing);
            }
            AccountAction::ChangePassword(old, new) => {
                self.settle_by(&ChangePassword { old, new }, Then::Account);
            }
            AccountAction::RevokeDevice(device) => {
                self.settle_by(&TakeBack { device }, Then::Account)
            }
            AccountAction::Invite(room, people) => {
                self.affairs.links.clear();
                self.settle_by(&self.new_invitation(room, people), Then::Invitations);
            }
            AccountAction::RevokeInvitation(which) => match which.parse::<RevokeInvitations>() {
                Ok(which) => self.settle_by(&which, Then::Invitations),
                Err(why) => self.affairs.status = RequestStatus::Failed(why),
            },
            AccountAction::RevokeAllInvitations => {
                self.settle_by(&RevokeInvitations::All, Then::Invitations);
            }
            AccountAction::LoadInvitations => self.look_at(Then::Invitations),
            AccountAction::SetChatName(name) => {
                self.settle_by(&SetChatName { name }, Then::Nothing)
            }
            AccountAction::Suspend(account, reason) => {
                let suspend = Suspend { account, term: Term::ForGood, reason };
                self.settle_by(&suspend, Then::People);
            }
            AccountAction::Unsuspend(account) => {
                let suspend = Suspend { account, term: Term::Over, reason: String::new() };
                self.settle_by(&suspend, Then::People);
            }
            AccountAction::ReleaseName(account) => {
                self.settle_by(&FreeName { account }, Then::People)
            }
            AccountAction::SetClusterRole(account, role) => {
                let appoint = Appoint { room: RoomId::cluster(), account, rank: role.into() };
                self.settle_by(&appoint, Then::People);
            }
            AccountAction::AppointModerator(room, account) => {
                self.settle_by(&Appoint { room, account, rank: Rank::Op }, Then::Rooms);
            }
            AccountAction::CreateRoom { name, is_private } => self.create_room(&name, is_private),
            AccountAction::LoadReadOnly { room, account } => {
                self.affairs.read_only = None;
                self.ask_feature(NOWHERE, Asked::Look, &GetReadOnly { room, account });
            }
            AccountAction::LoadDirectory => self.load_directory(),
            AccountAction::LoadAccount => self.look_at(Then::Account),
            AccountAction::LoadUsers => self.look_at(Then::People),
            AccountAction::LoadRooms => self.look_at(Then::Rooms),
        }
    }

    fn settle_by(&mut self, feature: &impl Feature, then: Then) {
        self.affairs.status = RequestStatus::Pending;
        self.ask_feature(NOWHERE, Asked::Settle(then), feature);
    }

    fn look_at(&mut self, what: Then) {
        match what {
            Then::Nothing => {}
            Then::Invitations => {
                self.ask_feature(NOWHERE, Asked::Look, &ListInvitations {});
            }
            Then::Account => {
                self.ask_feature(NOWHERE, Asked::Look, &Devices {});
                // No user follows the last account, and only the owner gets that empty answer.
                let nobody = PeopleOfCluster::People(AccountId::new(u128::MAX));
                self.ask_feature(NOWHERE, Asked::Owner, &nobody);
            }
            Then::People => {
                let first = PeopleOfCluster::People(AccountId::new(0));
                self.ask_feature(NOWHERE, Asked::Look, &first);
            }
            Then::Rooms => {
                let first = PeopleOfCluster::Rooms(RoomId::new(0));
                self.ask_feature(NOWHERE, Asked::Look, &first);
            }
        }
    }

    pub(crate) fn settled(&mut self, then: Then) {
        self.affairs.status = RequestStatus::Done;
        self.renewals += u64::from(then == Then::Account);
        self.look_at(then);
    }

    /// Stores account and administration updates. Lists arrive in chunks, and restart with the
    /// first.
    pub(crate) fn on_affairs(&mut self, fact: &Fact) {
        let affairs = &mut self.affairs;
        if crate::invitations::store(affairs, fact) || crate::passwords::store(affairs, fact) {
            return;
        }
        if let Some(DevicesAre { devices }) = DevicesAre::read(fact) {
            affairs.devices = devices.into_iter().map(Into::into).collect();
        } else if let Some(status) = quiet::ReadOnlyStatus::read(fact) {
            let quiet::ReadOnlyStatus { room, account, is_read_only } = status;
            affairs.read_only = Some(ReadOnlyStatus { room, account, is_read_only });
        } else if let Some(PeopleOfClusterAre { people, rooms }) = PeopleOfClusterAre::read(fact) {
            let people: Vec<UserSummary> = people.into_iter().map(Into::into).collect();
            let rooms: Vec<RoomSummary> = rooms.into_iter().map(Into::into).collect();
            let account = |people: Option<&UserSummary>| people.map(|resident| resident.account);
            if !people.is_empty() && account(people.first()) <= account(affairs.users.last()) {
                affairs.users.clear();
            }
            affairs.users.extend(people);
            let id = |rooms: Option<&RoomSummary>| rooms.map(|room| room.id);
            if !rooms.is_empty() && id(rooms.first()) <= id(affairs.rooms.last()) {
                affairs.rooms.clear();
            }
            affairs.rooms.extend(rooms);
        }
    }
}
