//! Account and administration screens outside the conversations: the account and its devices,
//! invitations, and the cluster's users and rooms. The results are stored here for the front end to
//! show.

pub mod deletion;
pub mod user_commands;
pub(crate) mod cluster_rooms;
mod credentials;
mod identities;

use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::chat::features::account::devices::{DeviceList, ListDevices, RevokeDevice};
use chatty_core::chat::features::account::login::Login;
use chatty_core::chat::features::account::password::ChangePassword;
use chatty_core::chat::features::account::register::RegisterAccount;
use chatty_core::chat::features::account::reset::{MakeResetLink, ResetPassword};
use chatty_core::chat::features::admin::appoint::Appoint;
use chatty_core::chat::features::admin::census::{CensusPage, GetCensus};
use chatty_core::chat::features::admin::chat_name::SetChatName;
use chatty_core::chat::features::admin::free_name::FreeName;
use chatty_core::chat::features::admin::health::HealthReport;
use chatty_core::chat::features::admin::identities::{AssignIdentity, IdentityList};
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::invite::{ListInvitations, RevokeInvitations};
use chatty_core::chat::features::moderation::quiet::{self, GetReadOnly};
use chatty_core::chat::features::room::modes::{RoomMode, RoomModes};
use chatty_core::chat::features::{Feature, Tell as _};
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Fact;

use crate::commands::restrictions;
use crate::model::{
    AccountAction, AccountState, ConversationId, ReadOnlyStatus, RequestStatus, RoomSummary,
    UserSummary,
};
pub use crate::released::Affair;
use crate::requests::RequestPurpose;
use crate::view::View;

/// What to reload after a request succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refresh {
    Nothing,
    Account,
    People,
    Rooms,
    Invitations,
    Credentials(Option<RoomId>),
    Identities,
    Restrictions(RoomId),
}

/// The conversation ID for requests that belong to no conversation.
pub(crate) const NO_CONVERSATION: ConversationId = ConversationId::Room(RoomId::cluster());

const INVALID_RESTRICTION: &str = "That value is not valid for this restriction.";

impl View {
    /// The results of the user's [`AccountAction`]s.
    pub const fn account(&self) -> &AccountState {
        &self.account_state
    }

    pub(crate) fn run_account_action(&mut self, affair: AccountAction) {
        // Any earlier failure was already shown where it was requested.
        self.account_state.status = RequestStatus::Idle;
        match affair {
            AccountAction::Register(name, password) => {
                let register = RegisterAccount { name, password, device: self.device.clone() };
                self.send_account_request(&register, Refresh::Account);
            }
            AccountAction::LogIn(name, password) => {
                let login = Login { name, password, device: self.device.clone() };
                self.account_state.status = match self.log_in(login) {
                    Ok(()) => RequestStatus::LoggingIn,
                    Err(failure) => RequestStatus::Failed(failure.to_string()),
                };
            }
            AccountAction::ResetPassword(secret, password) => {
                let reset = ResetPassword { secret, password, device: self.device.clone() };
                self.account_state.status = match self.client.reset_password(self.now, &reset) {
                    Ok(()) => RequestStatus::LoggingIn,
                    Err(failure) => RequestStatus::Failed(failure.to_string()),
                };
            }
            AccountAction::CreateResetLink(account) => {
                self.account_state.reset_links.clear();
                self.send_account_request(&MakeResetLink { account }, Refresh::Nothing);
            }
            AccountAction::ChangePassword(old, new) => {
                self.send_account_request(&ChangePassword { old, new }, Refresh::Account);
            }
            AccountAction::RevokeDevice(device) => {
                self.send_account_request(&RevokeDevice { device }, Refresh::Account)
            }
            AccountAction::Invite(room, people) => {
                self.account_state.links.clear();
                self.send_account_request(&self.new_invitation(room, people), Refresh::Invitations);
            }
            AccountAction::RevokeInvitation(which) => match which.parse::<RevokeInvitations>() {
                Ok(which) => self.send_account_request(&which, Refresh::Invitations),
                Err(why) => self.account_state.status = RequestStatus::Failed(why),
            },
            AccountAction::RevokeAllInvitations => {
                self.send_account_request(&RevokeInvitations::All, Refresh::Invitations);
            }
            AccountAction::LoadInvitations => self.refresh(Refresh::Invitations),
            AccountAction::SetChatName(name) => {
                self.send_account_request(&SetChatName { name }, Refresh::Nothing)
            }
            AccountAction::Suspend(account, reason) => {
                let suspend = Suspend { account, term: Term::ForGood, reason };
                self.send_account_request(&suspend, Refresh::People);
            }
            AccountAction::Unsuspend(account) => {
                let suspend = Suspend { account, term: Term::Over, reason: String::new() };
                self.send_account_request(&suspend, Refresh::People);
            }
            AccountAction::ReleaseName(account) => {
                self.send_account_request(&FreeName { account }, Refresh::People)
            }
            AccountAction::DeleteAccount { account, messages } => {
                let then = if account.is_some() { Refresh::People } else { Refresh::Nothing };
                match account.or(self.client.account()) {
                    Some(account) => {
                        self.send_account_request(&DeleteAccount::new(account, messages), then);
                    }
                    None => {
                        self.account_state.status =
                            RequestStatus::Failed(deletion::NOT_CONNECTED.into());
                    }
                }
            }
            AccountAction::SetClusterRole(account, role) => {
                let appoint = Appoint { room: RoomId::cluster(), account, rank: role.into() };
                self.send_account_request(&appoint, Refresh::People);
            }
            AccountAction::AppointModerator(room, account) => {
                self.send_account_request(
                    &Appoint { room, account, rank: Rank::Op },
                    Refresh::Rooms,
                );
            }
            AccountAction::CreateRoom { name, is_private } => self.create_room(&name, is_private),
            AccountAction::LoadReadOnly { room, account } => {
                self.account_state.read_only = None;
                self.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Background,
                    &GetReadOnly { room, account },
                );
            }
            AccountAction::LoadDirectory => self.load_directory(),
            AccountAction::LoadAccount => self.refresh(Refresh::Account),
            AccountAction::LoadUsers => self.refresh(Refresh::People),
            AccountAction::LoadRooms => self.refresh(Refresh::Rooms),
            AccountAction::LoadCredentials(room) => {
                (self.account_state.credentials, self.account_state.new_credential) = (None, None);
                // Not in the background, because the user must learn why the list is missing.
                credentials::load(self, room, RequestPurpose::AccountRequest(Refresh::Nothing));
            }
            AccountAction::CreateCredential(room, name) => credentials::create(self, room, name),
            AccountAction::RevokeCredential(room, id) => credentials::revoke(self, room, id),
            AccountAction::LoadRestrictions(room) => {
                self.account_state.restrictions = None;
                restrictions::load(self, room, RequestPurpose::AccountRequest(Refresh::Nothing));
            }
            AccountAction::Restrict(room, setting) => {
                self.restrict(room, restrictions::parse(&setting).ok().flatten())
            }
            AccountAction::SetRestriction { room, kind, value, on } => {
                self.restrict(room, restrictions::mode(kind, &value, on).ok())
            }
            AccountAction::LoadIdentities => self.refresh(Refresh::Identities),
            AccountAction::AssignIdentity(identity, account) => {
                self.send_account_request(
                    &AssignIdentity::new(identity, account),
                    Refresh::Identities,
                );
            }
        }
    }

    /// Changes a restriction. `None` stands for an invalid one.
    fn restrict(&mut self, room: RoomId, mode: Option<RoomMode>) {
        match mode {
            Some(mode) => {
                let change = restrictions::change(self, room, mode);
                self.send_account_request(&change, Refresh::Restrictions(room));
            }
            None => self.account_state.status = RequestStatus::Failed(INVALID_RESTRICTION.into()),
        }
    }

    fn send_account_request(&mut self, feature: &impl Feature, then: Refresh) {
        self.account_state.status = RequestStatus::Pending;
        self.request_feature(NO_CONVERSATION, RequestPurpose::AccountRequest(then), feature);
    }

    fn refresh(&mut self, what: Refresh) {
        match what {
            Refresh::Nothing => {}
            Refresh::Credentials(room) => credentials::load(self, room, RequestPurpose::Background),
            Refresh::Restrictions(room) => {
                restrictions::load(self, room, RequestPurpose::Background)
            }
            Refresh::Identities => identities::load(self, AccountId::new(0)),
            Refresh::Invitations => {
                self.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Background,
                    &ListInvitations {},
                );
            }
            Refresh::Account => {
                self.request_feature(NO_CONVERSATION, RequestPurpose::Background, &ListDevices {});
                // No user follows the last account, and only the owner gets that empty answer.
                let nobody = GetCensus::People(AccountId::new(u128::MAX));
                self.request_feature(NO_CONVERSATION, RequestPurpose::Owner, &nobody);
            }
            Refresh::People => {
                let first = GetCensus::People(AccountId::new(0));
                self.request_feature(NO_CONVERSATION, RequestPurpose::Background, &first);
            }
            Refresh::Rooms => {
                let first = GetCensus::Rooms(RoomId::new(0));
                self.request_feature(NO_CONVERSATION, RequestPurpose::Background, &first);
            }
        }
    }

    pub(crate) fn on_account_done(&mut self, then: Refresh) {
        self.account_state.status = RequestStatus::Done;
        self.renewals += u64::from(then == Refresh::Account);
        self.refresh(then);
    }

    /// Stores account and administration updates. Lists arrive in chunks, and restart with the
    /// first.
    pub(crate) fn on_account_update(&mut self, fact: &Fact) {
        let affairs = &mut self.account_state;
        if crate::commands::invitations::store(affairs, fact)
            || crate::passwords::store(affairs, fact)
            || credentials::store(affairs, fact)
        {
            return;
        }
        if let Some(DeviceList { devices }) = DeviceList::read(fact) {
            affairs.devices = devices.into_iter().map(Into::into).collect();
        } else if let Some(chunk) = IdentityList::read(fact) {
            identities::store(self, chunk);
        } else if let Some(modes) = RoomModes::read(fact) {
            affairs.restrictions = Some(modes.into());
        } else if let Some(report) = HealthReport::read(fact) {
            affairs.problems = report.problems.into_iter().map(Into::into).collect();
        } else if let Some(status) = quiet::ReadOnlyStatus::read(fact) {
            let quiet::ReadOnlyStatus { room, account, is_read_only } = status;
            affairs.read_only = Some(ReadOnlyStatus { room, account, is_read_only });
        } else if let Some(CensusPage { people, rooms }) = CensusPage::read(fact) {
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
