//! Problems that users run into: names, room spellings, a kick, a failover and a wrong URL.

use chatty_tests::{SHORT, TestCluster, TestUser, eventually, text};
use serde_json::Value;

fn account(user: &TestUser, nick: &str) -> Value {
    let people = user.ok(&["who", "lobby"]);
    people.into_iter().find(|p| p["nick"] == nick).map_or(Value::Null, |p| p["account"].clone())
}

#[test]
fn room_name_keeps_founder_spelling() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.ok(&["join", "Pub"]);
    cluster.user("bob").ok(&["join", "PUB"]);
    ann.send("pub", "hello");
    ann.send("pub", " ");

    let requested: [&[&str]; 7] = [
        &["history", "PUB"],
        &["who", "PUB"],
        &["topic", "pUb", "tea"],
        &["op", "pub", "bob"],
        &["kick", "puB", "bob", "out"],
        &["tail", "pub", "PUB", "Pub", "--last", "9", "--until-idle", "0.2"],
        &["leave", "pub"],
    ];
    for arguments in requested {
        let objects = ann.ok(arguments);
        assert!(!objects.is_empty(), "{arguments:?}");
        assert!(objects.iter().all(|o| o["room"] == "Pub"), "{arguments:?}: {objects:?}");
        if arguments[0] == "tail" || arguments[0] == "history" {
            let texts: Vec<_> = objects.iter().map(text).collect();
            assert_eq!(texts, ["hello", " "], "each once: {arguments:?}");
        }
    }
    for arguments in [["who", "@bob"], ["tail", "@bob"], ["join", "@bob"], ["topic", "@bob"]] {
        let reason = ann.refused(&arguments);
        assert!(reason.contains("is a user, not a room"), "{reason}");
    }
}

#[test]
fn cannot_kick_self_or_founder() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.ok(&["join", "lobby"]);
    bob.ok(&["join", "lobby"]);
    ann.ok(&["op", "lobby", "bob"]);

    assert!(ann.refused(&["kick", "lobby", "ann"]).contains("leave the room"));
    assert!(bob.refused(&["kick", "lobby", "bob"]).contains("leave the room"));
    assert!(bob.refused(&["kick", "lobby", "ann"]).contains("founder"));
    assert_eq!(ann.ok(&["who", "lobby"]).len(), 2);

    // The kicked user is told which room it was.
    let tail = bob.tail("lobby");
    ann.ok(&["kick", "lobby", "bob", "too loud"]);
    let kick = tail.wait_for_object("the kick", |o| o["type"] == "kick");
    assert_eq!((&kick["room"], &kick["target"]), (&"lobby".into(), &"bob".into()), "{kick}");
    let closed = tail.wait_for_object("the closing", |o| o["type"] == "closed");
    assert_eq!(closed["room"], "lobby", "{closed}");
}

#[test]
fn user_is_listed_only_on_current_server_after_failover() {
    let cluster = TestCluster::up(3);
    let pat = cluster.user("pat").on("s2");
    let _tail = pat.tail("lobby");
    let servers = |requested: &str| {
        let people = cluster.user("watcher").on(requested).ok(&["who", "lobby"]);
        people.iter().find(|p| p["nick"] == "pat").map(|p| p["servers"].clone())
    };
    eventually("s1 learns where the user is", SHORT, || {
        let reported = servers("s1");
        (reported == Some(serde_json::json!(["s2"])))
            .then_some(())
            .ok_or_else(|| format!("{reported:?}"))
    });

    cluster.ok(&["kill", "s2"]);

    // This is less than the 30 s for which a dead server's users remain listed.
    eventually("pat is at one server that lives", SHORT, || {
        let one = servers("s1");
        let three = servers("s3");
        let lives =
            one == Some(serde_json::json!(["s1"])) || one == Some(serde_json::json!(["s3"]));
        (lives && one == three).then_some(()).ok_or_else(|| format!("{one:?} {three:?}"))
    });
}

#[test]
fn each_nick_has_one_account_regardless_of_characters() {
    let cluster = TestCluster::up(1);
    for nick in ["a/b", "a_b", "Zoe"] {
        cluster.user(nick).ok(&["join", "lobby"]);
    }
    let slash = account(&cluster.user("a/b"), "a/b");
    let line = account(&cluster.user("x"), "a_b");
    assert!(slash.is_string() && line.is_string() && slash != line, "{slash} {line}");

    cluster.user("ZOE").send("lobby", "it is me");
    let history = cluster.history("s1", "lobby");
    assert_eq!(history[0]["nick"], "Zoe", "one nick, one account");

    for nick in ["zo\u{ad}e", "zoe\u{fe0f}", "\u{3164}", "zoe\u{2800}"] {
        let reason = cluster.user("ann").refused(&["nick", nick]);
        assert!(reason.contains("U+"), "{reason}");
    }
}

#[test]
fn invalid_utf8_line_is_rejected_and_session_continues() {
    let cluster = TestCluster::up(1);
    let done = cluster.user("ann").run_with_input(&[], b"/join lobby\none\nbad\xff\nafter\n");
    let shown = String::from_utf8_lossy(&done.stdout).into_owned();
    assert!(done.status.success(), "{shown}{}", String::from_utf8_lossy(&done.stderr));
    assert!(shown.contains("the text is not UTF-8"), "{shown}");
    let history = cluster.history("s1", "lobby");
    assert_eq!(history.iter().map(text).collect::<Vec<_>>(), ["one", "after"]);
}
