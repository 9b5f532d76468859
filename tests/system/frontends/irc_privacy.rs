//! Non-members try every IRC command to learn about a private room. Its members write `Secret`, and
//! the others write `secret`, so that spelling in a reply is a leak.

use chatty_tests::{IrcClient, IrcLine, TestCluster};

const CAPABILITIES: &str = "account-notify away-notify batch draft/chathistory draft/message-redaction \
    draft/read-marker echo-message extended-join extended-monitor invite-notify message-tags setname";

/// Every command that names a channel, apart from `JOIN`, which would create a missing one.
const COMMANDS: [&str; 26] = [
    "NAMES #ROOM",
    "WHO #ROOM",
    "WHO #ROOM %cnfar",
    "LIST #ROOM",
    "TOPIC #ROOM",
    "TOPIC #ROOM :mine",
    "MODE #ROOM",
    "MODE #ROOM b",
    "MODE #ROOM I",
    "MODE #ROOM -i",
    "MODE #ROOM +o ann",
    "PART #ROOM",
    "KICK #ROOM ann",
    "INVITE ann #ROOM",
    "PRIVMSG #ROOM :hello",
    "NOTICE #ROOM :hello",
    "@+typing=active TAGMSG #ROOM",
    "@+draft/reply=MSGID;+draft/react=\u{1f44d} TAGMSG #ROOM",
    "REDACT #ROOM MSGID",
    "CHATHISTORY LATEST #ROOM * 10",
    "CHATHISTORY AROUND #ROOM msgid=MSGID 10",
    "CHATHISTORY BEFORE #ROOM timestamp=2100-01-01T00:00:00.000Z 10",
    "MARKREAD #ROOM",
    "MARKREAD #ROOM timestamp=2020-01-01T00:00:00.000Z",
    "CS INFO #ROOM",
    "CS OP #ROOM",
];

/// Commands that could mention the room without being asked about it.
const LISTS: [&str; 9] = [
    "LIST",
    "NAMES",
    "WHO *",
    "WHO cid",
    "WHOIS ann",
    "WHOIS cid",
    "INVITE",
    "CHATHISTORY TARGETS timestamp=2020-01-01T00:00:00.000Z timestamp=2100-01-01T00:00:00.000Z 10",
    "CHATHISTORY AROUND #lobby msgid=MSGID 10",
];

fn replies(client: &mut IrcClient, room: &str, msgid: &str) -> Vec<String> {
    let commands = COMMANDS.map(|command| command.replace("ROOM", room).replace("MSGID", msgid));
    let lines = commands.iter().flat_map(|command| client.command(command));
    // Ann comes and goes with each of her commands, whatever the room.
    let lines = lines.filter(|line| !matches!(&*line.command, "730" | "731"));
    lines.map(|line| format!("{} {:?}", line.command, line.params).replace(room, "ROOM")).collect()
}

fn has(lines: &[IrcLine], command: &str) -> bool {
    lines.iter().any(|line| line.command == command)
}

#[test]
fn private_room_looks_like_a_missing_one_to_outsiders_and_former_members() {
    let cluster = TestCluster::up_with_irc(2);
    let [mut cid, mut bob, mut eve] =
        [("s1", "cid"), ("s2", "bob"), ("s2", "eve")].map(|(server, nick)| {
            let mut client = IrcClient::connect(cluster.irc_address(server));
            client.register(nick, CAPABILITIES);
            client.command("JOIN #lobby");
            client
        });
    bob.command("REGISTER * * :correct horse");
    eve.command("MONITOR + ann,bob,cid");
    let ann = cluster.user("ann");
    ann.ok(&["join", "Secret-Den"]);
    cid.command("JOIN #secret-den");
    bob.command("JOIN #secret-den");
    ann.ok(&["room", "secret-den", "--private"]);
    ann.ok(&["kick", "secret-den", "bob"]);
    bob.expect("KICK");
    let removed_at = bob.transcript.len();

    ann.ok(&["topic", "secret-den", "Secret topic"]);
    ann.ok(&["send", "secret-den", "Secret words for @eve and @bob"]);
    let message = cid.read_until("the message", |line| line.text().starts_with("Secret words"));
    let msgid = message.last().unwrap().tag("msgid").unwrap().to_owned();
    cid.command("PRIVMSG #secret-den :Secret reply");
    cid.command("@+typing=active TAGMSG #secret-den");

    let missing = replies(&mut eve, "no-den", &msgid);
    assert_eq!(replies(&mut eve, "secret-den", &msgid), missing);
    replies(&mut bob, "secret-den", &msgid);
    for client in [&mut eve, &mut bob] {
        for command in LISTS {
            client.command(&command.replace("MSGID", &msgid));
        }
        assert!(has(&client.command("JOIN #secret-den"), "473"));
    }
    assert!(!has(&cid.command("PART #secret-den :Secret reason"), "PRIVMSG"), "an outsider posted");
    assert!(has(&cid.command("JOIN #secret-den"), "473"), "a visitor who left needs an invitation");

    // A returning account is replayed only the rooms that it is still in.
    bob.command("PRIVMSG #lobby :public");
    let mut returned = IrcClient::connect(cluster.irc_address("s1"));
    returned.log_in("bob", "correct horse", "");
    returned.sync();
    eve.sync();
    let seen =
        eve.transcript.iter().chain(&bob.transcript[removed_at..]).chain(&returned.transcript);
    let leaks: Vec<_> = seen.map(|line| &line.raw).filter(|raw| raw.contains("Secret")).collect();
    assert!(leaks.is_empty(), "{leaks:#?}");
    assert!(eve.transcript.iter().any(|line| line.text() == "public"));
}

#[test]
fn next_holder_of_a_visitors_nick_gets_none_of_its_access() {
    let cluster = TestCluster::up_with_irc(2);
    let mut ann = cluster.irc("s1", "ann");
    let mut first = cluster.irc("s1", "bob");
    ann.command("JOIN #den\r\nMODE #den +is\r\nINVITE bob #den");
    assert!(has(&first.command("JOIN #den"), "366"));
    ann.command("PRIVMSG #den,bob :Secret");
    first.send("QUIT");
    assert_eq!(first.read_to_end().iter().filter(|line| line.text() == "Secret").count(), 2);

    let mut second = IrcClient::connect(cluster.irc_address("s2"));
    second.register("bob", CAPABILITIES);
    assert!(has(&second.command("JOIN #den"), "473"));
    second.command("CHATHISTORY LATEST ann * 10\r\nCHATHISTORY LATEST #den * 10");
    assert!(second.transcript.iter().all(|line| !line.raw.contains("Secret")));
}
