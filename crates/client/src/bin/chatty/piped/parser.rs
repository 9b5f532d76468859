//! Parses an input line of piped mode into a command or a message.
//!
//! A line that starts with one slash is a command, and any other line is a message. A message that
//! should start with a slash is written with two.
//!
//! Scripts depend on this grammar, so it stays separate from that of the interactive front ends
//! (`chatty_view::commands::grammar`). It differs in that a lone `#tea` is a message, `/etc` is an
//! unknown command, a message keeps its trailing spaces, and `/history` exists.

use chatty_view::commands::grammar::split;

use super::files::Upload;
use super::messages::{Action, Which};

/// A parsed input line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// A message for the active conversation.
    Text(String),
    /// `/join`, with the room's name.
    Join(String),
    /// `/leave`, with the room's name, or `None` for the active room.
    Leave(Option<String>),
    /// `/dm`, with the nickname and the text, if any.
    Direct(String, Option<String>),
    /// `/who`, with the room's name, or `None` for the active room.
    Who(Option<String>),
    Pins,
    /// A command that acts on one message, such as `/reply`.
    OnMessage(Which, Action),
    Upload(Upload),
    Search(String),
    Rooms,
    /// `/history`, with the number of messages.
    History(u64),
    Nick(String),
    /// `/topic`, with the new topic, or `None` to show the current one.
    Topic(Option<String>),
    /// `/kick`, with the nickname and the reason, which may be empty.
    Kick(String, String),
    /// `/op`, which makes the user with this nickname a moderator.
    Op(String),
    /// `/deop`, which takes the moderator's role away again.
    Deop(String),
    Status,
    Help,
    Quit,
    /// A blank line.
    Empty,
    /// An invalid command, with the error message.
    Invalid(String),
    /// `/join` or `/dm` without an argument, with the error message. Unlike [`Self::Invalid`], it
    /// ends the active conversation, because the following messages were meant for another one.
    MissingTarget(String),
}

/// The usage and description of each command, for `/help`.
pub const HELP: &[(&str, &str)] = &[
    ("/join ROOM", "join a room, or go back to one"),
    ("/leave [ROOM]", "leave a room"),
    ("/dm NICK [TEXT]", "talk to one person; without a text, all that follows"),
    ("/who [ROOM]", "who takes part, and at which servers"),
    ("/pins", "the pinned messages of this room"),
    ("/rooms", "the rooms"),
    ("/history [N]", "the last N messages"),
    ("/search WORDS", "find messages"),
    ("/reply MID TEXT", "reply to a message; MID is its ID, or `last`"),
    ("/edit MID TEXT", "edit your message"),
    ("/delete-message MID", "delete a message"),
    ("/react MID EMOJI", "react to a message"),
    ("/unreact MID EMOJI", "remove your reaction"),
    ("/upload PATH [TEXT]", "send a file; --original first keeps a photo's location"),
    ("/save MID [PATH]", "save a message's file"),
    ("/nick NAME", "go by another name"),
    ("/topic [TEXT]", "show or set the topic"),
    ("/kick NICK [REASON]", "put somebody out (founder and ops)"),
    ("/op NICK, /deop NICK", "make somebody op, or not"),
    ("/status", "the servers of the cluster"),
    ("/quit", "leave (also Ctrl-C and Ctrl-D)"),
    ("//text", "say something that begins with a slash"),
];

/// The width of the usage column in `/help`.
pub const USAGE_COLUMNS: usize = 24;

/// The default argument of `/history`.
const HISTORY_DEFAULT: u64 = 20;

/// Parses one input line, without its line break.
pub fn parse(line: &str) -> Command {
    let Some(command) = line.strip_prefix('/') else {
        return if line.trim().is_empty() {
            Command::Empty
        } else {
            Command::Text(line.to_owned())
        };
    };
    if command.starts_with('/') {
        // The line starts with two slashes, and the message keeps one of them.
        return Command::Text(command.to_owned());
    }

    parse_command(command)
}

/// Parses what follows the slash.
fn parse_command(text: &str) -> Command {
    // For `kick bob too loud`, `arguments` is `bob too loud`, `first_argument` is `bob` and
    // `after_first` is `too loud`. A missing part is empty.
    let (command, arguments) = split(text);
    let (first_argument, after_first) = split(arguments);

    let wants = |expected: &str| format!("/{command} wants {expected}; see /help");
    let invalid = |expected: &str| Command::Invalid(wants(expected));
    // Builds a command whose first argument selects a message. `action` is `None` if the argument
    // after that is missing, and `usage_suffix` describes that argument in the error.
    let on_message =
        |action: Option<Action>, usage_suffix: &str| match (Which::parse(first_argument), action) {
            (Some(which), Some(action)) => Command::OnMessage(which, action),
            _ => Command::Invalid(format!("usage: /{command} MID|last{usage_suffix}")),
        };

    let emoji = non_empty(after_first.trim_end());
    match (command, first_argument) {
        ("join" | "j", name) => match strip_hash(name) {
            "" => Command::MissingTarget(wants("a room")),
            room => Command::Join(room.to_owned()),
        },
        ("leave" | "part", name) => {
            Command::Leave(non_empty(name).map(|name| strip_hash(&name).to_owned()))
        }
        ("dm" | "msg", "" | "@") => Command::MissingTarget(wants("a nick")),
        ("dm" | "msg", nick) => Command::Direct(
            nick.strip_prefix('@').unwrap_or(nick).to_owned(),
            non_empty(after_first),
        ),
        ("who" | "names", name) => {
            Command::Who(non_empty(name).map(|name| strip_hash(&name).to_owned()))
        }
        ("search", "") => invalid("words"),
        ("search", _) => Command::Search(arguments.to_owned()),
        ("reply", _) => on_message(non_empty(after_first).map(Action::Reply), " TEXT"),
        ("edit", _) => on_message(non_empty(after_first).map(Action::Edit), " TEXT"),
        ("delete-message", _) => on_message(Some(Action::Delete), ""),
        ("react", _) => on_message(emoji.map(Action::React), " EMOJI"),
        ("unreact", _) => on_message(emoji.map(Action::RemoveReaction), " EMOJI"),
        ("upload", _) => match Upload::parse(arguments) {
            Some(upload) => Command::Upload(upload),
            None => Command::Invalid("usage: /upload [--original] PATH [TEXT]".into()),
        },
        ("save", _) => {
            let path = non_empty(after_first.trim_end().trim_matches('"')).map(Into::into);
            on_message(Some(Action::Save(path)), " [PATH]")
        }
        ("pins", _) => Command::Pins,
        ("rooms" | "list", _) => Command::Rooms,
        ("history", "") => Command::History(HISTORY_DEFAULT),
        ("history", count) => match count.parse() {
            Ok(count) => Command::History(count),
            Err(_) => invalid("a number"),
        },
        ("nick", "") => invalid("a name"),
        ("nick", nick) => Command::Nick(nick.to_owned()),
        ("topic", _) => Command::Topic(non_empty(arguments)),
        ("kick", "") => invalid("a nick"),
        ("kick", nick) => Command::Kick(nick.to_owned(), after_first.to_owned()),
        ("op" | "deop", "") => invalid("a nick"),
        ("op", nick) => Command::Op(nick.to_owned()),
        ("deop", nick) => Command::Deop(nick.to_owned()),
        ("status", _) => Command::Status,
        ("help" | "h" | "?", _) => Command::Help,
        ("quit" | "q" | "exit" | "bye", _) => Command::Quit,
        _ => Command::Invalid(format!("there is no /{command}; see /help")),
    }
}

fn non_empty(text: &str) -> Option<String> {
    if text.is_empty() { None } else { Some(text.to_owned()) }
}

/// Strips any leading `#` from a room's name. Users may type it, but it is never part of the name.
fn strip_hash(name: &str) -> &str {
    name.trim_start_matches('#')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_messages_and_commands() {
        assert_eq!(parse("hello /there"), Command::Text("hello /there".into()));
        assert_eq!(parse("  "), Command::Empty);
        assert_eq!(parse("//shrug"), Command::Text("/shrug".into()));
        assert_eq!(parse("/join  tea "), Command::Join("tea".into()));
        assert_eq!(
            parse("/dm @bob hi  you"),
            Command::Direct("bob".into(), Some("hi  you".into()))
        );
        assert_eq!(parse("/kick bob"), Command::Kick("bob".into(), String::new()));
        assert_eq!(parse("/topic tea at five"), Command::Topic(Some("tea at five".into())));
        assert_eq!(parse("/join tea party"), Command::Join("tea".into()));
        assert_eq!(parse("/q bob hi"), Command::Quit);
        assert!(matches!(parse("/ban bob"), Command::Invalid(_)));
        assert_eq!(parse("/leave"), Command::Leave(None));
        assert!(matches!(parse("/joni"), Command::Invalid(reason) if reason.contains("/joni")));
        assert!(matches!(parse("/history x"), Command::Invalid(_)));
        assert!(
            matches!(parse("/dm "), Command::MissingTarget(reason) if reason.contains("a nick"))
        );
    }

    #[test]
    fn room_names_accept_a_leading_hash() {
        assert_eq!(parse("/join #lobby"), Command::Join("lobby".into()));
        assert_eq!(parse("/leave #lobby"), Command::Leave(Some("lobby".into())));
        assert_eq!(parse("/who #lobby"), Command::Who(Some("lobby".into())));
        assert_eq!(parse("#lobby is a room"), Command::Text("#lobby is a room".into()));
        assert!(
            matches!(parse("/join #"), Command::MissingTarget(reason) if reason.contains("a room"))
        );
        assert_eq!(
            parse("/leave #"),
            Command::Leave(Some(String::new())),
            "a lone # must not mean the active room"
        );
    }

    #[test]
    fn help_fits_in_80_columns() {
        for (usage, description) in HELP {
            assert!(usage.chars().count() < USAGE_COLUMNS, "{usage}");
            assert!(USAGE_COLUMNS + description.chars().count() <= 80, "{description}");
        }
    }

    #[test]
    fn every_command_in_the_help_parses() {
        let words = HELP.iter().flat_map(|(usage, _)| usage.split([' ', ',', '[']));
        let commands = words.filter(|word| word.starts_with('/') && !word.starts_with("//"));
        for command in commands.chain(["/help"]) {
            // Some commands need a number as their first argument, and others a message.
            let parsed = ["1", "last"].map(|first| parse(&format!("{command} {first} 2")));
            let is_valid =
                |parsed: &Command| !matches!(parsed, Command::Invalid(_) | Command::Text(_));
            assert!(parsed.iter().any(is_valid), "{command}");
        }
    }
}
