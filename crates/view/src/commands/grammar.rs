//! Parses what the user types, for all front ends. It accepts the commands of irssi, WeeChat, Slack, Discord and Teams.
//!
//! Input that looks like a message, such as a path or several pasted lines, is sent as one even if it starts with a slash.
//! But a command that may contain a password or a direct message must not be sent to a room by mistake.

mod table;

use chatty_protocol::event::Rank;
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::types::message_style::Manner;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::strings::invisible::is_invisible;

use crate::account::user_commands;
use crate::commands::attention::{self, AttentionCommand};
use crate::commands::messages::{self, MessageCommand};
use crate::commands::moderation::{self, ModerationCommand};
use crate::commands::nearest::nearest;
use crate::requests::account::AccountCommand;
use crate::tr;
pub(crate) use table::{ALSO, MESSAGES, OPS, OWNER, rows_of, takes_room, unknown_command};
pub use table::{COMMANDS, Command, commands};
use table::{all_words, canonical_command, truncated, usage};

/// A parsed line of input. Room names come without their `#`, and nicknames without their `@`.
/// Where both are allowed, nicknames keep the `@`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParsedInput {
    /// Empty or only whitespace.
    Nothing,
    /// A message for the active conversation.
    Text(String),
    /// A message sent as an action or notice: `/me waves`.
    Marked(Manner, String),
    /// Open a room, joining it if necessary: `/join tea`.
    Room(String),
    /// Join an existing room with its key: `/join tea hunter2`.
    RoomWithKey(String, String),
    /// `#tea` alone: opens that room if it is in the list, and is a message otherwise.
    Hashtag(String),
    /// Leave the active or named conversation.
    Leave(Option<String>),
    /// Close the active conversation if it is a direct one: `/q` or `/query` alone.
    Close,
    /// Open a direct conversation, and send the text if there is one: `/msg`, `/query`, `/dm`.
    Person(String, Option<String>),
    /// Send a message to another room and switch to it: `/msg #tea hello`.
    In(String, String),
    /// Go away with this reason, which may be empty, or come back if `None`.
    Away(Option<String>),
    /// Change the nickname.
    Nick(String),
    /// Show or set the topic. An empty one removes it.
    Topic(Option<String>),
    /// Kick a user from the active room, with a reason.
    Kick(String, String),
    /// Grant or revoke the moderator role in the active room.
    Role(String, Rank),
    /// Create a room, even if the name is an old name of another room.
    CreateRoom(String),
    /// Rename the active room.
    Rename(String),
    /// Delete a room and all its messages. The room must be named.
    Delete(String),
    /// List the participants of the active or named room.
    Who(Option<String>),
    /// List the rooms.
    Rooms,
    /// List the pinned messages.
    Pins,
    /// Pin or unpin the last message, or the last one that contains this text.
    Pin(Option<String>, Switch),
    /// Mute or unmute the active or named conversation.
    Mute(Option<String>, Switch),
    /// Ignore or unignore a user. `None` lists the ignored users.
    Ignore(Option<String>, Switch),
    /// Add or remove a highlight word. `None` lists them.
    Highlight(Option<String>, Switch),
    /// Switch to a listed conversation by number or name.
    SwitchTo(String),
    /// Clear local responses from the screen.
    Clear,
    /// Moderate the active room, or create a private one.
    Moderation(ModerationCommand),
    /// Edit, delete, answer or find a message.
    Message(MessageCommand),
    /// A command about Activity, threads, urgent messages or notifications.
    Attention(AttentionCommand),
    /// Admit a user to another room.
    Admit(String, String),
    /// A command about a user or the user's own account.
    Account(AccountCommand),
    /// Register the account with this name and password.
    Register(String, Option<Secret>),
    /// Log in to the account with this name.
    Login(String, Option<Secret>),
    /// Claim ownership of the cluster with this link.
    Own(String),
    /// Create an invitation to the active room for this many users.
    Link(Option<String>),
    /// Create an invitation to the cluster only.
    ClusterLink(Option<String>),
    /// Accept this invitation.
    Accept(String),
    /// List invitations, or revoke those that these arguments name.
    Invitations(String),
    /// Set the chat's name; `None`: show it.
    ChatName(Option<String>),
    /// List all users of the cluster.
    ClusterUsers,
    /// List all rooms of the cluster.
    ClusterRooms,
    /// Suspend a user, with a reason.
    Suspend(String, String),
    /// Show the servers' status.
    Status,
    /// Help, on one command or on all.
    Help(Option<String>),
    /// Quit the program.
    Quit,
    /// Invalid input, with a message that says what to do.
    Invalid(String),
}

/// The offset at which a password starts in a line being typed. A front end masks the rest, and
/// keeps the line out of its history. It is found even if the command is misspelt or a space
/// follows the slash.
pub fn password_at(line: &str) -> Option<usize> {
    let after = line.trim_start_matches(is_invisible).strip_prefix('/')?;
    let (typed, rest) = after.trim_start_matches(is_invisible).split_once(char::is_whitespace)?;
    let typed = typed.trim_matches(is_invisible);
    if typed.contains('/') {
        return None; // `//login is a command` is a text.
    }

    let command = canonical_command(typed).or_else(|| {
        let meant = nearest(typed, all_words().map(|(word, _)| word))?;
        canonical_command(meant)
    });
    let name_and_rest = rest.trim_start().split_once(char::is_whitespace);
    let password = match (command, name_and_rest) {
        _ if is_irc_login(typed) => rest,
        (Some("password" | "verify"), _) => rest,
        (Some("register" | "login"), Some((_, password))) => password,
        // On IRC the password comes first, so a single word may be either.
        (Some("register" | "login"), None) => rest,
        (Some("msg"), Some((name, words))) if is_nickserv(name) => words,
        _ => return None,
    };
    Some(line.len() - password.trim_start().len())
}

/// IRC users send their passwords to this name. Here it is not a service, and anyone could take it.
const NICKSERV: &str = "nickserv";

/// IRC commands that take a password. None of them exists here.
const IRC_LOGINS: &[&str] = &[
    NICKSERV,
    "ns",
    "chanserv",
    "cs",
    "identify",
    "id",
    "auth",
    "authenticate",
    "sasl",
    "oper",
    "ghost",
    "recover",
    "regain",
    "setpass",
];

/// Whether a command is one of [`IRC_LOGINS`], or a misspelling of `identify` or `nickserv`.
fn is_irc_login(typed: &str) -> bool {
    IRC_LOGINS.iter().any(|name| typed.eq_ignore_ascii_case(name))
        || nearest(typed, ["identify", NICKSERV].into_iter()).is_some()
}

fn is_nickserv(name: &str) -> bool {
    // Also `NickServ@services.example.org`.
    let name = name.trim_start_matches('@').split('@').next().unwrap_or_default();
    name.trim_end_matches([':', ',']).eq_ignore_ascii_case(NICKSERV)
}

/// Parses a line of input, in linear time.
pub fn parse(line: &str) -> ParsedInput {
    let mut input = parse_trimmed(line);
    // Trailing spaces are part of a password, as they are at a prompt or in a form.
    if let ParsedInput::Register(_, Some(password))
    | ParsedInput::Login(_, Some(password))
    | ParsedInput::Account(AccountCommand::Password(Some(password))) = &mut input
    {
        let trailing = &line[line.trim_end().len()..];
        let spaces = trailing.split(['\r', '\n']).next().unwrap_or_default();
        *password = Secret::new(format!("{}{spaces}", password.reveal()));
    }
    input
}

fn parse_trimmed(line: &str) -> ParsedInput {
    let line = line.trim_end();
    // Pasted text may contain invisible characters.
    let bare = line.trim_start_matches(is_invisible);
    let input = match bare.strip_prefix('/') {
        // Anything that is not a command is a message, but a typo must not send a password.
        Some(after) => after_slash(after)
            .or_else(|| password_at(bare).map(|_| ParsedInput::Invalid(perhaps_a_password()))),
        None if bare.is_empty() => Some(ParsedInput::Nothing),
        None => hashtag(bare.trim_end_matches(is_invisible)),
    };
    input.unwrap_or_else(|| ParsedInput::Text(line.trim_start_matches(['\r', '\n']).to_owned()))
}

/// Parses a line that is only `#name`, if that could be the name of a room.
fn hashtag(bare: &str) -> Option<ParsedInput> {
    let name = bare.strip_prefix('#').filter(|name| !name.is_empty())?;
    (!name.contains(is_invisible)).then(|| ParsedInput::Hashtag(name.to_owned()))
}

/// Parses what follows a line's first slash. `None` means that the line is a message, including the slash.
fn after_slash(after: &str) -> Option<ParsedInput> {
    if after.is_empty() {
        return Some(ParsedInput::Help(None));
    }
    if after.starts_with('/') {
        // `//text` sends `/text`, but `// a comment` and a line of slashes are sent unchanged.
        let text = after.trim_start_matches('/');
        let is_escaped = !text.is_empty() && !text.starts_with(char::is_whitespace);
        return is_escaped.then(|| ParsedInput::Text(after.to_owned()));
    }

    let input = parse_command(after)?;
    let Some((first_line, _)) = after.split_once('\n') else { return Some(input) };

    // Several lines are a message, unless their command can take several lines.
    let is_command = matches!(input, ParsedInput::In(..))
        || parse_command(first_line).as_ref().is_some_and(takes_several_lines);
    is_command.then_some(input)
}

/// Whether a command stays one if more lines follow it. Either it takes a text, or it has a direct message or a password
/// that must not be sent to a room.
fn takes_several_lines(input: &ParsedInput) -> bool {
    matches!(
        input,
        ParsedInput::Marked(..)
            | ParsedInput::Person(..)
            | ParsedInput::Status
            | ParsedInput::Message(
                MessageCommand::Edit(_) | MessageCommand::Reply { .. } | MessageCommand::Upload(_)
            )
            | ParsedInput::Attention(AttentionCommand::Urgent(_))
            | ParsedInput::Register(..)
            | ParsedInput::Login(..)
            | ParsedInput::Account(AccountCommand::Password(_) | AccountCommand::Verify(_))
    )
}

/// Parses a command without its slash. `None` means that it is a message instead, such as a path.
fn parse_command(after: &str) -> Option<ParsedInput> {
    let (typed, rest) = split(after);
    if after.starts_with(char::is_whitespace) || typed.contains('/') {
        return None;
    }

    let typed = typed.trim_matches(is_invisible);
    if rest.is_empty() && ["q", "query"].iter().any(|word| typed.eq_ignore_ascii_case(word)) {
        return Some(ParsedInput::Close);
    }
    if let Some(command) = canonical_command(typed) {
        return Some(parse_arguments(command, rest).unwrap_or_else(ParsedInput::Invalid));
    }

    let folder = typed.trim_end_matches(|c: char| c.is_ascii_punctuation());
    if FOLDERS.contains(&folder) || !typed.starts_with(char::is_alphabetic) {
        return None;
    }
    Some(ParsedInput::Invalid(unknown_command_with_hint(typed)))
}

/// The error for an unknown command, with a hint on how to send the line as a message.
fn unknown_command_with_hint(typed: &str) -> String {
    let reason = unknown_command(typed);
    if is_irc_login(typed) {
        // Don't suggest a way to send a password.
        return reason;
    }

    tr!(
        "view-escape-hint",
        "{reason} To send it as a message, start with two slashes: //{typed}",
        reason,
        typed = truncated(typed)
    )
}

/// Common directory names, so that `/etc` is not taken for a mistyped command.
const FOLDERS: [&str; 19] = [
    "bin", "boot", "dev", "etc", "home", "lib", "media", "mnt", "opt", "proc", "root", "run",
    "sbin", "srv", "sys", "tmp", "usr", "var", "Users",
];

/// Parses a known command's arguments, or returns an error message. `command` is the canonical word, not an alias.
fn parse_arguments(command: &str, rest: &str) -> Result<ParsedInput, String> {
    let (first, more) = split(rest);
    let (second, after_second) = split(more);

    Ok(match command {
        "me" => ParsedInput::Marked(Manner::Done, required_text(command, rest)?),
        "notice" => ParsedInput::Marked(Manner::Notice, required_text(command, rest)?),
        "say" => ParsedInput::Marked(Manner::Said, required_text(command, rest)?),
        "shrug" => {
            ParsedInput::Marked(Manner::Said, format!(r"{rest} ¯\_(ツ)_/¯").trim().to_owned())
        }
        "msg" if is_nickserv(first) => return Err(unknown_command(NICKSERV)),
        "msg" if first.starts_with('#') && more.is_empty() => {
            ParsedInput::Room(room(command, first)?)
        }
        "msg" if first.starts_with('#') => ParsedInput::In(room(command, first)?, more.to_owned()),
        "msg" => ParsedInput::Person(required_nick(command, first)?, optional_text(more)),
        "join" if first.starts_with('@') => {
            ParsedInput::Person(required_nick(command, first)?, None)
        }
        "join" if !second.is_empty() && after_second.is_empty() => {
            ParsedInput::RoomWithKey(room(command, first)?, more.to_owned())
        }
        "join" | "nick" | "new" | "rename" if !more.is_empty() && !first.starts_with('#') => {
            return Err(spaces_error(command, rest));
        }
        "join" => ParsedInput::Room(room(command, first)?),
        "nick" => ParsedInput::Nick(required_nick(command, first)?),
        "new" => ParsedInput::CreateRoom(room(command, first)?),
        "rename" => ParsedInput::Rename(room(command, first)?),
        "delete" => ParsedInput::Delete(room(command, first)?),
        "win" => match first {
            "" => return Err(incomplete(command)),
            "close" => ParsedInput::Leave(None),
            "clear" => ParsedInput::Clear,
            "goto" => ParsedInput::SwitchTo(room(command, more)?),
            _ => ParsedInput::SwitchTo(room(command, first)?),
        },
        "edit" | "delete-message" | "reply" | "react" | "unreact" | "vote" | "thread"
        | "permalink" | "search" | "goto" | "notify" | "upload" | "save" | "cancel" => {
            ParsedInput::Message(
                messages::parse_command(command, rest).ok_or_else(|| incomplete(command))?,
            )
        }
        "activity" | "saved" | "urgent" | "ack" | "markread" | "markunread" | "later"
        | "follow" | "unfollow" | "broadcast" | "dnd" | "quiet-hours" | "alerts" => {
            ParsedInput::Attention(attention::parse_command(command, rest)?)
        }
        "room" if first == "mentions" => {
            ParsedInput::Attention(attention::parse_command(command, rest)?)
        }
        "clear" => ParsedInput::Clear,
        "leave" => ParsedInput::Leave(optional_target(command, first)?),
        "who" => ParsedInput::Who(optional_target(command, first)?),
        "rooms" => ParsedInput::Rooms,
        "topic" if rest == "-delete" => ParsedInput::Topic(Some(String::new())),
        "topic" => ParsedInput::Topic(optional_text(rest)),
        "pins" => ParsedInput::Pins,
        "pin" => ParsedInput::Pin(optional_text(rest), Switch::On),
        "unpin" => ParsedInput::Pin(optional_text(rest), Switch::Off),
        "kick" => ParsedInput::Kick(required_nick(command, first)?, more.to_owned()),
        "op" => ParsedInput::Role(required_nick(command, first)?, Rank::Op),
        "deop" => ParsedInput::Role(required_nick(command, first)?, Rank::Member),
        "away" => ParsedInput::Away(Some(rest.to_owned())),
        "back" => ParsedInput::Away(None),
        "mute" => ParsedInput::Mute(optional_target(command, first)?, Switch::On),
        "unmute" => ParsedInput::Mute(optional_target(command, first)?, Switch::Off),
        "ignore" if first.is_empty() => ParsedInput::Ignore(None, Switch::On),
        "ignore" => ParsedInput::Ignore(Some(required_nick(command, first)?), Switch::On),
        "unignore" => ParsedInput::Ignore(Some(required_nick(command, first)?), Switch::Off),
        "highlight" => ParsedInput::Highlight(optional_text(rest), Switch::On),
        "unhighlight" => ParsedInput::Highlight(optional_text(rest), Switch::Off),
        "room" if first.starts_with(['+', '-']) && !more.is_empty() => parse_irc_mode(rest)?,
        "invite" if !more.is_empty() => {
            ParsedInput::Admit(required_nick(command, first)?, room(command, second)?)
        }
        "ban" | "unban" | "quiet" | "unquiet" | "invite" | "room" | "close-room" | "transfer"
        | "group" => ParsedInput::Moderation(moderation::parse_command(command, rest)?),
        "password" | "devices" | "logout" | "whois" | "unsuspend" | "reset-password" | "free"
        | "appoint" | "delete-account" | "verify" | "approve" => {
            ParsedInput::Account(user_commands::parse_command(command, rest)?)
        }
        // The usual error would repeat the word, which may be a password.
        "register" | "login" if first.starts_with('#') => return Err(incomplete(command)),
        "register" => ParsedInput::Register(
            required_nick(command, first)?,
            optional_text(more).map(Secret::new),
        ),
        "login" => {
            ParsedInput::Login(required_nick(command, first)?, optional_text(more).map(Secret::new))
        }
        "own" => ParsedInput::Own(required_text(command, rest)?),
        "accept" => ParsedInput::Accept(required_text(command, rest)?),
        "link" if first == "cluster" => ParsedInput::ClusterLink(optional_text(second)),
        "link" => ParsedInput::Link(optional_text(first)),
        "invitations" => ParsedInput::Invitations(rest.to_owned()),
        "chatname" => ParsedInput::ChatName(optional_text(rest)),
        "people" if first == "rooms" => ParsedInput::ClusterRooms,
        "people" => ParsedInput::ClusterUsers,
        "suspend" => ParsedInput::Suspend(required_nick(command, first)?, more.to_owned()),
        "status" => ParsedInput::Status,
        "help" => ParsedInput::Help(optional_text(first)),
        "quit" => ParsedInput::Quit,
        _ => return Err(unknown_command(command)),
    })
}

/// Translates IRC's `/mode +o bob` and similar. All other modes are room settings.
fn parse_irc_mode(arguments: &str) -> Result<ParsedInput, String> {
    let (mode, target) = split(arguments);
    let (nick, _) = split(target);
    let is_mask = nick.contains(['!', '*']);
    Ok(match mode {
        "+o" => ParsedInput::Role(required_nick("op", nick)?, Rank::Op),
        "-o" => ParsedInput::Role(required_nick("deop", nick)?, Rank::Member),
        "+b" if !is_mask => ParsedInput::Moderation(moderation::parse_command("ban", target)?),
        "-b" if !is_mask => ParsedInput::Moderation(moderation::parse_command("unban", target)?),
        _ => ParsedInput::Moderation(moderation::parse_command("room", arguments)?),
    })
}

/// Checks that a new name is one word.
pub(crate) fn without_spaces<'a>(command: &str, name: &'a str) -> Result<&'a str, String> {
    match split(name) {
        (word, "") => Ok(word),
        _ => Err(spaces_error(command, name)),
    }
}

/// The error for a name with spaces. It suggests the same name with hyphens.
fn spaces_error(command: &str, name: &str) -> String {
    let name = name.split_whitespace().collect::<Vec<&str>>().join("-");
    tr!(
        "view-name-spaces",
        "Names can't contain spaces. Try /{command} {suggestion}",
        command,
        suggestion = truncated(&name)
    )
}

/// A required text argument.
fn required_text(command: &str, text: &str) -> Result<String, String> {
    optional_text(text).ok_or_else(|| incomplete(command))
}

/// An optional text argument, which is `None` if it is empty.
fn optional_text(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

/// A required room argument.
pub(crate) fn room(command: &str, typed: &str) -> Result<String, String> {
    optional_target(command, typed)?.ok_or_else(|| incomplete(command))
}

/// An optional conversation argument.
pub(crate) fn optional_target(command: &str, typed: &str) -> Result<Option<String>, String> {
    match typed.trim_matches(is_invisible).trim_start_matches('#') {
        "" if typed.is_empty() => Ok(None),
        "" | "@" => Err(incomplete(command)),
        name => Ok(Some(name.to_owned())),
    }
}

/// A required nickname argument.
pub(crate) fn required_nick(command: &str, typed: &str) -> Result<String, String> {
    let name = typed.trim_matches(is_invisible);
    if name.starts_with('#') {
        return Err(tr!(
            "view-room-not-user",
            "{name} is a room, not a user. Usage: {usage}",
            name = truncated(name),
            usage = usage(command)
        ));
    }

    // Other programs complete a name to `bob:` or `bob,`.
    match name.trim_start_matches('@').trim_end_matches([':', ',']) {
        "" => Err(incomplete(command)),
        name => Ok(name.to_owned()),
    }
}

/// The error for a missing argument, which shows the command's usage.
pub(crate) fn incomplete(command: &str) -> String {
    tr!("view-usage", "Usage: {usage}", usage = usage(command))
}

/// The first word, and what follows it.
pub fn split(text: &str) -> (&str, &str) {
    let text = text.trim();
    match text.split_once(char::is_whitespace) {
        Some((first, rest)) => (first, rest.trim_start()),
        None => (text, ""),
    }
}

/// The error for a line that is not a command but may contain a password.
fn perhaps_a_password() -> String {
    tr!(
        "view-perhaps-password",
        "Not sent, because it may contain a password. To log in: /login \
                                  NAME PASS. To send it as a message, start with two slashes."
    )
}

/// Whether a word after a slash is one of chatty's commands, or might precede a password.
pub(crate) fn is_built_in(word: &str) -> bool {
    table::canonical_command(word).is_some() || is_irc_login(word)
}

#[cfg(test)]
mod tests;
