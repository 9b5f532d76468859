//! What the gateway knows about one client, and the ways to write to it.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::features::members::lookup::{Privileges, User};
use chatty_protocol::features::members::profile::Profile;
use chatty_protocol::features::room::modes::RoomMode;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::types::mask;

use crate::capabilities::{Cap, Caps};
use crate::error::{Error, Outcome};
use crate::host::Settings;
use crate::line::Message;
use crate::messages::ReadMarkers;
use crate::names;
use crate::numeric::ERR_UNKNOWNERROR;
use crate::output::Output;

/// The state of a client.
#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) settings: Arc<Settings>,
    pub(crate) out: Output,
    pub(crate) caps: Caps,
    /// The account or the visitor, once it has been welcomed.
    pub(crate) account: AccountId,
    /// The user's name in chatty's spelling, or the requested one before the welcome.
    pub(crate) name: String,
    /// The registered name, if the user is logged in.
    pub(crate) login: Option<String>,
    pub(crate) profile: Profile,
    /// The rooms for which the client has received its `JOIN`, with their channel names.
    pub(crate) rooms: BTreeMap<RoomId, String>,
    pub(crate) read_markers: ReadMarkers,
    /// The nicks that it monitors.
    pub(crate) monitored: Vec<String>,
    /// While a `MODE` command runs, its changes, which are echoed in one line.
    pub(crate) own_modes: Option<Vec<(RoomId, RoomMode)>>,
    /// Whether the client has been told that the server has lost contact with the others.
    pub(crate) is_cut_off: bool,
    /// The server's clock when the last input arrived, in Unix milliseconds.
    pub(crate) now_ms: u64,
}

impl Client {
    pub(crate) fn new(settings: Arc<Settings>) -> Self {
        Self {
            settings,
            out: Output::default(),
            caps: Caps::default(),
            account: AccountId::new(0),
            name: String::new(),
            login: None,
            profile: Profile::default(),
            rooms: BTreeMap::new(),
            read_markers: ReadMarkers::default(),
            monitored: Vec::new(),
            own_modes: None,
            is_cut_off: false,
            now_ms: 0,
        }
    }

    pub(crate) const fn has(&self, cap: Cap) -> bool {
        self.caps.has(cap)
    }

    /// Whether it asks for what it missed, so that nothing is replayed.
    pub(crate) const fn fetches_history(&self) -> bool {
        self.has(Cap::ChatHistory)
    }

    pub(crate) fn is_welcomed(&self) -> bool {
        self.account != AccountId::new(0)
    }

    /// How replies address the client.
    pub(crate) fn nick(&self) -> String {
        if self.is_welcomed() { names::nick(&self.name) } else { "*".into() }
    }

    /// The room that the client knows under this channel name.
    pub(crate) fn joined(&self, channel: &str) -> Option<RoomId> {
        self.rooms.iter().find(|(_, name)| names::same(name, channel)).map(|(room, _)| *room)
    }

    /// How requests refer to a channel: by ID if the client is in it, so that it can't have become
    /// another room.
    pub(crate) fn room_reference(&self, channel: &str) -> Outcome<String> {
        let name = names::parse_channel(channel).ok_or_else(|| Error::no_such_channel(channel))?;
        Ok(match self.joined(channel) {
            Some(room) => chatty_protocol::session::by_id(room, &name),
            None => name,
        })
    }

    /// Starts a line from the server.
    pub(crate) fn server_line(&self, command: impl std::fmt::Display) -> Message {
        Message::new(&self.settings.server_name, command)
    }

    /// Starts a numeric reply.
    pub(crate) fn numeric(&self, number: u16) -> Message {
        self.server_line(format_args!("{number:03}")).param(self.nick())
    }

    /// Replies with a numeric that ends in a text.
    pub(crate) fn reply(&mut self, number: u16, params: &[&str], text: impl AsRef<str>) {
        self.out.reply(&self.numeric(number).params(params).text(text));
    }

    /// Replies with as many lines as a list needs.
    pub(crate) fn reply_list(
        &mut self,
        start: &Message,
        separator: char,
        entries: impl IntoIterator<Item = String>,
    ) {
        for text in join_within(start.space(), separator, entries) {
            self.out.reply(&start.clone().text(text));
        }
    }

    /// Starts a line about something that a user has just done.
    pub(crate) fn user_line(&self, by: &User, command: &str) -> Message {
        self.line_from(by.account, &by.nick, by.login.as_deref(), command)
    }

    /// Starts a line about something that the client's own user has just done.
    pub(crate) fn own_line(&self, command: &str) -> Message {
        self.line_from(self.account, &self.name, self.login.as_deref(), command)
    }

    /// Starts a line from a user with this name and this registered name.
    pub(crate) fn line_from(
        &self,
        account: AccountId,
        name: &str,
        login: Option<&str>,
        command: &str,
    ) -> Message {
        let mut line = Message::new(&names::source(name, account), command);
        if self.has(Cap::ServerTime) {
            line = line.tag("time", &timestamp(self.now_ms));
        }
        match login.filter(|_| self.has(Cap::AccountTag)) {
            Some(login) => line.tag("account", &names::nick(login)),
            None => line,
        }
    }

    /// Sends what a user did. If that is the client's own user, it answers the current command.
    pub(crate) fn announce(&mut self, by: AccountId, line: &Message) {
        if by == self.account { self.out.reply(line) } else { self.out.send(line) }
    }

    /// The signs of a member's privileges.
    pub(crate) const fn prefix(&self, privileges: Privileges) -> &'static str {
        match (privileges.moderator, privileges.voiced) {
            (true, true) if self.has(Cap::MultiPrefix) => "@+",
            (true, _) => "@",
            (false, true) => "+",
            (false, false) => "",
        }
    }

    /// Tells the client why a command or one of its targets failed.
    ///
    /// # Errors
    /// The connection must close.
    pub(crate) fn report(&mut self, command: &str, outcome: Outcome) -> Outcome {
        let line = match outcome {
            Ok(()) | Err(Error::Closing(_)) => return outcome,
            Err(Error::Numeric(number, params, text)) => {
                self.numeric(number).params(params).text(text)
            }
            Err(Error::Fail(params, text)) => {
                self.server_line("FAIL").param(command).params(params).text(text)
            }
            Err(Error::Rejected(rejection)) => {
                self.numeric(ERR_UNKNOWNERROR).param(command).text(rejection.reason)
            }
        };
        self.out.reply(&line);
        Ok(())
    }
}

/// Joins entries into as few texts of at most this many bytes as possible.
pub(crate) fn join_within(
    bytes: usize,
    separator: char,
    entries: impl IntoIterator<Item = String>,
) -> Vec<String> {
    let mut texts: Vec<String> = Vec::new();
    for entry in entries {
        match texts.last_mut() {
            Some(text) if text.len() + 1 + entry.len() <= bytes => {
                text.push(separator);
                text.push_str(&entry);
            }
            _ => texts.push(entry),
        }
    }
    texts
}

/// Formats a Unix time in milliseconds as the `time` tag does.
pub(crate) fn timestamp(unix_ms: u64) -> String {
    let time =
        i64::try_from(unix_ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    format!("{:.3}", time.unwrap_or_default())
}

/// The user name that lookups show. The source of a line always has [`mask::USER`].
pub(crate) fn user_name(user: &User) -> String {
    match &*user.profile.user_name {
        "" => mask::USER.into(),
        name => format!("~{name}"),
    }
}

/// Why a user is away, if they are. A member who is offline stays in their channels, and is away.
pub(crate) fn away_text(user: &User) -> Option<&str> {
    match user.away.as_deref() {
        _ if !user.online => Some("Offline"),
        Some("") => Some("Away"),
        reason => reason,
    }
}
