//! The state behind the account and administration screens: the account and its devices, invitations, and the
//! cluster's users and rooms.
//!
//! A front end sends an [`AccountAction`], which becomes a request to the server. The responses are stored in an
//! [`AccountState`] for the front end to show. A request that changes something also names what to reload once it has
//! succeeded.

pub mod deletion;
pub mod user_commands;
pub(crate) mod cluster_rooms;
pub(crate) mod admin;
mod account_list;
mod audit_log;
mod away;
mod claim;
mod credentials;
pub(crate) mod directory;
mod email;
pub(crate) mod invitations;
mod login_commands;
mod passwords;
mod identities;
mod security;

use std::collections::BTreeMap;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Rank;
use chatty_protocol::features::account::delete::DeleteAccount;
use chatty_protocol::features::account::devices::{DeviceList, ListDevices, RevokeDevice};
use chatty_protocol::features::account::login::{GetLoginStatus, Login};
use chatty_protocol::features::account::password::ChangePassword;
use chatty_protocol::features::account::provider::UnlinkProvider;
use chatty_protocol::features::account::register::RegisterAccount;
use chatty_protocol::features::account::reset::{MakeResetLink, ResetPassword};
use chatty_protocol::features::account::second_factor::WrongCodes;
use chatty_protocol::features::admin::account_list::{AccountPage, ListAccounts};
use chatty_protocol::features::admin::administrators::{AdministratorStatus, SetAdministrator};
use chatty_protocol::features::admin::appoint::Appoint;
use chatty_protocol::features::admin::audit::{AuditCategory, AuditPage, ReadAuditLog};
use chatty_protocol::features::admin::census::{CensusPage, GetCensus};
use chatty_protocol::features::admin::chat_name::{ChatInfo, SetChatName};
use chatty_protocol::features::admin::cluster_settings::{
    ErasureWarning, ListClusterSettings, SetClusterSetting,
};
use chatty_protocol::features::admin::external::{
    External, ExternalAccounts, InviteExternal, SetExternal,
};
use chatty_protocol::features::admin::free_name::FreeName;
use chatty_protocol::features::admin::health::HealthReport;
use chatty_protocol::features::admin::identities::{AssignIdentity, IdentityList};
use chatty_protocol::features::admin::suspend::{Suspend, Term};
use chatty_protocol::features::invite::{IdentityOffer, ListInvitations, RevokeInvitations};
use chatty_protocol::features::moderation::quiet::{self, GetReadOnly};
use chatty_protocol::features::room::directory::DirectoryMarks;
use chatty_protocol::features::room::modes::{RoomMode, RoomModes};
use chatty_protocol::features::room::naming::DeleteRoom;
use chatty_protocol::features::{Feature, FeatureUpdate as _, Query as _};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::LinkPurpose;

use crate::account::account_list::AccountLoader;
use crate::account::audit_log::AuditLoader;
use crate::account::invitations::{expiry_ms, new_invitation};
use crate::commands::restrictions;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{
    AccountAction, AccountList, AccountState, AuditLog, ConversationId, EntryKind, ReadOnlyStatus,
    RequestStatus, RoomSummary, UserSummary,
};
pub use crate::released::Affair;
use crate::requests::RequestPurpose;
use crate::requests::account::Refresh;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;
use crate::translation::{translate, translate_reason};

/// How a request for a page of a list ended.
pub(crate) enum LoadResult {
    Done,
    /// The server is too old, and refused with this reason.
    Unsupported(String),
    Failed(String),
}

/// The user's role in the chat, and the lists that it lets them load.
#[derive(Clone, Debug, Default)]
struct Administration {
    /// Whether a server has reported if the user is the owner. The oldest ones don't.
    is_role_known: bool,
    is_administrator: bool,
    accounts: AccountLoader,
    audit: AuditLoader,
    /// The external members in the list of accounts or identities that arrives next.
    external: BTreeMap<AccountId, External>,
}

/// The user's account, and what they have loaded about it and the cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Account {
    state: AccountState,
    pub(crate) login_step: login_commands::LoginStep,
    /// How many times the account got a password or a new name.
    renewals: u64,
    /// This device's name in the account's device list, if the front end has set one.
    device: Option<String>,
    /// The startup link, to be redeemed once a server has accepted this account.
    link: Option<(LinkPurpose, Secret)>,
    pub(crate) claim: claim::IdentityClaim,
    /// The away reason, if the user is away.
    away: Option<String>,
    /// Whether this server has listed the user as away since they set it.
    is_seen_away: bool,
    /// What the server has sent so far about the directory that is loading.
    directory_marks: DirectoryMarks,
    administration: Administration,
    mailing: email::Mailing,
    /// The last warning about wrong second-factor codes that was shown. Every server sends it again.
    warned: Option<WrongCodes>,
}

impl Account {
    pub(crate) const fn state(&self) -> &AccountState {
        &self.state
    }

    pub(crate) const fn renewals(&self) -> u64 {
        self.renewals
    }

    pub(crate) fn set_device(&mut self, name: String) {
        self.device = Some(name);
    }

    /// The name under which a login from here appears in the account's device list.
    fn device(&self) -> String {
        self.device.as_deref().unwrap_or("a chat window").to_owned()
    }

    /// Forgets the previous account, but not the progress of the login that replaces it.
    pub(crate) fn reset(&mut self) {
        self.state = AccountState { status: self.state.status.clone(), ..AccountState::default() };
        self.away = None;
        self.claim = claim::IdentityClaim::default();
        self.administration = Administration::default();
    }

    /// Completes a login, and sends a new server what it must know.
    pub(crate) fn on_attached(&mut self, active: ConversationId, session: &mut Session) {
        if self.state.status == RequestStatus::LoggingIn {
            self.state.status = RequestStatus::Done;
        }
        self.open_link(active, session);
        self.resend_away(active, session);
    }

    /// Handles a notice from the client. During a login from a form, the notice says why the login failed.
    pub(crate) fn on_notice(
        &mut self,
        text: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if self.state.status == RequestStatus::LoggingIn {
            self.fail_login(text, session.client().login_refusal());
        } else if !self.login_step.lacks_code(session) {
            conversations.show_in_active(EntryKind::Error, text, session);
        }
    }

    pub(crate) fn on_wrong_codes(
        &mut self,
        warning: WrongCodes,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if self.warned != Some(warning) {
            self.warned = Some(warning);
            conversations.show_in_active(EntryKind::Error, translate(&warning.to_text()), session);
        }
    }

    pub(crate) const fn on_renewed(&mut self) {
        self.renewals += 1;
    }

    /// Records whether a census (a list of all users) was allowed. On servers that don't report the user's role, this is
    /// how the owner is recognized.
    pub(crate) fn set_owner(&mut self, is_owner: bool) {
        if !self.administration.is_role_known {
            self.state.chat.is_owner = is_owner;
            self.on_role_changed();
        }
    }

    /// Recomputes whether the user can administer the chat, and if not, forgets what only administrators may see.
    fn on_role_changed(&mut self) {
        let state = &mut self.state;
        state.is_owner = state.chat.is_owner;
        state.chat.can_administer = state.is_owner || self.administration.is_administrator;
        if !state.chat.can_administer {
            state.problems.clear();
            state.email_addresses.clear();
            state.accounts = AccountList::default();
            state.audit = AuditLog::default();
        }
    }

    pub(crate) fn on_list_response(
        &mut self,
        ticket: Ticket,
        result: &LoadResult,
        session: &mut Session,
    ) {
        self.administration.accounts.on_response(ticket, result, &mut self.state, session);
        self.administration.audit.on_response(ticket, result, &mut self.state.audit, session);
    }

    pub(crate) fn on_failed(&mut self, failure: &Failure) {
        // Ignore older responses while the user logs in to another account.
        if self.state.status != RequestStatus::LoggingIn {
            self.state.status = RequestStatus::Failed(translate(&failure));
        }
    }

    pub(crate) fn run_action(
        &mut self,
        action: AccountAction,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        // Any earlier failure was already shown where it was requested.
        self.state.status = RequestStatus::Idle;
        self.state.security.refusal = None;

        match action {
            AccountAction::Security(action) => {
                if let Err(failure) =
                    self.run_security_action(action, composer, conversations, session)
                {
                    self.state.status = RequestStatus::Failed(translate(&failure));
                }
            }
            AccountAction::Email(action) => self.run_email_action(action, session),
            AccountAction::Register(name, password) => {
                let register = RegisterAccount { name, password, device: self.device() };
                self.send_request(&register, Refresh::Account, session);
            }
            AccountAction::LogIn(name, password) => {
                let login = Login { name, password, device: self.device() };
                let started = composer.log_in(login.name.clone(), &login, conversations, session);
                self.state.status = status_of_login(started);
            }
            AccountAction::ResetPassword(secret, password) => {
                let reset = ResetPassword { secret, password, device: self.device() };
                self.state.status = status_of_login(session.log_in(&reset));
            }
            AccountAction::CreateResetLink(account) => {
                self.state.reset_links.clear();
                self.send_request(&MakeResetLink { account }, Refresh::Nothing, session);
            }
            AccountAction::ChangePassword(old, new) => {
                self.send_request(&ChangePassword { old, new }, Refresh::Account, session);
            }
            AccountAction::RevokeDevice(device) => {
                self.send_request(&RevokeDevice { device }, Refresh::Account, session)
            }
            AccountAction::Invite(room, people) => {
                self.state.links.clear();
                let request = new_invitation(room, people, session);
                self.send_request(&request, Refresh::Invitations, session);
            }
            AccountAction::InviteExternal(room, people) => {
                self.state.links.clear();
                let request = InviteExternal::new(room, expiry_ms(session), people);
                self.send_request(&request, Refresh::Invitations, session);
            }
            AccountAction::SetExternal(account, terms) => {
                let request = SetExternal::new(account, terms.map(Into::into));
                self.send_request(&request, Refresh::People, session);
            }
            AccountAction::RevokeInvitation(id_or_link) => {
                match RevokeInvitations::parse(&id_or_link) {
                    Ok(request) => self.send_request(&request, Refresh::Invitations, session),
                    Err(cause) => self.state.status = RequestStatus::Failed(translate(&cause)),
                }
            }
            AccountAction::RevokeAllInvitations => {
                self.send_request(&RevokeInvitations::All, Refresh::Invitations, session);
            }
            AccountAction::LoadInvitations => refresh(Refresh::Invitations, conversations, session),
            AccountAction::SetChatName(name) => {
                self.send_request(&SetChatName { name }, Refresh::Nothing, session)
            }
            AccountAction::Suspend(account, reason) => {
                let suspend = Suspend { account, term: Term::ForGood, reason };
                self.send_request(&suspend, Refresh::People, session);
            }
            AccountAction::Unsuspend(account) => {
                let suspend = Suspend { account, term: Term::Over, reason: String::new() };
                self.send_request(&suspend, Refresh::People, session);
            }
            AccountAction::ReleaseName(account) => {
                self.send_request(&FreeName { account }, Refresh::People, session)
            }
            AccountAction::DeleteAccount { account, messages } => {
                self.send_account_deletion(account, messages, session);
            }
            AccountAction::SetClusterRole(account, role) => {
                let appoint = Appoint { room: RoomId::cluster(), account, rank: role.into() };
                self.send_request(&appoint, Refresh::People, session);
            }
            AccountAction::AppointModerator(room, account) => {
                let appoint = Appoint { room, account, rank: Rank::Op };
                self.send_request(&appoint, Refresh::Rooms, session);
            }
            AccountAction::CreateRoom { name, is_private } => {
                self.create_room(&name, is_private, composer, conversations, session)
            }
            AccountAction::LoadReadOnly { room, account } => {
                self.state.read_only = None;
                session.load(&GetReadOnly { room, account });
            }
            AccountAction::LoadSettings => {
                self.send_request(&ListClusterSettings {}, Refresh::Nothing, session)
            }
            AccountAction::ChangeSetting { key, value, is_confirmed } => {
                self.state.setting_warning = None;
                let request = SetClusterSetting::new(key, value, is_confirmed);
                self.send_request(&request, Refresh::Settings, session);
            }
            AccountAction::LoadAccounts { query, filter } => {
                let request = ListAccounts::new(query, filter.into(), None);
                self.administration.accounts.search(request, &mut self.state.accounts, session);
            }
            AccountAction::LoadMoreAccounts => {
                self.administration.accounts.load_more(&mut self.state.accounts, session)
            }
            AccountAction::SetAdministrator(account, is_administrator) => {
                let request = SetAdministrator::new(account, is_administrator);
                self.send_request(&request, Refresh::People, session);
            }
            AccountAction::UnlinkProvider(account) => {
                self.send_request(&UnlinkProvider::new(account), Refresh::People, session)
            }
            AccountAction::DeleteRoom(room) => {
                self.send_request(&DeleteRoom { room }, Refresh::RoomsWithout(room), session)
            }
            AccountAction::LoadAudit { category, user } => {
                let category = category.as_deref().and_then(AuditCategory::from_code);
                let request = ReadAuditLog::new(category, user, None);
                self.administration.audit.load(request, &mut self.state.audit, session);
            }
            AccountAction::LoadOlderAudit => {
                self.administration.audit.load_older(&mut self.state.audit, session)
            }
            AccountAction::LoadDirectory => self.load_directory(session),
            AccountAction::LoadAccount => {
                self.read_token(session);
                refresh(Refresh::Account, conversations, session);
            }
            AccountAction::LoadUsers => refresh(Refresh::People, conversations, session),
            AccountAction::LoadRooms => refresh(Refresh::Rooms, conversations, session),
            AccountAction::LoadCredentials(room) => {
                self.state.credentials = None;
                self.state.new_credential = None;
                // Not in the background, because the user must learn why the list is missing.
                credentials::load(room, RequestPurpose::AccountRequest(Refresh::Nothing), session);
            }
            AccountAction::CreateCredential(room, name) => {
                self.create_credential(room, name, session)
            }
            AccountAction::CreatePagingWebhook(room, name, group) => {
                self.create_paging_webhook(room, name, group, session);
            }
            AccountAction::RevokeCredential(room, id) => self.revoke_credential(room, id, session),
            AccountAction::LoadRestrictions(room) => {
                self.state.restrictions = None;
                let purpose = RequestPurpose::AccountRequest(Refresh::Nothing);
                restrictions::load(room, purpose, conversations, session);
            }
            AccountAction::Restrict(room, setting) => {
                let mode = restrictions::parse(&setting).ok().flatten();
                self.restrict(room, mode, conversations, session);
            }
            AccountAction::SetRestriction { room, kind, value, on } => {
                let mode = restrictions::mode(kind, &value, on).ok();
                self.restrict(room, mode, conversations, session);
            }
            AccountAction::ClaimIdentity => match self.claim.request() {
                Some(request) => self.send_request(&request, Refresh::Nothing, session),
                None => self.state.status = RequestStatus::Failed(claim::no_offer()),
            },
            AccountAction::DismissIdentityOffer => self.claim = claim::IdentityClaim::default(),
            AccountAction::LoadIdentities => refresh(Refresh::Identities, conversations, session),
            AccountAction::AssignIdentity(identity, account) => {
                let request = AssignIdentity::new(identity, account);
                self.send_request(&request, Refresh::Identities, session);
            }
        }
    }

    /// Deletes an account, or without one the user's own.
    fn send_account_deletion(
        &mut self,
        account: Option<AccountId>,
        with_messages: bool,
        session: &mut Session,
    ) {
        let then = if account.is_some() { Refresh::People } else { Refresh::Nothing };
        let Some(account) = account.or(session.client().account()) else {
            self.state.status = RequestStatus::Failed(deletion::not_connected());
            return;
        };
        self.send_request(&DeleteAccount::new(account, with_messages), then, session);
    }

    /// Changes a restriction of a room. `mode` is `None` if the user's input was invalid.
    fn restrict(
        &mut self,
        room: RoomId,
        mode: Option<RoomMode>,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        match mode {
            Some(mode) => {
                let change = restrictions::change(room, mode, conversations);
                self.send_request(&change, Refresh::Restrictions(room), session);
            }
            None => {
                self.state.status = RequestStatus::Failed(tr!(
                    "view-restriction-invalid",
                    "That value is not valid for this restriction."
                ))
            }
        }
    }

    /// Sends a request whose progress the front end shows. `then` is what to reload once it has succeeded.
    fn send_request(&mut self, feature: &impl Feature, then: Refresh, session: &mut Session) {
        self.state.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::AccountRequest(then), feature);
    }

    /// Handles the success of a request, and reloads what it has changed.
    pub(crate) fn on_done(
        &mut self,
        then: Refresh,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        if then == Refresh::Mailing && self.continue_mailing(session) {
            return;
        }

        self.state.status = RequestStatus::Done;
        if then == Refresh::Account {
            self.renewals += 1;
        }
        if let Refresh::RoomsWithout(deleted) = then {
            self.state.rooms.retain(|room| room.id != deleted);
        }

        if then == Refresh::People && self.administration.accounts.is_in_use() {
            self.administration.accounts.reload(&mut self.state.accounts, session);
        } else {
            refresh(then, conversations, session);
        }
    }

    /// Stores an update about the account or the administration. Any other update is ignored.
    pub(crate) fn on_update(&mut self, update: &RawUpdate, session: &mut Session) {
        self.login_step.on_update(update);
        let state = &mut self.state;

        // Each of these returns whether it has handled the update.
        if invitations::store(state, update)
            || security::store(&mut state.security, update)
            || email::store(state, update)
            || passwords::store(state, update)
            || credentials::store(state, update, session)
        {
            return;
        }

        if let Some(DeviceList { devices }) = ListDevices::response_in(update) {
            state.devices = devices.into_iter().map(Into::into).collect();
        } else if let Some(info) = ChatInfo::read(update) {
            state.chat = info.into();
            self.administration.is_role_known = true;
            self.on_role_changed();
        } else if let Some(status) = AdministratorStatus::read(update) {
            self.administration.is_administrator = status.is_administrator;
            self.on_role_changed();
        } else if let Some(external) = ExternalAccounts::read(update) {
            self.administration.external = external.accounts.into_iter().collect();
        } else if let Some(page) = AccountPage::read(update) {
            email::load_addresses(state, &page, session);
            let external = std::mem::take(&mut self.administration.external);
            self.administration.accounts.on_page(page, external);
        } else if let Some(page) = AuditPage::read(update) {
            self.administration.audit.on_page(page);
        } else if let Some(offer) = IdentityOffer::read(update) {
            self.claim.on_offer(offer);
        } else if let Some(chunk) = IdentityList::read(update) {
            self.store_identities(chunk, session);
        } else if let Some(list) = ListClusterSettings::response_in(update) {
            state.settings = list.settings.into_iter().map(Into::into).collect();
        } else if let Some(warning) = ErasureWarning::read(update) {
            state.setting_warning = Some(translate_reason(session.client(), &warning.text, None));
        } else if let Some(modes) = RoomModes::read(update) {
            state.restrictions = Some(modes.into());
        } else if let Some(report) = HealthReport::read(update) {
            state.problems = report.problems.into_iter().map(Into::into).collect();
        } else if let Some(status) = quiet::ReadOnlyStatus::read(update) {
            let quiet::ReadOnlyStatus { room, account, is_read_only } = status;
            state.read_only = Some(ReadOnlyStatus { room, account, is_read_only });
        } else if let Some(page) = GetCensus::response_in(update) {
            store_census(state, page, session);
        }
    }
}

/// The status after an attempt to send a login.
fn status_of_login(started: Result<(), Failure>) -> RequestStatus {
    match started {
        Ok(()) => RequestStatus::LoggingIn,
        Err(failure) => RequestStatus::Failed(translate(&failure)),
    }
}

/// Stores a chunk of the list of all users or of all rooms.
fn store_census(state: &mut AccountState, page: CensusPage, session: &Session) {
    let mut users: Vec<UserSummary> = page.people.into_iter().map(Into::into).collect();
    for reason in users.iter_mut().filter_map(|user| user.suspended.as_mut()) {
        *reason = translate_reason(session.client(), reason, None);
    }
    add_chunk(&mut state.users, users, |user| user.account);

    let rooms: Vec<RoomSummary> = page.rooms.into_iter().map(Into::into).collect();
    add_chunk(&mut state.rooms, rooms, |room| room.id);
}

/// Appends a chunk to a list that arrives sorted by ID. A chunk that doesn't follow the list's end is the start of a
/// reload, so it replaces the list.
fn add_chunk<T, Id: PartialOrd>(list: &mut Vec<T>, chunk: Vec<T>, id_of: impl Fn(&T) -> Id) {
    if let (Some(first), Some(last)) = (chunk.first(), list.last())
        && id_of(first) <= id_of(last)
    {
        list.clear();
    }
    list.extend(chunk);
}

/// Loads or reloads a part of the account's state.
fn refresh(what: Refresh, conversations: &Conversations, session: &mut Session) {
    match what {
        Refresh::Nothing => {}
        Refresh::Settings => {
            session.load(&ListClusterSettings {});
        }
        Refresh::Credentials(room) => credentials::load(room, RequestPurpose::Background, session),
        Refresh::Restrictions(room) => {
            restrictions::load(room, RequestPurpose::Background, conversations, session)
        }
        Refresh::Identities | Refresh::Mailing => identities::load(AccountId::new(0), session),
        Refresh::Invitations => {
            session.load(&ListInvitations {});
        }
        Refresh::Account => {
            session.load(&ListDevices {});
            session.load(&GetLoginStatus {});

            // This finds out whether the user is the owner. No user follows the highest ID, so the response is either
            // empty or a refusal.
            let nobody = GetCensus::People(AccountId::new(u128::MAX));
            session.request_feature(NO_CONVERSATION, RequestPurpose::Owner, &nobody);
        }
        Refresh::People => {
            let first = GetCensus::People(AccountId::new(0));
            session.load(&first);
        }
        Refresh::Rooms | Refresh::RoomsWithout(_) => {
            let first = GetCensus::Rooms(RoomId::new(0));
            session.load(&first);
        }
    }
}
