//! Parses what the user types into the composer, for all front ends. [`parse`] turns it into a
//! [`ParsedInput`]: a message, a command, or an error for the user. Besides chatty's own names for
//! commands, it accepts those of irssi, WeeChat, Slack, Discord and Teams. The module `table` lists
//! them all. A command's "canonical" name is chatty's own, as opposed to such an alias.
//!
//! Two rules decide the doubtful cases:
//!
//! - Input that looks like a message is sent as one, even if it starts with a slash. Examples are a
//!   path such as `/etc/hosts`, and several pasted lines.
//! - Input that may contain a password or a direct message is not sent to a room by mistake. So
//!   [`password_at`] also recognises misspelt commands, and those with which IRC users log in.
//!
//! The functions near the end each parse one kind of argument. They take the command's name only to
//! show its usage in their error, which is a text for the user.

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

/// What the user's input means.
///
/// Room names come without their `#`, and nicknames without their `@`. Where an argument can be
/// either, as in `/mute`, a nickname keeps its `@`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParsedInput {
    /// Empty or only whitespace.
    Nothing,
    /// A message for the active conversation.
    Text(String),
    /// A message with an explicit style: an action (`/me waves`), a notice (`/notice`), or an
    /// ordinary message that is sent as typed (`/say`).
    Marked(Manner, String),
    /// Open a room, joining it if necessary: `/join tea`.
    Room(String),
    /// Join an existing room with its key: `/join tea hunter2`. Holds the room's name and the key.
    RoomWithKey(String, String),
    /// `#tea` alone. The view opens that room if it is in the conversation list, and otherwise
    /// sends the input as a message.
    Hashtag(String),
    /// Leave the named conversation, or with `None` the active one.
    Leave(Option<String>),
    /// Close the active conversation if it is a direct one: `/q` or `/query` alone.
    Close,
    /// Open the direct conversation with this user, and send the text if there is one:
    /// `/msg bob hello`.
    Person(String, Option<String>),
    /// Send a message to another room and switch to it: `/msg #tea hello`. Holds the room's name
    /// and the text.
    In(String, String),
    /// Mark the user as away with this reason, which may be empty. `None` marks them as back.
    Away(Option<String>),
    /// Change the nickname.
    Nick(String),
    /// Set the topic, or remove it if the text is empty. `None` shows it.
    Topic(Option<String>),
    /// Kick a user from the active room. Holds the nickname and the reason, which may be empty.
    Kick(String, String),
    /// Give this user the rank of a moderator (`/op`) or a member (`/deop`) in the active room.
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
    /// Add a user to a named room: `/invite bob tea`. Holds the nickname and the room's name.
    Admit(String, String),
    /// A command about a user or the user's own account.
    Account(AccountCommand),
    /// Register the user's account with this name, and with the password if one was typed.
    Register(String, Option<Secret>),
    /// Log in to the account with this name, and with the password if one was typed.
    Login(String, Option<Secret>),
    /// Claim ownership of the cluster with this link.
    Own(String),
    /// Create an invitation link to the active room. Holds the number of users that it admits, as
    /// typed, or `None` for the default.
    Link(Option<String>),
    /// Like [`Self::Link`], but the link leads only to the cluster, and to no room.
    ClusterLink(Option<String>),
    /// Accept the invitation with this link, or with `yes` confirm a personal invitation.
    Accept(String),
    /// List invitations, or revoke those that these arguments name.
    Invitations(String),
    /// Set the chat's name. `None` shows it.
    ChatName(Option<String>),
    /// List all users of the cluster.
    ClusterUsers,
    /// List all rooms of the cluster.
    ClusterRooms,
    /// Suspend a user. Holds the nickname and the reason, which may be empty.
    Suspend(String, String),
    /// Show the servers' status. If a text follows `/status`, the view sets the user's own status
    /// instead.
    Status,
    /// Show help on this command or heading, or with `None` the overview.
    Help(Option<String>),
    /// Quit the program.
    Quit,
    /// Invalid input, with a message that says what to do.
    Invalid(String),
}

/// The byte offset at which a password starts in a line that is being typed, or `None` if the line
/// has no password.
///
/// A front end masks the rest of the line, and keeps the line out of its history. The password is
/// found even if the command is misspelt, or a space follows the slash.
pub fn password_at(line: &str) -> Option<usize> {
    let after_slash = line.trim_start_matches(is_invisible).strip_prefix('/')?;
    let (typed_command, arguments) =
        after_slash.trim_start_matches(is_invisible).split_once(char::is_whitespace)?;
    let typed_command = typed_command.trim_matches(is_invisible);

    // A second slash makes the line a message, as in `//login is a command`.
    if typed_command.contains('/') {
        return None;
    }

    // The password extends to the end of the line, so its length gives its offset.
    let password = password_in(typed_command, arguments)?;
    Some(line.len() - password.trim_start().len())
}

/// The end of a command's arguments, from where a password may start. `None` if there can't be one.
fn password_in<'a>(typed_command: &str, arguments: &'a str) -> Option<&'a str> {
    if is_irc_login(typed_command) {
        return Some(arguments);
    }

    // Take an unknown command for a misspelling of the most similar one.
    let command = canonical_command(typed_command).or_else(|| {
        let meant = nearest(typed_command, all_words().map(|(word, _)| word))?;
        canonical_command(meant)
    })?;

    let name_and_rest = arguments.trim_start().split_once(char::is_whitespace);
    match (command, name_and_rest) {
        ("password" | "verify", _) => Some(arguments),
        ("register" | "login", Some((_, password))) => Some(password),
        // On IRC the password comes first, so a single word may be a name or a password.
        ("register" | "login", None) => Some(arguments),
        ("msg", Some((name, text))) if is_nickserv(name) => Some(text),
        _ => None,
    }
}

/// The name to which IRC users send their passwords. In chatty it is not a service, and anyone
/// could take it.
const NICKSERV: &str = "nickserv";

/// IRC commands that take a password. None of them exists in chatty.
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

/// Whether the recipient of a `/msg` is NickServ, however the name is written.
fn is_nickserv(name: &str) -> bool {
    // Reduce `@NickServ` and `NickServ@services.example.org` to the name alone.
    let name = name.trim_start_matches('@').split('@').next().unwrap_or_default();
    name.trim_end_matches([':', ',']).eq_ignore_ascii_case(NICKSERV)
}

/// Parses the user's input, which may have several lines. It takes linear time.
pub fn parse(line: &str) -> ParsedInput {
    let mut input = parse_trimmed(line);

    // Trailing spaces are part of a password, as they are at a prompt or in a form. So put back
    // those that were trimmed, up to the first line break.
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

/// Parses the user's input without its trailing whitespace.
fn parse_trimmed(line: &str) -> ParsedInput {
    let line = line.trim_end();
    // Pasted text may start with invisible characters.
    let visible = line.trim_start_matches(is_invisible);
    if visible.is_empty() {
        return ParsedInput::Nothing;
    }

    if let Some(after_slash) = visible.strip_prefix('/') {
        if let Some(input) = parse_after_slash(after_slash) {
            return input;
        }
        // What is not a command would be sent as a message, but a typo must not send a password.
        if password_at(visible).is_some() {
            return ParsedInput::Invalid(possible_password_error());
        }
    } else if let Some(hashtag) = parse_hashtag(visible.trim_end_matches(is_invisible)) {
        return hashtag;
    }

    // A message keeps its indentation, but not its leading line breaks.
    ParsedInput::Text(line.trim_start_matches(['\r', '\n']).to_owned())
}

/// Parses a line that is only `#name`, if that could be the name of a room.
fn parse_hashtag(line: &str) -> Option<ParsedInput> {
    let name = line.strip_prefix('#').filter(|name| !name.is_empty())?;
    (!name.contains(is_invisible)).then(|| ParsedInput::Hashtag(name.to_owned()))
}

/// Parses what follows the input's leading slash. `None` means that the whole input, including the
/// slash, is a message.
fn parse_after_slash(after_slash: &str) -> Option<ParsedInput> {
    if after_slash.is_empty() {
        return Some(ParsedInput::Help(None));
    }
    if after_slash.starts_with('/') {
        // `//text` sends `/text`, but `// a comment` and a line of slashes are sent unchanged.
        let text = after_slash.trim_start_matches('/');
        let is_escaped = !text.is_empty() && !text.starts_with(char::is_whitespace);
        return is_escaped.then(|| ParsedInput::Text(after_slash.to_owned()));
    }

    let input = parse_command(after_slash)?;
    let Some((first_line, _)) = after_slash.split_once('\n') else { return Some(input) };

    // Several lines are a message, unless the first line alone is a command that takes more.
    // `/msg #tea` is recognised from the whole input, because alone it only opens the room.
    let is_command = matches!(input, ParsedInput::In(..))
        || parse_command(first_line).as_ref().is_some_and(takes_several_lines);
    is_command.then_some(input)
}

/// Whether input that starts with this command is still a command if more lines follow. That is so
/// if the command takes a text, or if it may hold a direct message or a password, which must not be
/// sent to a room.
fn takes_several_lines(input: &ParsedInput) -> bool {
    // `Status` takes a text too: the view reads `/status TEXT` as setting the user's own status.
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

/// Parses a command's name and arguments. `None` means that the input is a message instead, such as
/// a path.
fn parse_command(after_slash: &str) -> Option<ParsedInput> {
    // Neither `/ text` nor `/etc/hosts` is a command.
    let (typed, rest) = split(after_slash);
    if after_slash.starts_with(char::is_whitespace) || typed.contains('/') {
        return None;
    }

    // `/q` and `/query` are aliases of `/msg`, but alone they close a direct conversation.
    let typed = typed.trim_matches(is_invisible);
    if rest.is_empty() && ["q", "query"].iter().any(|word| typed.eq_ignore_ascii_case(word)) {
        return Some(ParsedInput::Close);
    }
    if let Some(command) = canonical_command(typed) {
        return Some(parse_arguments(command, rest).unwrap_or_else(ParsedInput::Invalid));
    }

    // An unknown word is an error only if it looks like a command, unlike `/tmp,` or `/24`.
    let is_folder = FOLDERS.contains(&typed.trim_end_matches(|c: char| c.is_ascii_punctuation()));
    if is_folder || !typed.starts_with(char::is_alphabetic) {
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

/// Parses a known command's arguments, or returns an error message. `command` is its canonical
/// name, and `rest` is all that follows the name.
fn parse_arguments(command: &str, rest: &str) -> Result<ParsedInput, String> {
    let (first, after_first) = split(rest);
    let (second, after_second) = split(after_first);

    Ok(match command {
        // Sending messages. `Manner::Done` is an action, and `Manner::Said` an ordinary message.
        "me" => ParsedInput::Marked(Manner::Done, required_text(command, rest)?),
        "notice" => ParsedInput::Marked(Manner::Notice, required_text(command, rest)?),
        "say" => ParsedInput::Marked(Manner::Said, required_text(command, rest)?),
        "shrug" => {
            ParsedInput::Marked(Manner::Said, format!(r"{rest} ¯\_(ツ)_/¯").trim().to_owned())
        }
        "msg" if is_nickserv(first) => return Err(unknown_command(NICKSERV)),
        "msg" if first.starts_with('#') && after_first.is_empty() => {
            ParsedInput::Room(room(command, first)?)
        }
        "msg" if first.starts_with('#') => {
            ParsedInput::In(room(command, first)?, after_first.to_owned())
        }
        "msg" => ParsedInput::Person(required_nick(command, first)?, optional_text(after_first)),

        // Opening conversations, and naming things.
        "join" if first.starts_with('@') => {
            ParsedInput::Person(required_nick(command, first)?, None)
        }
        // Exactly two words are a room and its key.
        "join" if !second.is_empty() && after_second.is_empty() => {
            ParsedInput::RoomWithKey(room(command, first)?, after_first.to_owned())
        }
        // Otherwise several words are taken for a name with spaces, unless the first is `#room`.
        "join" | "nick" | "new" | "rename"
            if !after_first.is_empty() && !first.starts_with('#') =>
        {
            return Err(spaces_error(command, rest));
        }
        "join" => ParsedInput::Room(room(command, first)?),
        "nick" => ParsedInput::Nick(required_nick(command, first)?),
        "new" => ParsedInput::CreateRoom(room(command, first)?),
        "rename" => ParsedInput::Rename(room(command, first)?),
        "delete" => ParsedInput::Delete(room(command, first)?),
        // The windows of irssi and WeeChat correspond to conversations.
        "win" => match first {
            "" => return Err(incomplete(command)),
            "close" => ParsedInput::Leave(None),
            "clear" => ParsedInput::Clear,
            "goto" => ParsedInput::SwitchTo(room(command, after_first)?),
            _ => ParsedInput::SwitchTo(room(command, first)?),
        },

        // Groups of commands that other modules parse.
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

        // The active conversation, rooms and their members.
        "clear" => ParsedInput::Clear,
        "leave" => ParsedInput::Leave(optional_target(command, first)?),
        "who" => ParsedInput::Who(optional_target(command, first)?),
        "rooms" => ParsedInput::Rooms,
        "topic" if rest == "-delete" => ParsedInput::Topic(Some(String::new())),
        "topic" => ParsedInput::Topic(optional_text(rest)),
        "pins" => ParsedInput::Pins,
        "pin" => ParsedInput::Pin(optional_text(rest), Switch::On),
        "unpin" => ParsedInput::Pin(optional_text(rest), Switch::Off),
        "kick" => ParsedInput::Kick(required_nick(command, first)?, after_first.to_owned()),
        "op" => ParsedInput::Role(required_nick(command, first)?, Rank::Op),
        "deop" => ParsedInput::Role(required_nick(command, first)?, Rank::Member),

        // The user's own presence and preferences.
        "away" => ParsedInput::Away(Some(rest.to_owned())),
        "back" => ParsedInput::Away(None),
        "mute" => ParsedInput::Mute(optional_target(command, first)?, Switch::On),
        "unmute" => ParsedInput::Mute(optional_target(command, first)?, Switch::Off),
        "ignore" if first.is_empty() => ParsedInput::Ignore(None, Switch::On),
        "ignore" => ParsedInput::Ignore(Some(required_nick(command, first)?), Switch::On),
        "unignore" => ParsedInput::Ignore(Some(required_nick(command, first)?), Switch::Off),
        "highlight" => ParsedInput::Highlight(optional_text(rest), Switch::On),
        "unhighlight" => ParsedInput::Highlight(optional_text(rest), Switch::Off),

        // Moderation. `/mode` is an alias of `/room`, so IRC's `/mode +o bob` arrives here.
        "room" if first.starts_with(['+', '-']) && !after_first.is_empty() => parse_irc_mode(rest)?,
        "invite" if !after_first.is_empty() => {
            ParsedInput::Admit(required_nick(command, first)?, room(command, second)?)
        }
        "ban" | "unban" | "quiet" | "unquiet" | "invite" | "room" | "close-room" | "transfer"
        | "group" => ParsedInput::Moderation(moderation::parse_command(command, rest)?),

        // Accounts.
        "password" | "devices" | "logout" | "whois" | "unsuspend" | "reset-password" | "free"
        | "appoint" | "delete-account" | "verify" | "approve" => {
            ParsedInput::Account(user_commands::parse_command(command, rest)?)
        }
        // The error of `required_nick` would repeat this word, which may be a password.
        "register" | "login" if first.starts_with('#') => return Err(incomplete(command)),
        "register" => ParsedInput::Register(
            required_nick(command, first)?,
            optional_text(after_first).map(Secret::new),
        ),
        "login" => ParsedInput::Login(
            required_nick(command, first)?,
            optional_text(after_first).map(Secret::new),
        ),

        // Invitations and the cluster.
        "own" => ParsedInput::Own(required_text(command, rest)?),
        "accept" => ParsedInput::Accept(required_text(command, rest)?),
        "link" if first == "cluster" => ParsedInput::ClusterLink(optional_text(second)),
        "link" => ParsedInput::Link(optional_text(first)),
        "invitations" => ParsedInput::Invitations(rest.to_owned()),
        "chatname" => ParsedInput::ChatName(optional_text(rest)),
        "people" if first == "rooms" => ParsedInput::ClusterRooms,
        "people" => ParsedInput::ClusterUsers,
        "suspend" => ParsedInput::Suspend(required_nick(command, first)?, after_first.to_owned()),
        "status" => ParsedInput::Status,

        "help" => ParsedInput::Help(optional_text(first)),
        "quit" => ParsedInput::Quit,
        _ => return Err(unknown_command(command)),
    })
}

/// Parses the arguments of IRC's `/mode`. `+o NICK` and `-o NICK` become `/op` and `/deop`, and
/// `+b NICK` and `-b NICK` become `/ban` and `/unban`. Anything else is passed on to `/room`.
fn parse_irc_mode(arguments: &str) -> Result<ParsedInput, String> {
    let (mode, target) = split(arguments);
    let (nick, _) = split(target);
    // A mask is a pattern such as `bob*!*@*`, rather than one user's name.
    let is_mask = nick.contains(['!', '*']);
    Ok(match mode {
        "+o" => ParsedInput::Role(required_nick("op", nick)?, Rank::Op),
        "-o" => ParsedInput::Role(required_nick("deop", nick)?, Rank::Member),
        "+b" if !is_mask => ParsedInput::Moderation(moderation::parse_command("ban", target)?),
        "-b" if !is_mask => ParsedInput::Moderation(moderation::parse_command("unban", target)?),
        _ => ParsedInput::Moderation(moderation::parse_command("room", arguments)?),
    })
}

/// Returns a new name without the whitespace around it, or an error if it has several words.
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

/// Parses a required room argument into the room's name, without its `#`.
pub(crate) fn room(command: &str, typed: &str) -> Result<String, String> {
    optional_target(command, typed)?.ok_or_else(|| incomplete(command))
}

/// Parses an optional argument that names a conversation. A room loses its `#`, and a nickname
/// keeps its `@`. Returns `Ok(None)` if nothing was typed.
pub(crate) fn optional_target(command: &str, typed: &str) -> Result<Option<String>, String> {
    if typed.is_empty() {
        return Ok(None);
    }

    match typed.trim_matches(is_invisible).trim_start_matches('#') {
        // Something was typed, such as `#` or `@`, but no name.
        "" | "@" => Err(incomplete(command)),
        name => Ok(Some(name.to_owned())),
    }
}

/// Parses a required nickname argument into the nickname, without its `@`.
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

/// Splits a text into its first word and the rest. Both are trimmed, and either may be empty.
pub fn split(text: &str) -> (&str, &str) {
    let text = text.trim();
    match text.split_once(char::is_whitespace) {
        Some((first, rest)) => (first, rest.trim_start()),
        None => (text, ""),
    }
}

/// The error for a line that is not a command but may contain a password.
fn possible_password_error() -> String {
    tr!(
        "view-perhaps-password",
        "Not sent, because it may contain a password. To log in: /login \
                                  NAME PASS. To send it as a message, start with two slashes."
    )
}

/// Whether chatty reserves this word after a slash, so that no app's command can have it. That
/// applies to chatty's commands and aliases, and to IRC commands that may precede a password.
pub(crate) fn is_built_in(word: &str) -> bool {
    canonical_command(word).is_some() || is_irc_login(word)
}

#[cfg(test)]
mod tests;
