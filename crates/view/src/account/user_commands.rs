//! Commands about users and accounts, in every front end: devices, password changes, whois, and the
//! owner's commands. Most take two requests: a lookup of the user, then the action.

use chatty_protocol::client::{Answer, ClientRequest};
use chatty_protocol::event::Rank;
use chatty_protocol::features::account::devices::{ListDevices, RevokeDevice};
use chatty_protocol::features::account::login::Login;
use chatty_protocol::features::account::password::ChangePassword;
use chatty_protocol::features::account::register::RegisterAccount;
use chatty_protocol::features::account::reset::MakeResetLink;
use chatty_protocol::features::admin::free_name::FreeName;
use chatty_protocol::features::admin::suspend::{Suspend, Term};
use chatty_protocol::features::members::authors::FindAuthors;
use chatty_protocol::id::DeviceId;
use chatty_protocol::session::Participant;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::translatable::Arg;

use crate::account::admin::set_cluster_role;
use crate::account::cluster_rooms::appoint;
use crate::account::login_commands::LoginStep;
use crate::account::{Account, deletion};
use crate::commands::format::{listed, people};
use crate::commands::grammar::{incomplete, optional_target, required_nick, split};
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{ConversationId, DeviceSummary, EntryKind, PasswordChange, Presence};
use crate::requests::RequestPurpose;
pub use crate::requests::account::AccountCommand;
use crate::requests::account::{ClusterRoomAction, Deletion};
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

const DAY_MS: u64 = 86_400_000;

/// Parses a command of this group with its arguments, or returns an error message.
pub(crate) fn parse_command(command: &str, rest: &str) -> Result<AccountCommand, String> {
    let (first, more) = split(rest);
    let nick = || required_nick(command, first);
    let secret = || if rest.is_empty() { None } else { Some(Secret::new(rest)) };

    Ok(match command {
        "password" => AccountCommand::Password(secret()),
        "verify" => AccountCommand::Verify(secret()),
        "approve" if rest.is_empty() => return Err(incomplete(command)),
        "approve" => AccountCommand::Approve(rest.to_owned()),
        "logout" => AccountCommand::LogOut(rest.to_owned()),
        "whois" => AccountCommand::Whois(nick()?),
        "unsuspend" => AccountCommand::Unsuspend(nick()?),
        "reset-password" => AccountCommand::ResetPassword(nick()?),
        "delete-account" => AccountCommand::Delete(Deletion::parse(command, rest)?),
        "free" => AccountCommand::FreeName(nick()?),
        "appoint" => match split(more) {
            ("as" | "--as", role) if !role.is_empty() => {
                AccountCommand::ClusterRole(nick()?, parse_cluster_role(role)?)
            }
            (room, _) => AccountCommand::Appoint(nick()?, optional_target(command, room)?),
        },
        _ => AccountCommand::Devices,
    })
}

/// Parses a cluster role, with the same words as `chatty appoint --as`.
fn parse_cluster_role(typed: &str) -> Result<Rank, String> {
    match typed.to_lowercase().as_str() {
        "owner" => Ok(Rank::Founder),
        "inviter" => Ok(Rank::Op),
        "member" => Ok(Rank::Member),
        _ => Err(tr!(
            "view-role-invalid",
            "The role must be inviter, owner or member: /appoint NICK as inviter"
        )),
    }
}

impl AccountCommand {
    /// The nickname of the user that the command is about.
    fn target_nick(&self) -> Option<&str> {
        match self {
            Self::Whois(nick)
            | Self::Unsuspend(nick)
            | Self::ResetPassword(nick)
            | Self::FreeName(nick)
            | Self::Appoint(nick, _)
            | Self::ClusterRole(nick, _) => Some(nick),
            Self::Delete(deletion) => deletion.nick.as_deref(),
            Self::Password(_)
            | Self::Devices
            | Self::LogOut(_)
            | Self::Verify(_)
            | Self::Approve(_) => None,
        }
    }
}

impl Account {
    /// Starts a command. Most begin with a lookup, and continue in [`Self::on_lookup`].
    pub(crate) fn run_command(
        &mut self,
        active: ConversationId,
        command: AccountCommand,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if let AccountCommand::Password(typed) = command {
            return self.type_password(active, typed, composer, conversations, session);
        }
        if let AccountCommand::Verify(code) = command {
            return self.login_step.verify(code, composer, conversations, session);
        }
        if let AccountCommand::Approve(typed) = command {
            return self.login_step.approve(active, typed, session);
        }
        if let AccountCommand::Delete(own @ Deletion { nick: None, .. }) = &command {
            return deletion::delete(active, own, None, conversations, session);
        }

        if let AccountCommand::Unsuspend(name)
        | AccountCommand::Delete(Deletion { nick: Some(name), .. }) = &command
        {
            let request = FindAuthors::one(name);
            return session.request_feature(
                active,
                RequestPurpose::AccountLookup(command),
                &request,
            );
        }

        // `Who` looks up one user if it gets `@nick` in place of a room. The remaining commands
        // name no user, and are about devices.
        match command.target_nick().map(|nick| format!("@{nick}")) {
            Some(room) => session.request(
                active,
                RequestPurpose::AccountLookup(command),
                ClientRequest::Who { room },
            ),
            None => session.request_feature(
                active,
                RequestPurpose::AccountLookup(command),
                &ListDevices {},
            ),
        }
    }

    /// Continues a command once its user or the device list has been looked up.
    pub(crate) fn on_lookup(
        &mut self,
        conv: ConversationId,
        command: AccountCommand,
        answer: Answer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let person = match answer {
            Answer::Who(found) => found.people.into_iter().next(),
            _ => None,
        };
        match (command, person) {
            (AccountCommand::Devices, _) => self.show_devices(conv, conversations, session),
            (AccountCommand::Approve(code), _) => {
                self.login_step.on_device_found(conv, code, conversations, session)
            }
            (AccountCommand::LogOut(device), _) => {
                self.log_out(conv, &device, conversations, session)
            }
            (AccountCommand::Whois(_), Some(person)) => {
                show_whois(conv, person, conversations, session)
            }
            (AccountCommand::Unsuspend(_), Some(Participant { account, nick, .. })) => {
                let suspend = Suspend { account, term: Term::Over, reason: String::new() };
                session.request_feature(
                    conv,
                    RequestPurpose::Done(tr!(
                        "view-user-unsuspended",
                        "{nick} is no longer suspended.",
                        nick
                    )),
                    &suspend,
                );
            }
            (AccountCommand::ResetPassword(_), Some(Participant { account, nick, .. })) => {
                session.request_feature(
                    conv,
                    RequestPurpose::ResetLink(nick),
                    &MakeResetLink { account },
                );
            }
            (AccountCommand::FreeName(_), Some(Participant { account, nick, .. })) => {
                let text = tr!("view-name-released", "The name {nick} is available again.", nick);
                session.request_feature(conv, RequestPurpose::Done(text), &FreeName { account });
            }
            (AccountCommand::Delete(request), Some(person)) => {
                deletion::delete(conv, &request, Some(person.account), conversations, session);
            }
            (AccountCommand::Appoint(_, None), Some(person)) => match conv {
                ConversationId::Room(room) => appoint(conv, room, &person, session),
                ConversationId::Person(_) => conversations.show_needs_room(conv, session),
            },
            (AccountCommand::Appoint(_, Some(room)), Some(person)) => {
                self.scan_cluster_rooms(conv, ClusterRoomAction::Appoint(person, room), session);
            }
            (AccountCommand::ClusterRole(_, rank), Some(person)) => {
                set_cluster_role(conv, &person, rank, session)
            }
            _ => {}
        }
    }

    fn show_devices(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let devices = &self.state.devices;
        let now_ms = session.clock_ms();
        let mut text = if devices.is_empty() {
            tr!(
                "view-no-devices",
                "Your account exists only on this device. Use /register NAME PASS to keep it."
            )
        } else {
            let all =
                listed(devices.iter().map(|device| describe_device(device, now_ms)), devices.len());
            tr!(
                "view-devices",
                "You are logged in on:\n{list}\nUse /logout DEVICE to log one out.",
                list = all
            )
        };

        for reset in &self.state.resets {
            let at = Arg::Time(reset.at_ms);
            let by = &reset.by;
            text.push('\n');
            text += &tr!(
                "view-password-was-reset",
                "Your password was reset on {at} with a link from {by}.",
                at,
                by
            );
        }
        conversations.show_note(conv, EntryKind::Info, text, session);
    }

    /// Logs out the device with this name, or the only one whose name contains it. If there is no
    /// such device, this lists them all.
    fn log_out(
        &self,
        conv: ConversationId,
        typed: &str,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        match self.device_named(typed) {
            Some((device, name)) => {
                let text = tr!("view-device-logged-out", "Logged out {name}.", name);
                session.request_feature(conv, RequestPurpose::Done(text), &RevokeDevice { device });
            }
            None => self.show_devices(conv, conversations, session),
        }
    }

    fn device_named(&self, typed: &str) -> Option<(DeviceId, String)> {
        let typed = typed.to_lowercase();
        if typed.is_empty() {
            return None;
        }

        let devices = &self.state.devices;
        if let Some(exact) = devices.iter().find(|device| device.name.to_lowercase() == typed) {
            return Some((exact.id, exact.name.clone()));
        }

        let mut partial =
            devices.iter().filter(|device| device.name.to_lowercase().contains(&typed));
        let found = partial.next()?;
        let is_ambiguous = partial.next().is_some();
        if is_ambiguous {
            return None;
        }
        Some((found.id, found.name.clone()))
    }

    /// Changes the password one step at a time, because passwords can contain spaces and two do not
    /// fit on one line.
    fn type_password(
        &mut self,
        conv: ConversationId,
        typed: Option<Secret>,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let entered_so_far = std::mem::take(&mut self.state.password_change);
        let (next, text) = match (entered_so_far, typed) {
            (_, None) => (
                PasswordChange::Nothing,
                tr!(
                    "view-enter-current-password",
                    "Enter your current password. It is hidden as you type."
                ),
            ),
            (PasswordChange::Nothing, Some(old)) => {
                (PasswordChange::Old(old), tr!("view-enter-new-password", "Enter a new password."))
            }
            (PasswordChange::Old(old), Some(new)) => match new.validate_new() {
                Ok(()) => (
                    PasswordChange::New { old, new },
                    tr!("view-repeat-new-password", "Enter the new password again."),
                ),
                Err(reason) => (PasswordChange::Old(old), translate(&reason)),
            },
            (PasswordChange::New { old, new }, Some(again)) if new == again => {
                let text = tr!(
                    "view-password-changed",
                    "Password changed. Your other devices must log in again."
                );
                let change = ChangePassword { old, new };
                return session.request_feature(conv, RequestPurpose::Renewed(text), &change);
            }
            (PasswordChange::New { .. }, Some(_)) => {
                return conversations.show_note(
                    conv,
                    EntryKind::Error,
                    tr!("view-passwords-differ", "The passwords don't match, so nothing was changed. Type /password to try again."),
                    session,
                );
            }
        };
        self.state.password_change = next;
        conversations.show_note(conv, EntryKind::Info, text, session);

        if composer.draft(conversations).is_empty() {
            // Prefill the command, so that the next input is not sent as a message.
            composer.set_draft("/password ".to_owned(), conversations, session);
        }
    }

    pub(crate) fn cancel_password_change(&mut self) {
        self.state.password_change = PasswordChange::Nothing;
    }

    pub(crate) fn run_register(
        &self,
        active: ConversationId,
        name: String,
        password: Secret,
        session: &mut Session,
    ) {
        let text = tr!(
            "view-registered",
            "You registered {name}. Use /login {name} on other devices.",
            name
        );
        let register = RegisterAccount { name, password, device: self.device() };
        session.request_feature(active, RequestPurpose::Renewed(text), &register);
    }

    pub(crate) fn run_login(
        &mut self,
        active: ConversationId,
        name: String,
        password: Secret,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let login = Login { name, password, device: self.device() };
        match composer.log_in(login.name.clone(), &login, conversations, session) {
            Ok(()) => self.login_step = LoginStep::Checking(login),
            Err(failure) => {
                conversations.show_note(active, EntryKind::Error, translate(&failure), session)
            }
        }
    }
}

/// Shows who a user is and where they are connected, with the account ID, which survives name
/// changes.
fn show_whois(
    conv: ConversationId,
    mut person: Participant,
    conversations: &mut Conversations,
    session: &Session,
) {
    // The conversation's member list has the user's role there, and why they are away.
    let members = conversations.get(&conv).map(|shown| shown.members.people.as_slice());
    let member = members.unwrap_or_default().iter().find(|member| member.account == person.account);
    let mut reason = "";
    if let Some(member) = member {
        person.rank = member.role.into();
        if let Presence::Away { reason: given, .. } = &member.presence {
            reason = given.as_str();
        }
    }

    let reason = if reason.is_empty() {
        String::new()
    } else {
        format!("; {}", tr!("view-away-with-reason", "away: {reason}", reason))
    };
    let account = tr!("view-account-id", "account {id}", id = person.account.to_string());
    let text = format!("{}{reason}\n{account}", people(vec![person], |_| false).trim_start());
    conversations.show_note(conv, EntryKind::Info, text, session);
}

fn describe_device(device: &DeviceSummary, now_ms: u64) -> String {
    let days = now_ms.saturating_sub(device.since_ms) / DAY_MS;
    let since = match (device.is_current, days) {
        (true, _) => tr!("view-this-device", "this device"),
        (false, 0) => tr!("view-device-today", "since today"),
        (false, 1) => tr!("view-device-one-day", "for a day"),
        (false, days) => tr!("view-device-days", "for {count} days", count = days),
    };
    format!("  {}, {since}", device.name)
}
