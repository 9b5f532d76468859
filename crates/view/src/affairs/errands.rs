//! Commands about users and accounts, in every front end: devices, password changes, whois, and the
//! owner's commands. Most take two requests: a lookup of the user, then the action.

use chatty_core::chat::features::devices::{Devices, TakeBack};
use chatty_core::chat::features::free::FreeName;
use chatty_core::chat::features::password::ChangePassword;
use chatty_core::chat::features::reset::MakeResetLink;
use chatty_core::chat::features::suspend::{Suspend, Term};
use chatty_core::client::{Answer, Ask};
use chatty_core::event::Rank;
use chatty_core::id::DeviceId;
use chatty_core::session::Participant;
use chatty_core::types::calendar::utc_minute;
use chatty_core::types::secret::Secret;

use crate::affairs::places::Care;
use crate::asked::Asked;
use crate::grammar::{person, place, split};
use crate::lists::{listed, people};
use crate::model::{ConversationId, DeviceSummary, EntryKind, Presence};
use crate::view::View;

const DAY_MS: u64 = 86_400_000;

/// A command about a user or an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Errand {
    /// One step of a password change: the current password, then the new one twice. `None` shows
    /// instructions.
    Password(Option<Secret>),
    /// List the devices that are logged in.
    Devices,
    /// Log out this device, or list the devices if empty.
    LogOut(String),
    /// Show who a user is and where they are connected.
    Whois(String),
    /// End a user's suspension.
    Restore(String),
    /// Make a link with which a user sets a new password.
    ResetPassword(String),
    /// Release the name of a guest who does not return.
    Free(String),
    /// Appoint a moderator for the active or named room, if it has none left.
    Appoint(String, Option<String>),
    /// Set a user's cluster role: owner, inviter or neither.
    Office(String, Rank),
}

/// The progress of a password change.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub(crate) enum Begun {
    #[default]
    Nothing,
    /// The current password has been entered.
    Old(Secret),
    /// The new one has been entered too, and must be repeated because it is masked.
    New { old: Secret, new: Secret },
}

/// Parses a command of this group with its arguments, or returns an error message.
pub(crate) fn read(command: &str, rest: &str) -> Result<Errand, String> {
    let (first, more) = split(rest);
    let nick = || person(command, first);
    Ok(match command {
        "password" => Errand::Password((!rest.is_empty()).then(|| Secret::new(rest))),
        "logout" => Errand::LogOut(rest.to_owned()),
        "whois" => Errand::Whois(nick()?),
        "unsuspend" => Errand::Restore(nick()?),
        "reset-password" => Errand::ResetPassword(nick()?),
        "free" => Errand::Free(nick()?),
        "appoint" => match split(more) {
            ("as" | "--as", what) if !what.is_empty() => Errand::Office(nick()?, office(what)?),
            (room, _) => Errand::Appoint(nick()?, place(command, room)?),
        },
        _ => Errand::Devices,
    })
}

/// Parses a cluster role, with the same words as `chatty appoint --as`.
fn office(typed: &str) -> Result<Rank, String> {
    match typed.to_lowercase().as_str() {
        "owner" => Ok(Rank::Founder),
        "inviter" => Ok(Rank::Op),
        "member" => Ok(Rank::Member),
        _ => Err("The role must be inviter, owner or member: /appoint NICK as inviter".into()),
    }
}

impl Errand {
    /// The nickname of the user that it is about.
    fn whom(&self) -> Option<&str> {
        match self {
            Self::Whois(nick)
            | Self::Restore(nick)
            | Self::ResetPassword(nick)
            | Self::Free(nick)
            | Self::Appoint(nick, _)
            | Self::Office(nick, _) => Some(nick),
            Self::Password(_) | Self::Devices | Self::LogOut(_) => None,
        }
    }
}

impl View {
    pub(crate) fn run_errand(&mut self, front: ConversationId, errand: Errand) {
        if let Errand::Password(typed) = errand {
            return self.type_password(front, typed);
        }
        match errand.whom().map(|nick| format!("@{nick}")) {
            Some(room) => self.ask(front, Asked::Errand(errand), Ask::Who { room }),
            None => self.ask_feature(front, Asked::Errand(errand), &Devices {}),
        }
    }

    /// Continues a command once its user or the device list has been looked up.
    pub(crate) fn on_errand(&mut self, conv: ConversationId, errand: Errand, answer: Answer) {
        let person = match answer {
            Answer::Who(found) => found.people.into_iter().next(),
            _ => None,
        };
        match (errand, person) {
            (Errand::Devices, _) => self.tell_devices(conv),
            (Errand::LogOut(device), _) => self.log_out(conv, &device),
            (Errand::Whois(_), Some(person)) => self.tell_whois(conv, person),
            (Errand::Restore(_), Some(Participant { account, nick, .. })) => {
                let suspend = Suspend { account, term: Term::Over, reason: String::new() };
                self.ask_feature(
                    conv,
                    Asked::Done(format!("{nick} is no longer suspended.")),
                    &suspend,
                );
            }
            (Errand::ResetPassword(_), Some(Participant { account, nick, .. })) => {
                self.ask_feature(conv, Asked::ResetLink(nick), &MakeResetLink { account });
            }
            (Errand::Free(_), Some(Participant { account, nick, .. })) => {
                let text = format!("The name {nick} is available again.");
                self.ask_feature(conv, Asked::Done(text), &FreeName { account });
            }
            (Errand::Appoint(_, None), Some(person)) => match conv {
                ConversationId::Room(room) => self.appoint(conv, room, &person),
                ConversationId::Person(_) => self.no_room(conv),
            },
            (Errand::Appoint(_, Some(room)), Some(person)) => {
                self.look_after(conv, Care::Appoint(person, room));
            }
            (Errand::Office(_, rank), Some(person)) => self.give_office(conv, &person, rank),
            _ => {}
        }
    }

    /// Shows who a user is and where they are connected, with the account ID, which survives name
    /// changes.
    fn tell_whois(&mut self, conv: ConversationId, mut person: Participant) {
        let there = self.conversations.get(&conv).map(|c| c.crowd.people.as_slice());
        let there = there.unwrap_or_default().iter().find(|one| one.account == person.account);
        let mut why = "";
        if let Some(there) = there {
            person.rank = there.role.into();
            if let Presence::Away { reason: told, .. } = &there.presence {
                why = told.as_str();
            }
        }
        let why = if why.is_empty() { String::new() } else { format!("; away: {why}") };
        let account = person.account;
        let text = format!("{}{why}\naccount {account}", people(vec![person]).trim_start());
        self.tell(conv, EntryKind::Info, text);
    }

    fn tell_devices(&mut self, conv: ConversationId) {
        let (devices, now_ms) = (&self.affairs.devices, self.clock_ms());
        let mut text = if devices.is_empty() {
            "Your account exists only on this device. Use /register NAME PASS to keep it."
                .to_owned()
        } else {
            let all = listed(devices.iter().map(|device| line(device, now_ms)), devices.len());
            format!("You are logged in on:\n{all}\nUse /logout DEVICE to log one out.")
        };
        for reset in &self.affairs.resets {
            let (at, by) = (utc_minute(reset.at_ms), &reset.by);
            text += &format!("\nYour password was reset on {at} with a link from {by}.");
        }
        self.tell(conv, EntryKind::Info, text);
    }

    /// Logs out the device with this name, or the only one whose name contains it.
    fn log_out(&mut self, conv: ConversationId, typed: &str) {
        match self.device_called(typed) {
            Some((device, name)) => {
                let text = format!("Logged out {name}.");
                self.ask_feature(conv, Asked::Done(text), &TakeBack { device });
            }
            None => self.tell_devices(conv),
        }
    }

    fn device_called(&self, typed: &str) -> Option<(DeviceId, String)> {
        let typed = Some(typed.to_lowercase()).filter(|typed| !typed.is_empty())?;
        let devices = &self.affairs.devices;
        let whole = devices.iter().find(|device| device.name.to_lowercase() == typed);
        let mut near = devices.iter().filter(|device| device.name.to_lowercase().contains(&typed));
        let found = match (whole, near.next(), near.next()) {
            (Some(whole), ..) => whole,
            (None, Some(only), None) => only,
            _ => return None,
        };
        Some((found.id, found.name.clone()))
    }

    /// Changes the password one step at a time, because passwords can contain spaces and two do not
    /// fit on one line.
    fn type_password(&mut self, conv: ConversationId, typed: Option<Secret>) {
        let (next, text) = match (std::mem::take(&mut self.affairs.begun), typed) {
            (_, None) => (
                Begun::Nothing,
                "Enter your current password. It is hidden as you type.".to_owned(),
            ),
            (Begun::Nothing, Some(old)) => (Begun::Old(old), "Enter a new password.".to_owned()),
            (Begun::Old(old), Some(new)) => match new.check_new() {
                Ok(()) => (Begun::New { old, new }, "Enter the new password again.".to_owned()),
                Err(why) => (Begun::Old(old), why),
            },
            (Begun::New { old, new }, Some(again)) if new == again => {
                let text = "Password changed. Your other devices must log in again.";
                let change = ChangePassword { old, new };
                return self.ask_feature(conv, Asked::Renewed(text.to_owned()), &change);
            }
            (Begun::New { .. }, Some(_)) => {
                let text = "The passwords don't match, so nothing was changed";
                return self.tell(
                    conv,
                    EntryKind::Error,
                    format!("{text}. Type /password to try again."),
                );
            }
        };
        self.affairs.begun = next;
        self.tell(conv, EntryKind::Info, text);
        if self.draft().is_empty() {
            // Prefill the command, so that the next input is not sent as a message.
            self.set_draft("/password ".to_owned());
        }
    }
}

fn line(device: &DeviceSummary, now_ms: u64) -> String {
    let since = match (device.is_current, now_ms.saturating_sub(device.since_ms) / DAY_MS) {
        (true, _) => "this device".to_owned(),
        (false, 0) => "since today".to_owned(),
        (false, 1) => "for a day".to_owned(),
        (false, days) => format!("for {days} days"),
    };
    format!("  {}, {since}", device.name)
}
