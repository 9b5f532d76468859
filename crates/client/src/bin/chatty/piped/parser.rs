//! Parses an input line of piped mode into a command or a message.
//!
//! This is the released grammar that scripts depend on, and it differs from `chatty_view::grammar`:
//! a lone `#tea` is a message, `/etc` is an unknown command, trailing spaces are kept, and
//! `/history` exists.

use chatty_view::commands::grammar::split;

use super::files::Upload;
use super::messages::{Action, Which};

/// A parsed input line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    Text(String),
    Join(String),
    Leave(Option<String>),
    /// `/dm`, with the nickname and the text, if any.
    Direct(String, Option<String>),
    Who(Option<String>),
    Pins,
    /// A command that acts on one message, such as `/reply`.
    OnMessage(Which, Action),
    Upload(Upload),
    Search(String),
    Rooms,
    History(u64),
    Nick(String),
    Topic(Option<String>),
    /// `/kick`, with the nickname and the reason, which may be empty.
    Kick(String, String),
    Op(String),
    Deop(String),
    Status,
    Help,
    Quit,
    Empty,
    /// An invalid command, with the error message.
    Invalid(String),
    /// `/join` or `/dm` without an argument. The following lines must not go to the previous
    /// conversation.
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

pub fn parse(line: &str) -> Command {
    let Some(command) = line.strip_prefix('/') else {
        return if line.trim().is_empty() {
            Command::Empty
        } else {
            Command::Text(line.to_owned())
        };
    };
    if command.starts_with('/') {
        return Command::Text(command.to_owned());
    }

    parse_command(command)
}

/// Parses what follows the slash.
fn parse_command(text: &str) -> Command {
    // `rest` is everything after the command's name, and `more` everything after its first
    // argument.
    let (command, rest) = split(text);
    let (first, more) = split(rest);

    let missing = |what: &str| format!("/{command} wants {what}; see /help");
    let invalid = |what: &str| Command::Invalid(missing(what));
    let on_message = |action: Option<Action>, usage: &str| match Which::parse(first).zip(action) {
        Some((which, action)) => Command::OnMessage(which, action),
        None => Command::Invalid(format!("usage: /{command} MID|last{usage}")),
    };

    let emoji = non_empty(more.trim_end());
    match (command, first) {
        ("join" | "j", name) => match room(name) {
            "" => Command::MissingTarget(missing("a room")),
            room => Command::Join(room.to_owned()),
        },
        ("leave" | "part", name) => {
            Command::Leave(non_empty(name).map(|name| room(&name).to_owned()))
        }
        ("dm" | "msg", "" | "@") => Command::MissingTarget(missing("a nick")),
        ("dm" | "msg", nick) => {
            Command::Direct(nick.strip_prefix('@').unwrap_or(nick).to_owned(), non_empty(more))
        }
        ("who" | "names", name) => Command::Who(non_empty(name).map(|name| room(&name).to_owned())),
        ("search", "") => invalid("words"),
        ("search", _) => Command::Search(rest.to_owned()),
        ("reply", _) => on_message(non_empty(more).map(Action::Reply), " TEXT"),
        ("edit", _) => on_message(non_empty(more).map(Action::Edit), " TEXT"),
        ("delete-message", _) => on_message(Some(Action::Delete), ""),
        ("react", _) => on_message(emoji.map(Action::React), " EMOJI"),
        ("unreact", _) => on_message(emoji.map(Action::RemoveReaction), " EMOJI"),
        ("upload", _) => match Upload::parse(rest) {
            Some(upload) => Command::Upload(upload),
            None => Command::Invalid("usage: /upload [--original] PATH [TEXT]".into()),
        },
        ("save", _) => {
            let path = non_empty(more.trim_end().trim_matches('"')).map(Into::into);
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
        ("topic", _) => Command::Topic(non_empty(rest)),
        ("kick", "") => invalid("a nick"),
        ("kick", nick) => Command::Kick(nick.to_owned(), more.to_owned()),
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

/// Strips a leading `#`, which no room name has.
fn room(name: &str) -> &str {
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
        assert_eq!(parse("/leave #"), Command::Leave(Some(String::new())), "not the active room");
    }

    #[test]
    fn help_fits_in_80_columns() {
        for (usage, what) in HELP {
            assert!(usage.chars().count() < USAGE_COLUMNS, "{usage}");
            assert!(USAGE_COLUMNS + what.chars().count() <= 80, "{what}");
        }
    }

    #[test]
    fn every_command_in_the_help_parses() {
        let words = HELP.iter().flat_map(|(usage, _)| usage.split([' ', ',', '[']));
        let commands = words.filter(|word| word.starts_with('/') && !word.starts_with("//"));
        for command in commands.chain(["/help"]) {
            let parsed = ["1", "last"].map(|first| parse(&format!("{command} {first} 2")));
            let is_valid =
                |parsed: &Command| !matches!(parsed, Command::Invalid(_) | Command::Text(_));
            assert!(parsed.iter().any(is_valid), "{command}");
        }
    }
}
