use super::*;
use proptest::prelude::*;

fn text(text: &str) -> Said {
    Said::Text(text.into())
}

fn some(text: &str) -> Option<String> {
    Some(text.into())
}

fn wrong(line: &str) -> String {
    match parse(line) {
        Said::Wrong(why) => why,
        said => panic!("{line} is {said:?}"),
    }
}

#[test]
fn plain_text_is_sent_unchanged() {
    assert_eq!(parse("hello /there"), text("hello /there"));
    assert_eq!(parse("\r\n  a\n    b \r\n"), text("  a\n    b"));
    for nothing in ["", " \t\u{a0}", "\u{feff}", "\r\n"] {
        assert_eq!(parse(nothing), Said::Nothing, "{nothing:?}");
    }
}

#[test]
fn navigation_commands_parse() {
    for (line, said) in [
        ("/join  #tea key", Said::Room("tea".into())),
        ("/join @bob", Said::Person("bob".into(), None)),
        ("/query #tea", Said::Room("tea".into())),
        ("/msg @bob: hi  you", Said::Person("bob".into(), some("hi  you"))),
        ("/msg #tea hi  you", Said::In("tea".into(), "hi  you".into())),
        ("/dm bob", Said::Person("bob".into(), None)),
        ("/part #tea bye", Said::Leave(some("tea"))),
        ("/close", Said::Leave(None)),
        ("/names #tea", Said::Who(some("tea"))),
        ("/mute @bob", Said::Mute(some("@bob"), Switch::On)),
        ("/unmute", Said::Mute(None, Switch::Off)),
    ] {
        assert_eq!(parse(line), said, "{line}");
    }
}

#[test]
fn room_commands_parse() {
    for (line, said) in [
        ("/me waves  twice", Said::Marked(Manner::Done, "waves  twice".into())),
        ("/topic", Said::Topic(None)),
        ("/topic tea at five", Said::Topic(some("tea at five"))),
        ("/topic -delete", Said::Topic(some(""))),
        ("/pin at five", Said::Pin(some("at five"), Switch::On)),
        ("/unpin", Said::Pin(None, Switch::Off)),
        ("/kick bob", Said::Kick("bob".into(), String::new())),
        ("/kick bob too loud", Said::Kick("bob".into(), "too loud".into())),
        ("/op bob", Said::Role("bob".into(), Rank::Op)),
        ("/deop bob", Said::Role("bob".into(), Rank::Member)),
        ("/new #tea", Said::Make("tea".into())),
        ("/rename tea", Said::Rename("tea".into())),
        ("/delete #tea", Said::Delete("tea".into())),
    ] {
        assert_eq!(parse(line), said, "{line}");
    }
}

#[test]
fn cluster_commands_parse() {
    for (line, said) in [
        ("/own LINK", Said::Own("LINK".into())),
        ("/link", Said::Link(None)),
        ("/link 4", Said::Link(some("4"))),
        ("/link cluster 4", Said::ClusterLink(some("4"))),
        ("/accept LINK", Said::Accept("LINK".into())),
        ("/people", Said::Residents),
        ("/people rooms", Said::Places),
        ("/free @bob", Said::Errand(Errand::Free("bob".into()))),
        ("/unsuspend bob", Said::Errand(Errand::Restore("bob".into()))),
        ("/appoint bob", Said::Errand(Errand::Appoint("bob".into(), None))),
        ("/appoint bob #tea", Said::Errand(Errand::Appoint("bob".into(), some("tea")))),
        ("/appoint bob as", Said::Errand(Errand::Appoint("bob".into(), some("as")))),
        ("/appoint bob as inviter", Said::Errand(Errand::Office("bob".into(), Rank::Op))),
        ("/appoint bob --as owner", Said::Errand(Errand::Office("bob".into(), Rank::Founder))),
        ("/suspend @bob spam", Said::Suspend("bob".into(), "spam".into())),
    ] {
        assert_eq!(parse(line), said, "{line}");
    }
}

#[test]
fn other_programs_commands_parse() {
    let marked = |text: &str| Said::Marked(Manner::Said, text.into());
    for (line, said) in [
        ("/q bob", Said::Person("bob".into(), None)),
        ("/q", Said::Close),
        ("/QUERY ", Said::Close),
        ("/whois bob", Said::Errand(Errand::Whois("bob".into()))),
        ("/buffer 2", Said::Listed("2".into())),
        ("/window goto #tea", Said::Listed("tea".into())),
        ("/window close", Said::Leave(None)),
        ("/c", Said::Clear),
        ("/invite bob #tea", Said::LetIn("bob".into(), "tea".into())),
        ("/mode +o bob", Said::Role("bob".into(), Rank::Op)),
        ("/mode +i", Said::Order(Order::Room(orders::rule("invited")))),
        ("/say #tea", marked("#tea")),
        ("/shrug who knows", marked(r"who knows ¯\_(ツ)_/¯")),
    ] {
        assert_eq!(parse(line), said, "{line}");
    }
}

#[test]
fn personal_commands_parse() {
    for (line, said) in [
        ("/nick ann", Said::Nick("ann".into())),
        ("/away", Said::Away(some(""))),
        ("/afk out for lunch", Said::Away(some("out for lunch"))),
        ("/back", Said::Away(None)),
        ("/ignore", Said::Ignore(None, Switch::On)),
        ("/ignore bob", Said::Ignore(some("bob"), Switch::On)),
        ("/unignore bob", Said::Ignore(some("bob"), Switch::Off)),
        ("/hilight free beer", Said::Word(some("free beer"), Switch::On)),
        ("/unhighlight soup", Said::Word(some("soup"), Switch::Off)),
        ("/help /join", Said::Help(some("/join"))),
        ("/", Said::Help(None)),
        ("/bye", Said::Quit),
    ] {
        assert_eq!(parse(line), said, "{line}");
    }
}

#[test]
fn password_is_never_text_and_is_located_while_typing() {
    let secret = Some(Secret::new("correct horse"));
    assert_eq!(parse("/login @ann correct horse"), Said::Login("ann".into(), secret.clone()));
    assert_eq!(parse("/register ann  correct horse\n"), Said::Register("ann".into(), secret));
    assert!(matches!(parse("/login ann correct\nhorse"), Said::Login(_, Some(_))));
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
        assert!(matches!(parse(line), Said::Errand(Errand::Password(_)) | Said::Wrong(_)));
    }
    let told = "Unknown command /nickserv. Use /login NAME PASS to log in.";
    assert_eq!(wrong("/msg nickserv identify correct"), told);
    assert_eq!(wrong("/nickserv identify correct"), told);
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
        assert_eq!(wrong(line), PERHAPS_A_PASSWORD, "{line:?}");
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
        assert_eq!(parse(line), Said::Room("tea".into()), "{line:?}");
    }
}

#[test]
fn a_hashtag_alone_may_be_a_room_and_a_mention_alone_is_a_message() {
    assert_eq!(parse("#tea "), Said::Hashtag("tea".into()));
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
    assert_eq!(parse("/me waves\nand goes"), Said::Marked(Manner::Done, "waves\nand goes".into()));
    let secret = Said::Person("bob".into(), some("it is\n  1234"));
    assert_eq!(parse("/msg bob it is\n  1234"), secret);
    assert_eq!(parse("/msg bob\nit is\n  1234"), secret);
    for line in ["/msg #den it is\n1234", "/msg #den\nit is\n1234"] {
        assert_eq!(parse(line), Said::In("den".into(), "it is\n1234".into()));
    }
}

#[test]
fn unknown_command_error_says_what_to_do() {
    for (line, why) in [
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
        (
            "/lastlog soup",
            "Unknown command /lastlog. PgUp scrolls back, and `chatty history ROOM` prints a \
             room's messages for searching. To send it as a message, start with two slashes: \
             //lastlog",
        ),
        ("/kick", "Usage: /kick NICK [REASON]"),
        ("/deop @", "Usage: /deop NICK"),
        ("/leave #", "Usage: /leave [ROOM]"),
        ("/whois #tea", "#tea is a room, not a user. Usage: /whois NICK"),
        ("/join tea time", "Names can't contain spaces. Try /join tea-time"),
        (
            "/appoint bob as king",
            "The role must be inviter, owner or member: /appoint NICK as inviter",
        ),
    ] {
        assert_eq!(wrong(line), why);
    }
}

#[test]
fn every_alias_parses_like_its_command() {
    for (word, command) in words() {
        let said = parse(&format!("/{command} x"));
        assert!(!matches!(said, Said::Wrong(_) | Said::Text(_)), "/{command}");
        assert_eq!(parse(&format!("/{word} x")), said, "/{word}");
    }
    for row in COMMANDS {
        assert!(!matches!(parse(row.example), Said::Wrong(_)), "{}", row.example);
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
        if let Said::Wrong(why) = parse(&(mark + &line.repeat(times))) {
            prop_assert!(why.chars().count() < 160, "{}", why);
        }
    }
}
