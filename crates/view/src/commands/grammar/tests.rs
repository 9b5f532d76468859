//! Tests of the slash-command grammar.

use super::*;
use proptest::prelude::*;

fn text(text: &str) -> ParsedInput {
    ParsedInput::Text(text.into())
}

fn some(text: &str) -> Option<String> {
    Some(text.into())
}

fn wrong(line: &str) -> String {
    match parse(line) {
        ParsedInput::Invalid(reason) => reason,
        input => panic!("{line} is {input:?}"),
    }
}

#[test]
fn plain_text_is_sent_unchanged() {
    assert_eq!(parse("hello /there"), text("hello /there"));
    assert_eq!(parse("\r\n  a\n    b \r\n"), text("  a\n    b"));
    for nothing in ["", " \t\u{a0}", "\u{feff}", "\r\n"] {
        assert_eq!(parse(nothing), ParsedInput::Nothing, "{nothing:?}");
    }
}

#[test]
fn navigation_commands_parse() {
    for (line, input) in [
        ("/join  #tea key", ParsedInput::RoomWithKey("tea".into(), "key".into())),
        ("/join @bob", ParsedInput::Person("bob".into(), None)),
        ("/query #tea", ParsedInput::Room("tea".into())),
        ("/msg @bob: hi  you", ParsedInput::Person("bob".into(), some("hi  you"))),
        ("/msg #tea hi  you", ParsedInput::In("tea".into(), "hi  you".into())),
        ("/dm bob", ParsedInput::Person("bob".into(), None)),
        ("/part #tea bye", ParsedInput::Leave(some("tea"))),
        ("/close", ParsedInput::Leave(None)),
        ("/names #tea", ParsedInput::Who(some("tea"))),
        ("/mute @bob", ParsedInput::Mute(some("@bob"), Switch::On)),
        ("/unmute", ParsedInput::Mute(None, Switch::Off)),
    ] {
        assert_eq!(parse(line), input, "{line}");
    }
}

#[test]
fn room_commands_parse() {
    for (line, input) in [
        ("/me waves  twice", ParsedInput::Marked(Manner::Done, "waves  twice".into())),
        ("/topic", ParsedInput::Topic(None)),
        ("/topic tea at five", ParsedInput::Topic(some("tea at five"))),
        ("/topic -delete", ParsedInput::Topic(some(""))),
        ("/pin at five", ParsedInput::Pin(some("at five"), Switch::On)),
        ("/unpin", ParsedInput::Pin(None, Switch::Off)),
        ("/kick bob", ParsedInput::Kick("bob".into(), String::new())),
        ("/kick bob too loud", ParsedInput::Kick("bob".into(), "too loud".into())),
        ("/op bob", ParsedInput::Role("bob".into(), Rank::Op)),
        ("/deop bob", ParsedInput::Role("bob".into(), Rank::Member)),
        ("/new #tea", ParsedInput::CreateRoom("tea".into())),
        ("/rename tea", ParsedInput::Rename("tea".into())),
        ("/delete #tea", ParsedInput::Delete("tea".into())),
    ] {
        assert_eq!(parse(line), input, "{line}");
    }
}

#[test]
fn cluster_commands_parse() {
    for (line, input) in [
        ("/own LINK", ParsedInput::Own("LINK".into())),
        ("/link", ParsedInput::Link(None)),
        ("/link 4", ParsedInput::Link(some("4"))),
        ("/link cluster 4", ParsedInput::ClusterLink(some("4"))),
        ("/accept LINK", ParsedInput::Accept("LINK".into())),
        ("/people", ParsedInput::ClusterUsers),
        ("/people rooms", ParsedInput::ClusterRooms),
        ("/free @bob", ParsedInput::Account(AccountCommand::FreeName("bob".into()))),
        ("/unsuspend bob", ParsedInput::Account(AccountCommand::Unsuspend("bob".into()))),
        ("/appoint bob", ParsedInput::Account(AccountCommand::Appoint("bob".into(), None))),
        (
            "/appoint bob #tea",
            ParsedInput::Account(AccountCommand::Appoint("bob".into(), some("tea"))),
        ),
        (
            "/appoint bob as",
            ParsedInput::Account(AccountCommand::Appoint("bob".into(), some("as"))),
        ),
        (
            "/appoint bob as inviter",
            ParsedInput::Account(AccountCommand::ClusterRole("bob".into(), Rank::Op)),
        ),
        (
            "/appoint bob --as owner",
            ParsedInput::Account(AccountCommand::ClusterRole("bob".into(), Rank::Founder)),
        ),
        ("/suspend @bob spam", ParsedInput::Suspend("bob".into(), "spam".into())),
    ] {
        assert_eq!(parse(line), input, "{line}");
    }
}

#[test]
fn other_programs_commands_parse() {
    let marked = |text: &str| ParsedInput::Marked(Manner::Said, text.into());
    for (line, input) in [
        ("/q bob", ParsedInput::Person("bob".into(), None)),
        ("/q", ParsedInput::Close),
        ("/QUERY ", ParsedInput::Close),
        ("/whois bob", ParsedInput::Account(AccountCommand::Whois("bob".into()))),
        ("/buffer 2", ParsedInput::SwitchTo("2".into())),
        ("/window goto #tea", ParsedInput::SwitchTo("tea".into())),
        ("/window close", ParsedInput::Leave(None)),
        ("/c", ParsedInput::Clear),
        ("/invite bob #tea", ParsedInput::Admit("bob".into(), "tea".into())),
        ("/mode +o bob", ParsedInput::Role("bob".into(), Rank::Op)),
        (
            "/mode +i",
            ParsedInput::Moderation(ModerationCommand::Room(moderation::parse_setting("invited"))),
        ),
        ("/say #tea", marked("#tea")),
        ("/shrug who knows", marked(r"who knows ¯\_(ツ)_/¯")),
    ] {
        assert_eq!(parse(line), input, "{line}");
    }
}

#[test]
fn personal_commands_parse() {
    for (line, input) in [
        ("/nick ann", ParsedInput::Nick("ann".into())),
        ("/away", ParsedInput::Away(some(""))),
        ("/afk out for lunch", ParsedInput::Away(some("out for lunch"))),
        ("/back", ParsedInput::Away(None)),
        ("/ignore", ParsedInput::Ignore(None, Switch::On)),
        ("/ignore bob", ParsedInput::Ignore(some("bob"), Switch::On)),
        ("/unignore bob", ParsedInput::Ignore(some("bob"), Switch::Off)),
        ("/hilight free beer", ParsedInput::Highlight(some("free beer"), Switch::On)),
        ("/unhighlight soup", ParsedInput::Highlight(some("soup"), Switch::Off)),
        ("/help /join", ParsedInput::Help(some("/join"))),
        ("/", ParsedInput::Help(None)),
        ("/bye", ParsedInput::Quit),
    ] {
        assert_eq!(parse(line), input, "{line}");
    }
}

#[test]
fn password_is_never_text_and_is_located_while_typing() {
    let secret = Some(Secret::new("correct horse"));
    assert_eq!(
        parse("/login @ann correct horse"),
        ParsedInput::Login("ann".into(), secret.clone())
    );
    assert_eq!(
        parse("/register ann  correct horse\n"),
        ParsedInput::Register("ann".into(), secret)
    );
    assert!(matches!(parse("/login ann correct\nhorse"), ParsedInput::Login(_, Some(_))));
    let shown = |line: &'static str| password_at(line).map(|at| &line[..at]);
    assert_eq!(shown("/login ann corr"), Some("/login ann "));
    assert_eq!(shown(" /LOGIN  ann  c"), Some(" /LOGIN  ann  "));
    assert_eq!(shown("/logni ann corr"), Some("/logni ann "), "misspelt");
    assert_eq!(["/login", "/msg ann hi you", "login ann corr", "/"].map(shown), [None; 4]);
    assert_eq!(shown("//login is a command"), None);
}

#[test]
fn password_is_located_after_every_command_that_takes_one() {
    for (line, shown) in [
        ("/password correct horse", "/password "),
        ("/PASSWD  correct", "/PASSWD  "),
        ("/pasword correct", "/pasword "),
        ("/msg NickServ identify correct", "/msg NickServ "),
        ("/q @nickserv: identify correct", "/q @nickserv: "),
        ("/ns identify correct", "/ns "),
        ("/identify correct", "/identify "),
        ("/Indentify ann correct", "/Indentify "),
        ("/id correct", "/id "),
        ("/auth ann correct", "/auth "),
        ("/oper ann correct", "/oper "),
        ("/msg NickServ@services identify correct", "/msg NickServ@services "),
    ] {
        assert_eq!(password_at(line).map(|at| &line[..at]), Some(shown));
        assert!(matches!(
            parse(line),
            ParsedInput::Account(AccountCommand::Password(_)) | ParsedInput::Invalid(_)
        ));
    }
    let text = "Unknown command /nickserv. Use /login NAME PASS to log in.";
    assert_eq!(wrong("/msg nickserv identify correct"), text);
    assert_eq!(wrong("/nickserv identify correct"), text);
    assert_eq!(["/password", "/msg ns hello", "/logout laptop"].map(password_at), [None; 3]);
}

#[test]
fn a_single_word_after_register_or_login_is_treated_as_a_password() {
    for command in ["/register ", "/signup ", "/login ", "/signin "] {
        assert_eq!(password_at(&format!("{command}hunter2")), Some(command.len()));
        assert!(!wrong(&format!("{command}#hunter2")).contains("hunter2"));
    }
}

#[test]
fn password_is_not_sent_after_malformed_command() {
    for line in [
        "/ login ann correct",
        "/\u{200b} register ann correct horse",
        "/login\nann correct",
        "/logni ann correct\nhorse",
    ] {
        assert_eq!(wrong(line), possible_password_error(), "{line:?}");
        assert!(password_at(line).is_some(), "{line:?}");
    }
    for line in ["// login is a word here", "/ or login again"] {
        assert_eq!(parse(line), text(line));
    }
    assert_eq!(parse("//logs are full\nof it"), text("/logs are full\nof it"));
}

#[test]
fn commands_ignore_case_and_invisible_characters() {
    for line in ["/JOIN tea", "\u{feff}/join\ttea\r", " \u{a0}\u{200b}/join\u{a0}tea\u{200b}\n"] {
        assert_eq!(parse(line), ParsedInput::Room("tea".into()), "{line:?}");
    }
}

#[test]
fn a_hashtag_alone_may_be_a_room_and_a_mention_alone_is_a_message() {
    assert_eq!(parse("#tea "), ParsedInput::Hashtag("tea".into()));
    for line in ["#tea is a room", "#", "@bob", "@bob!", "@bob\nhi", "@"] {
        assert_eq!(parse(line), text(line));
    }
}

#[test]
fn text_may_start_with_slash() {
    assert_eq!(parse("//join is a command"), text("/join is a command"));
    for line in [
        "/usr/bin/env is missing",
        "/etc",
        "/tmp, or so",
        "/24 is enough",
        "/ or \\",
        "// a comment",
        "////",
    ] {
        assert_eq!(parse(line), text(line));
    }
}

#[test]
fn multiline_input_is_text_unless_addressed_elsewhere() {
    assert_eq!(parse("/join tea\nhello"), text("/join tea\nhello"));
    assert_eq!(
        parse("/me waves\nand goes"),
        ParsedInput::Marked(Manner::Done, "waves\nand goes".into())
    );
    let secret = ParsedInput::Person("bob".into(), some("it is\n  1234"));
    assert_eq!(parse("/msg bob it is\n  1234"), secret);
    assert_eq!(parse("/msg bob\nit is\n  1234"), secret);
    for line in ["/msg #den it is\n1234", "/msg #den\nit is\n1234"] {
        assert_eq!(parse(line), ParsedInput::In("den".into(), "it is\n1234".into()));
    }
}

#[test]
fn unknown_command_error_says_what_to_do() {
    for (line, reason) in [
        (
            "/joni tea",
            "Unknown command /joni. Did you mean /join? To send it as a message, start with two slashes: //joni",
        ),
        (
            "/xyzzy",
            "Unknown command /xyzzy. See /help. To send it as a message, start with two slashes: //xyzzy",
        ),
        (
            "/server irc.example.org",
            "Unknown command /server. chatty connects to an available server automatically. \
             /status lists the servers. To send it as a message, start with two slashes: //server",
        ),
        ("/reply @bob", "Usage: /reply [@NICK] TEXT"),
        ("/kick", "Usage: /kick NICK [REASON]"),
        ("/deop @", "Usage: /deop NICK"),
        ("/leave #", "Usage: /leave [ROOM]"),
        ("/whois #tea", "#tea is a room, not a user. Usage: /whois NICK"),
        ("/join tea at five", "Names can't contain spaces. Try /join tea-at-five"),
        (
            "/appoint bob as king",
            "The role must be inviter, owner or member: /appoint NICK as inviter",
        ),
    ] {
        assert_eq!(wrong(line), reason);
    }
}

#[test]
fn every_alias_parses_like_its_command() {
    for (word, command) in all_words() {
        let input = parse(&format!("/{command} 1"));
        assert!(!matches!(input, ParsedInput::Invalid(_) | ParsedInput::Text(_)), "/{command}");
        assert_eq!(parse(&format!("/{word} 1")), input, "/{word}");
    }
    for row in COMMANDS {
        assert!(!matches!(parse(row.example), ParsedInput::Invalid(_)), "{}", row.example);
    }
}

#[test]
fn forbidden_commands_are_not_offered() {
    let offered = |rank| {
        let of_rooms = ["/topic", "/pin", "/ban", "/rename", "/transfer", "/delete"];
        commands(rank).filter(|word| of_rooms.contains(word)).collect::<Vec<_>>()
    };
    assert_eq!(offered(Rank::Member), ["/topic"]);
    assert_eq!(offered(Rank::Op), ["/topic", "/pin", "/ban", "/rename"]);
    let all = ["/topic", "/pin", "/ban", "/transfer", "/rename", "/delete"];
    assert_eq!(offered(Rank::Founder), all);
}

proptest! {
    #[test]
    fn any_line_parses_and_errors_are_short(
        mark in "[ \u{feff}]?[/#@]{0,2}(join|msg|kick|help|nick|xyzzy)?",
        line in ".{0,9}",
        times in 1usize..500,
    ) {
        if let ParsedInput::Invalid(reason) = parse(&(mark + &line.repeat(times))) {
            prop_assert!(reason.chars().count() < 160, "{}", reason);
        }
    }
}
