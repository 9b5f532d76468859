//! Messages between IRC clients and chatty's own.

use chatty_tests::{IrcClient, IrcLine, TestCluster, TestUser, texts};
use serde_json::Value;

const MODERN: &str =
    "message-tags server-time echo-message batch draft/multiline draft/message-redaction";

/// A visitor with these capabilities who has joined `#tea`.
fn in_tea(cluster: &TestCluster, server: &str, nick: &str, capabilities: &str) -> IrcClient {
    let mut client = IrcClient::connect(cluster.irc_address(server));
    client.register(nick, capabilities);
    client.command("JOIN #tea");
    client
}

/// Ann, who uses `chatty` and has founded `tea`.
fn founder(cluster: &TestCluster) -> TestUser {
    let ann = cluster.user("ann");
    ann.ok(&["join", "tea"]);
    ann
}

/// Each line as its sender, command and parameters.
pub(super) fn brief(lines: &[IrcLine]) -> Vec<String> {
    let brief = |it: &IrcLine| format!("{} {} {}", it.nick(), it.command, it.params.join(" "));
    lines.iter().map(brief).collect()
}

fn mid(message: &Value) -> &str {
    message["mid"].as_str().expect("a mid")
}

#[test]
fn styles_and_formatting_are_translated_both_ways() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = founder(&cluster);
    let [mut bob, mut cat] = ["bob", "cat"].map(|nick| in_tea(&cluster, "s1", nick, ""));
    let sent = [
        "PRIVMSG #tea :\x02strong\x02 \x034,1tea",
        "PRIVMSG #tea :\x01ACTION waves\x01",
        "PRIVMSG #tea :/me is no action",
        "NOTICE #tea :done",
        "PRIVMSG #tea :\x01VERSION\x01",
    ];
    bob.command(&sent.join("\r\n"));
    assert_eq!(brief(&cat.sync()), sent.map(|line| format!("bob {}", line.replacen(" :", " ", 1))));
    assert_eq!(
        ann.history("tea"),
        ["**strong** tea", "/me waves", "/me is no action", "/notice done"]
    );

    ann.send("tea", "/me pours");
    ann.send("tea", "/notice brewed");
    ann.ok(&["dm", "cat", "milk?"]);
    assert_eq!(
        brief(&cat.sync()),
        [
            "ann PRIVMSG #tea \x01ACTION pours\x01",
            "ann NOTICE #tea brewed",
            "ann PRIVMSG cat milk?"
        ]
    );
}

#[test]
fn no_text_from_another_client_becomes_a_command_or_a_ctcp_request() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = founder(&cluster);
    let mut plain = in_tea(&cluster, "s1", "bob", "");
    let mut modern = in_tea(&cluster, "s1", "cat", MODERN);
    plain.sync();
    let text = "\x01VERSION\x01\r\nQUIT :a\rKICK #tea bob\n\x01PING\0 1\x01";
    assert!(ann.run_with_input(&["send", "tea", "-"], text.as_bytes()).status.success());
    let wanted = ["VERSION", "QUIT :a", "KICK #tea bob", "PING 1"];
    let wanted = wanted.map(|text| format!("ann PRIVMSG #tea {text}"));
    assert_eq!(brief(&plain.sync()), wanted);
    let batch = modern.sync();
    assert_eq!(brief(&batch[1..batch.len() - 1]), wanted);
    assert_eq!(batch[0].params[1..], ["draft/multiline", "#tea"]);

    let id = mid(&ann.send("tea", "fine")).to_owned();
    assert!(ann.run_with_input(&["edit", "tea", &id, "-"], text.as_bytes()).status.success());
    let action = format!("/me {text}");
    assert!(ann.run_with_input(&["dm", "bob", "-"], action.as_bytes()).status.success());
    let lines = plain.sync();
    assert_eq!(lines.len(), 9, "{lines:#?}");
    for line in lines {
        let text = line.text().strip_prefix("\x01ACTION ").and_then(|it| it.strip_suffix('\x01'));
        assert!(line.nick() == "ann" && !text.unwrap_or(line.text()).contains('\x01'), "{line:?}");
    }
}

#[test]
fn long_text_is_split_and_a_multiline_batch_is_one_message() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = founder(&cluster);
    let mut bob = in_tea(&cluster, "s1", "bob", "message-tags");
    let text = "é😃".repeat(300);
    ann.send("tea", &text);
    let lines = bob.sync();
    assert_eq!(lines.iter().map(IrcLine::text).collect::<String>(), text);
    assert!(lines.iter().skip(1).all(|line| line.raw.len() <= 510 && line.tag("msgid").is_none()));

    in_tea(&cluster, "s1", "cat", MODERN).command(
        "BATCH +a draft/multiline #tea\r\n@batch=a PRIVMSG #tea :one\r\n@batch=a PRIVMSG #tea :tw\r\n\
         @batch=a;draft/multiline-concat PRIVMSG #tea :o\r\nBATCH -a",
    );
    assert_eq!(ann.history("tea"), [&text, "one\ntwo"]);
}

#[test]
fn replies_reactions_edits_and_deletions_cross_servers_both_ways() {
    let cluster = TestCluster::up_with_irc(3);
    let ann = founder(&cluster).on("s1");
    let mut plain = in_tea(&cluster, "s2", "bob", "");
    let mut modern = in_tea(&cluster, "s3", "cat", MODERN);
    let echo = modern.command("PRIVMSG #tea :tea?").remove(0);
    let msgid = echo.tag("msgid").unwrap();
    plain.sync();
    let question = mid(&ann.ok(&["history", "tea"])[0]).to_owned();
    let answer = mid(&ann.ok(&["send", "tea", "yse", "--reply-to", &question])[0]).to_owned();
    ann.ok(&["react", "tea", &question, "👍"]);
    ann.ok(&["edit", "tea", &answer, "yes"]);
    ann.ok(&["delete-message", "tea", &question]);
    assert_eq!(
        brief(&plain.read_until("the deletion", |line| line.text().starts_with("deleted"))),
        [
            "ann PRIVMSG #tea cat: yse",
            "ann NOTICE #tea reacted with 👍 to a message from cat",
            "ann NOTICE #tea edited their message: yes",
            "ann NOTICE #tea deleted a message from cat",
        ]
    );
    let lines = modern.read_until("the deletion", |line| line.command == "REDACT");
    let [reply, reaction, _, deletion] = &lines[..] else { panic!("{lines:#?}") };
    assert_eq!([reply, reaction].map(|line| line.tag("+draft/reply")), [Some(msgid); 2]);
    assert_eq!((reaction.tag("+draft/react"), deletion.text()), (Some("👍"), msgid));

    let parent = reply.tag("msgid").unwrap();
    modern.command(&format!("@+draft/reply={parent};+draft/react=🎉 TAGMSG #tea"));
    modern.command(&format!("@+draft/reply={parent} PRIVMSG #tea :good"));
    let oops = modern.command("PRIVMSG #tea :oops").remove(0);
    modern.command(&format!("REDACT #tea {} :typo", oops.tag("msgid").unwrap()));
    assert_eq!(plain.sync().last().unwrap().text(), "deleted their message: typo");
    let history = ann.ok(&["history", "tea"]);
    assert_eq!(texts(&history), ["yes", "good"]);
    assert!(history[0]["reactions"].to_string().contains('🎉'), "{history:?}");
    assert!(history[1]["reply_to"].to_string().contains(&answer), "{history:?}");
}

#[test]
fn file_is_a_link_to_the_web_app() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = founder(&cluster);
    let mut bob = in_tea(&cluster, "s1", "bob", "");
    let file = cluster.folder().join("menu.txt");
    std::fs::write(&file, "tea").unwrap();
    ann.ok(&["upload", "tea", file.to_str().unwrap(), "today"]);
    let line = bob.expect("PRIVMSG");
    let link = format!("today {}/#message/", cluster.web_address("s1"));
    assert!(line.text().starts_with("[file: menu.txt") && line.text().contains(&link), "{line:?}");
}

#[test]
fn rate_limit_slows_a_paste_down_without_losing_or_reordering_lines() {
    let limit = [("limits.session_rate", "100")];
    let cluster = TestCluster::up_with_irc_and(1, "", &limit);
    let [mut bob, mut cat] = ["bob", "cat"].map(|nick| in_tea(&cluster, "s1", nick, ""));
    bob.sync();
    // Tagged and plain messages are different requests.
    let line = |n| format!("{}PRIVMSG #tea :{n}", if n % 7 == 0 { "@+a=b " } else { "" });
    assert_eq!(bob.command(&(0..300).map(line).collect::<Vec<_>>().join("\r\n")), []);
    let received: Vec<_> =
        cat.sync().iter().map(|line| line.text().parse::<u32>().unwrap()).collect();
    assert_eq!(received, (0..300).collect::<Vec<_>>());
}

#[test]
fn sender_of_too_many_mentions_is_warned_on_irc_and_in_the_shell() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = founder(&cluster);
    let mut bob = in_tea(&cluster, "s1", "bob", "");
    let text = (1..=17).map(|number| format!("@kid{number}")).collect::<Vec<_>>().join(" ");

    let replies = bob.command(&format!("PRIVMSG #tea :{text}"));
    assert!(replies[0].text().contains("only the first 16"), "{replies:?}");

    let file = cluster.server("s1").config().display().to_string();
    let commands: [&[&str]; 3] = [
        &["send", "tea", &text],
        &["send", "tea", &text, "--at", "1h"],
        &["upload", "tea", &file, &text],
    ];
    for command in commands {
        let ran = ann.run(command);
        assert!(ran.status.success() && ran.errors.contains("only the first 16"), "{ran:?}");
    }
}

#[test]
fn message_to_another_room_is_refused_and_creates_none() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = founder(&cluster);
    let replies = cluster.irc("s1", "bob").command("PRIVMSG #tea,#typo,nobody,ann :hi");
    assert_eq!(
        replies.iter().map(|line| &*line.command).collect::<Vec<_>>(),
        ["404", "403", "401", "301"]
    );
    assert!(ann.history("tea").is_empty());
    assert!(ann.ok(&["rooms"]).iter().all(|room| !room.to_string().contains("typo")));
}

#[test]
fn apps_private_reply_is_a_notice_and_its_stream_has_a_start_and_an_end() {
    let cluster = TestCluster::up_with_irc(1);
    let ann = cluster.owner("ann");
    ann.ok(&["join", "tea"]);
    let app = ann.ok(&["app", "create", "deploy"]).remove(0);
    ann.ok(&["app", "add", "deploy", "tea"]);
    let mut bob = in_tea(&cluster, "s1", "bob", "");
    bob.command("PRIVMSG #tea :hello");
    chatty_tests::eventually("his message", chatty_tests::LONG, || {
        let history = ann.history("tea");
        (!history.is_empty()).then_some(()).ok_or_else(String::new)
    });
    let call = |method: &str, form: &str| {
        let url = format!("{}/api/{method}", cluster.web_address("s1"));
        let body = format!("token={}&channel=tea&{form}", app["bot_token"].as_str().unwrap());
        chatty_tests::http_request("POST", &url, &[], body.as_bytes()).json()
    };
    let user = call("conversations.history", "")["messages"][0]["user"].clone();
    call("chat.postEphemeral", &format!("user={}&text=psst", user.as_str().unwrap()));
    let ts = call("chat.startStream", "markdown_text=a")["ts"].clone();
    for method in ["chat.appendStream", "chat.stopStream"] {
        call(method, &format!("ts={}&markdown_text=b", ts.as_str().unwrap()));
    }
    let lines = bob.read_until("the end", |line| line.text().ends_with("abb"));
    let texts: Vec<_> = lines.iter().map(IrcLine::text).collect();
    assert_eq!(texts, ["(only you can see this) psst", "a", "edited their message: abb"]);
}
