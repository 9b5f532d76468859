//! What a line says: a command or a message.
//!
//! Scripts rely on this grammar, so it is not that of the other faces (`chatty_view::grammar`). There `#tea`
//! alone may open a room and `/etc` is a text, blanks at the end of a line are cut off, there is no
//! `/history`, and no [`Said::Astray`], after which a script's next lines must not be said elsewhere.
//!
//! A person who types here has their words for looking after rooms, too ([`typed`]): no script ever had an answer to
//! those but that there is no such command.

use chatty_core::event::Rank;
use chatty_view::grammar::{self, password_at, split};

/// A line of input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Said {
    Text(String),
    Join(String),
    Leave(Option<String>),
    Direct(String, Option<String>),
    Who(Option<String>),
    Pins,
    Rooms,
    History(u64),
    Nick(String),
    Topic(Option<String>),
    Kick(String, String),
    Op(String),
    Deop(String),
    Status,
    Help,
    Quit,
    /// In words of the other faces: see `orders.rs`. [`grammar::Said::Help`]: these words, too.
    Also(grammar::Said),
    /// Nothing was typed.
    Nothing,
    /// Not understood, and what to do.
    Wrong(String),
    /// As [`Said::Wrong`]: to go somewhere, without a word where.
    Astray(String),
}

/// Every command with what follows it and what it does, in the order of the help.
pub const HELP: &[(&str, &str)] = &[
    ("/join ROOM", "join a room, or go back to one"),
    ("/leave [ROOM]", "leave a room"),
    ("/dm NICK [TEXT]", "talk to one person; without a text, all that follows"),
    ("/who [ROOM]", "who takes part, and at which servers"),
    ("/pins", "the pinned messages of this room"),
    ("/rooms", "the rooms"),
    ("/history [N]", "the last N messages"),
    ("/nick NAME", "go by another name"),
    ("/topic [TEXT]", "show or set the topic"),
    ("/kick NICK [REASON]", "put somebody out (founder and ops)"),
    ("/op NICK, /deop NICK", "make somebody op, or not"),
    ("/status", "the servers of the cluster"),
    ("/quit", "leave (also Ctrl-C and Ctrl-D)"),
    ("//text", "say something that begins with a slash"),
];

/// The same of what a person has besides.
pub const ORDERS: &[(&str, &str)] = &[
    ("/me TEXT", "say what you do: /me waves"),
    ("/new ROOM, /delete ROOM", "make a room, or delete one that is yours"),
    ("/group NICK NICK…", "make a private room with these people"),
    ("/rename NAME", "give this room another name (from here on: for ops)"),
    ("/room HOW", "who comes in, sees it listed, and writes: see /room"),
    ("/invite NICK [ROOM]", "let somebody into a room that is by invitation"),
    ("/ban NICK [2h] [WHY]", "put somebody out and keep him out"),
    ("/unban NICK", "let him come again"),
    ("/quiet NICK", "have somebody read only"),
    ("/unquiet NICK", "have him write again"),
    ("/handover NICK", "make somebody the founder"),
];

/// Columns of what is typed, in the help.
pub const USAGE_COLUMNS: usize = 24;

/// Why nobody logs in here.
const PASSWORD: &str = "a password would stand on the screen here; /quit, and use `chatty register` or `chatty \
                        login NAME`";

/// Lines of `/history` without a number.
const HISTORY: u64 = 20;

/// What a line of a person says.
pub fn typed(line: &str) -> Said {
    // Also where a blank makes a text of it.
    if password_at(line).is_some() {
        return Said::Wrong(PASSWORD.to_owned());
    }
    let why = match parse(line) {
        Said::Wrong(why) => why,
        Said::Help => return Said::Also(grammar::Said::Help(None)),
        // `/q bob` talks to bob, as in irssi, and `/join @bob` means him, too.
        Said::Quit | Said::Join(_)
            if let grammar::Said::Person(nick, text) = grammar::parse(line) =>
        {
            return Said::Direct(nick, text);
        }
        // A name has no blanks. Its first word alone is another room's, or somebody else's.
        Said::Join(_) | Said::Nick(_) if let grammar::Said::Wrong(why) = grammar::parse(line) => {
            return Said::Wrong(why);
        }
        // `/topic -delete`, as in irssi: nothing else takes it away.
        Said::Topic(Some(_)) if let grammar::Said::Topic(text) = grammar::parse(line) => {
            return Said::Topic(text);
        }
        said => return said,
    };
    match grammar::parse(line) {
        also @ (grammar::Said::Order(_)
        | grammar::Said::LetIn(..)
        | grammar::Said::Make(_)
        | grammar::Said::Rename(_)
        | grammar::Said::Delete(_)) => Said::Also(also),
        grammar::Said::Marked(manner, text) => Said::Text(format!("{}{text}", manner.mark())),
        // `/room +o ann`, as on IRC.
        grammar::Said::Role(nick, Rank::Op) => Said::Op(nick),
        grammar::Said::Role(nick, _) => Said::Deop(nick),
        grammar::Said::Register(..) | grammar::Said::Login(..) => Said::Wrong(PASSWORD.to_owned()),
        // What is missing.
        grammar::Said::Wrong(how) if is_order(line) => Said::Wrong(how),
        _ => Said::Wrong(why),
    }
}

/// Whether a line begins with one of [`ORDERS`].
fn is_order(line: &str) -> bool {
    let typed = line.split_whitespace().next();
    ORDERS.iter().flat_map(|(usage, _)| usage.split(' ')).any(|word| Some(word) == typed)
}

/// What a line of a script says.
pub fn parse(line: &str) -> Said {
    let Some(command) = line.strip_prefix('/') else {
        return if line.trim().is_empty() { Said::Nothing } else { Said::Text(line.to_owned()) };
    };
    if command.starts_with('/') {
        return Said::Text(command.to_owned());
    }
    let (command, rest) = split(command);
    let (first, more) = split(rest);
    let some = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    let lacks = |what: &str| format!("/{command} wants {what}; see /help");
    let wants = |what: &str| Said::Wrong(lacks(what));
    match (command, first) {
        ("join" | "j", name) => match room(name) {
            "" => Said::Astray(lacks("a room")),
            room => Said::Join(room.to_owned()),
        },
        ("leave" | "part", name) => Said::Leave(some(name).map(|name| room(&name).to_owned())),
        ("dm" | "msg", "" | "@") => Said::Astray(lacks("a nick")),
        ("dm" | "msg", nick) => {
            Said::Direct(nick.strip_prefix('@').unwrap_or(nick).to_owned(), some(more))
        }
        ("who" | "names", name) => Said::Who(some(name).map(|name| room(&name).to_owned())),
        ("pins", _) => Said::Pins,
        ("rooms" | "list", _) => Said::Rooms,
        ("history", "") => Said::History(HISTORY),
        ("history", count) => match count.parse() {
            Ok(count) => Said::History(count),
            Err(_) => wants("a number"),
        },
        ("nick", "") => wants("a name"),
        ("nick", nick) => Said::Nick(nick.to_owned()),
        ("topic", _) => Said::Topic(some(rest)),
        ("kick", "") => wants("a nick"),
        ("kick", nick) => Said::Kick(nick.to_owned(), more.to_owned()),
        ("op" | "deop", "") => wants("a nick"),
        ("op", nick) => Said::Op(nick.to_owned()),
        ("deop", nick) => Said::Deop(nick.to_owned()),
        ("status", _) => Said::Status,
        ("help" | "h" | "?", _) => Said::Help,
        ("quit" | "q" | "exit" | "bye", _) => Said::Quit,
        _ => Said::Wrong(format!("there is no /{command}; see /help")),
    }
}

/// A room's name without the mark that other chat programs put before it: no name begins with one.
fn room(name: &str) -> &str {
    name.trim_start_matches('#')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_messages_and_slashes_commands() {
        assert_eq!(parse("hello /there"), Said::Text("hello /there".into()));
        assert_eq!(parse("  "), Said::Nothing);
        assert_eq!(parse("//shrug"), Said::Text("/shrug".into()));
        assert_eq!(parse("/join  tea "), Said::Join("tea".into()));
        assert_eq!(parse("/dm @bob hi  you"), Said::Direct("bob".into(), Some("hi  you".into())));
        assert_eq!(parse("/kick bob"), Said::Kick("bob".into(), String::new()));
        assert_eq!(parse("/topic tea at five"), Said::Topic(Some("tea at five".into())));
        assert_eq!(parse("/leave"), Said::Leave(None));
        assert!(matches!(parse("/joni"), Said::Wrong(why) if why.contains("/joni")));
        assert!(matches!(parse("/history x"), Said::Wrong(_)));
        assert!(matches!(parse("/dm "), Said::Astray(why) if why.contains("a nick")));
    }

    #[test]
    fn a_room_may_be_named_with_the_mark_of_other_chat_programs() {
        assert_eq!(parse("/join #lobby"), Said::Join("lobby".into()));
        assert_eq!(parse("/leave #lobby"), Said::Leave(Some("lobby".into())));
        assert_eq!(parse("/who #lobby"), Said::Who(Some("lobby".into())));
        assert_eq!(parse("#lobby is a room"), Said::Text("#lobby is a room".into()));
        assert!(matches!(parse("/join #"), Said::Astray(why) if why.contains("a room")));
        assert_eq!(parse("/leave #"), Said::Leave(Some(String::new())), "not the one in front");
    }

    #[test]
    fn a_person_looks_after_rooms_and_a_script_is_told_that_there_are_no_such_words() {
        for (usage, _) in ORDERS {
            for word in usage.split(' ').filter(|word| word.starts_with('/')) {
                let line = format!("{word} tea");
                assert!(matches!(typed(&line), Said::Also(_)) || word == "/me", "{line}");
                assert!(matches!(parse(&line), Said::Wrong(_)), "{line}");
            }
        }
        let missing = "Usage: /ban NICK [2h] [REASON]";
        assert_eq!(typed("/ban"), Said::Wrong(missing.into()));
        assert_eq!(typed("/kick"), parse("/kick"));
        let let_in = grammar::Said::LetIn("bob".into(), "tea".into());
        assert_eq!(typed("/invite bob #tea"), Said::Also(let_in));
        assert_eq!(typed("/room +o bob"), Said::Op("bob".into()));
    }

    #[test]
    fn a_person_who_talks_to_somebody_as_in_irssi_stays_and_a_script_ends_as_it_always_did() {
        assert_eq!(typed("/q bob hi"), Said::Direct("bob".into(), Some("hi".into())));
        assert_eq!([typed("/q"), parse("/q bob hi")], [Said::Quit, Said::Quit]);
    }

    #[test]
    fn of_what_a_person_types_no_word_is_dropped() {
        let blank = |how: &str| Said::Wrong(format!("Names can't contain spaces. Try {how}"));
        assert_eq!(typed("/join tea party"), blank("/join tea-party"));
        assert_eq!(typed("/nick ann lee"), blank("/nick ann-lee"));
        assert_eq!(parse("/join tea party"), Said::Join("tea".into()), "scripts rely on it");
        assert_eq!(typed("/join #tea"), Said::Join("tea".into()));
        assert_eq!(typed("/join @bob"), Said::Direct("bob".into(), None));
        assert_eq!(typed("/me waves"), Said::Text("/me waves".into()));
        let topics = ["/topic at five", "/topic -delete"].map(typed);
        assert_eq!(topics, ["at five", ""].map(|topic| Said::Topic(Some(topic.into()))));
    }

    #[test]
    fn what_is_typed_and_what_it_does_stand_apart_in_80_columns() {
        for (usage, what) in HELP.iter().chain(ORDERS) {
            assert!(usage.chars().count() < USAGE_COLUMNS, "{usage}");
            assert!(USAGE_COLUMNS + what.chars().count() <= 80, "{what}");
        }
    }

    #[test]
    fn a_password_is_not_said_here_though_a_blank_stands_before_its_command() {
        for line in
            ["/login ann", "/login ann correct", " /login ann correct", "/ signup ann correct"]
        {
            assert_eq!(typed(line), Said::Wrong(PASSWORD.into()), "{line}");
        }
        assert_eq!(typed("the login of ann"), Said::Text("the login of ann".into()));
    }

    #[test]
    fn every_command_of_the_help_is_understood() {
        let words = HELP.iter().flat_map(|(usage, _)| usage.split([' ', ',', '[']));
        let commands = words.filter(|word| word.starts_with('/') && !word.starts_with("//"));
        for command in commands.chain(["/help"]) {
            let line = format!("{command} 1 2");
            assert!(!matches!(parse(&line), Said::Wrong(_) | Said::Text(_)), "{line}");
        }
    }
}
