//! Conversations, most of them across three servers: rooms, names, topics, kicks, direct messages, history.

use std::collections::BTreeSet;

use chatty_core::session::PAGE_LINES_MAX;
use chatty_tests::{LONG, SHORT, TestCluster, TestUser, eventually, key, text, texts};
use nix::sys::signal::Signal;
use serde_json::Value;

/// Returns the nicks in a room as seen by one server, each with the servers it is connected to.
fn who(user: &TestUser, room: &str) -> Vec<(String, Vec<String>)> {
    let name = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let servers = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let people = user.ok(&["who", room]);
    let mut people: Vec<_> = people
        .iter()
        .map(|p| (name(&p["nick"]), servers(&p["servers"]).iter().map(name).collect()))
        .collect();
    people.sort();
    people
}

#[track_caller]
fn eventually_equal<T: PartialEq + std::fmt::Debug>(what: &str, wanted: &T, ask: impl Fn() -> T) {
    eventually(what, SHORT, || {
        let now = ask();
        if now == *wanted { Ok(()) } else { Err(format!("{now:?}, not {wanted:?}")) }
    });
}

#[test]
fn three_users_on_three_servers_share_conversation() {
    let cluster = TestCluster::up(3);
    let people: Vec<_> = [("ann", "s1"), ("bob", "s2"), ("cyn", "s3")]
        .iter()
        .map(|(nick, server)| cluster.user(nick).on(server))
        .collect();
    let tails: Vec<_> = people.iter().map(|user| user.tail("lobby")).collect();

    for (user, line) in people.iter().zip(["hello", "hello, Ann", "good day, both"]) {
        let receipt = user.send("lobby", line);
        assert_eq!(receipt["level"], "replicated", "{receipt}");
        assert!(receipt["replicas"].as_u64() >= Some(2), "{receipt}");
        for tail in &tails {
            tail.shows(line);
        }
    }

    let history = cluster.converged_history("lobby");
    assert_eq!(texts(&history), ["hello", "hello, Ann", "good day, both"]);
    for tail in &tails {
        let shown = tail.sorted();
        for (shown, retained) in shown.iter().zip(&history) {
            for name in ["room", "mid", "key", "nick", "text", "time"] {
                assert!(!retained[name].is_null(), "history prints {name}: {retained}");
                assert_eq!(shown[name], retained[name], "{name}, as tail and as history print it");
            }
        }
        assert_eq!(shown.len(), history.len());
    }
    assert_eq!(history[1]["nick"], "bob");
}

#[test]
fn rooms_are_independent() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s2");
    let tea = bob.tail("tea");
    let coffee = cluster.user("cyn").on("s3").tail("coffee");

    // All go through one server, in order, so a message in the wrong room would appear before the
    // next one.
    for (room, line) in [("tea", "green"), ("coffee", "black"), ("tea", "white")] {
        ann.send(room, line);
    }
    coffee.shows("black");
    tea.shows("white");

    assert_eq!(texts(&coffee.messages()), ["black"]);
    assert_eq!(texts(&tea.messages()), ["green", "white"]);
    assert_eq!(texts(&cluster.converged_history("tea")), ["green", "white"]);
}

#[test]
fn one_tail_shows_several_rooms() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.send("tea", "green");
    ann.send("coffee", "black");
    cluster.wait_converged();
    let mut both =
        cluster.user("bob").tail_with(&["tea", "coffee", "--last", "5", "--until-idle", "1"]);
    assert!(both.wait_end().success());
    let mut rooms: Vec<_> = both.messages().iter().map(|m| m["room"].clone()).collect();
    rooms.sort_by_key(Value::to_string);
    assert_eq!(rooms, ["coffee", "tea"]);
}

#[test]
fn join_and_leave_apply_on_every_server() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    ann.ok(&["join", "garden"]);
    for server in cluster.names() {
        let watcher = cluster.user("watcher").on(&server);
        eventually_equal("ann is a member", &vec!["ann".to_owned()], || {
            who(&watcher, "garden").into_iter().map(|(nick, _)| nick).collect()
        });
        let rooms = watcher.ok(&["rooms"]);
        assert!(rooms.iter().any(|room| room["room"] == "garden"), "{rooms:?}");
    }

    ann.ok(&["leave", "garden"]);
    for server in cluster.names() {
        let watcher = cluster.user("watcher").on(&server);
        eventually_equal("nobody is there", &Vec::new(), || who(&watcher, "garden"));
    }
}

#[test]
fn participants_are_listed_with_their_servers() {
    let cluster = TestCluster::up(3);
    let _tails: Vec<_> = [("ann", "s1"), ("bob", "s2"), ("cyn", "s3")]
        .iter()
        .map(|(nick, server)| cluster.user(nick).on(server).tail("lobby"))
        .collect();
    let all = ["ann", "bob", "cyn"].iter().zip(["s1", "s2", "s3"]);
    let all: Vec<_> =
        all.map(|(nick, server)| (nick.to_string(), vec![server.to_string()])).collect();
    for server in cluster.names() {
        let watcher = cluster.user("watcher").on(&server);
        eventually_equal("all three, each on its server", &all, || who(&watcher, "lobby"));
    }
}

#[test]
fn tail_is_participant_while_running_and_send_and_history_do_not_join() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    ann.send("lobby", "passing by");
    assert_eq!(texts(&ann.ok(&["history", "lobby", "--last", "1"])), ["passing by"]);
    let watcher = cluster.user("watcher").on("s2");
    cluster.wait_converged();
    assert_eq!(who(&watcher, "lobby"), [], "neither sent a member");

    let mut tail = cluster.user("bob").on("s3").tail("lobby");
    watcher.wait_sees("bob", "lobby");
    tail.signal(Signal::SIGINT);
    assert!(tail.wait_end().success());
    eventually("bob leaves when tail exits", LONG, || {
        let people = who(&watcher, "lobby");
        people.is_empty().then_some(()).ok_or_else(|| format!("{people:?}"))
    });
}

#[test]
fn join_and_tail_show_recent_messages_first() {
    let cluster = TestCluster::up(1);
    let mut sender = cluster.user("ann").sender("lobby");
    for i in 0..20 {
        sender.send_line(&format!("line {i}"));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());

    let tail = cluster.user("bob").tail_with(&["lobby", "--last", "3"]);
    tail.shows("line 19");
    cluster.user("ann").send("lobby", "and on");
    tail.shows("and on");
    assert_eq!(texts(&tail.sorted()), ["line 17", "line 18", "line 19", "and on"]);

    let joined = cluster.user("cyn").ok(&["join", "lobby", "--last", "2"]);
    let shown: Vec<_> = joined.iter().filter(|o| o.get("type").is_none()).cloned().collect();
    assert_eq!(texts(&shown), ["line 19", "and on"]);
}

#[test]
fn history_paginates_past_server_limit_and_stops_at_start() {
    let cluster = TestCluster::up(1);
    let limit = usize::try_from(PAGE_LINES_MAX).expect("small");
    let count = 2 * limit + 100;
    let mut sender = cluster.user("ann").sender("lobby");
    for i in 0..count {
        sender.send_line(&format!("line {i}"));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
    let all = cluster.converged_history("lobby");
    let once: BTreeSet<_> = all.iter().map(text).collect();
    assert_eq!((all.len(), once.len()), (count, count), "all, each once");
    assert!(all.windows(2).all(|two| key(&two[0]) < key(&two[1])), "keys sort bytewise");

    for last in [0, 1, limit, limit + 1, count] {
        let page = cluster.user("bob").ok(&["history", "lobby", "--last", &last.to_string()]);
        assert_eq!(page, all[count - last..], "--last {last}");
    }
    let empty = cluster.user("bob").ok(&["history", "nobody-was-here", "--last", "5"]);
    assert_eq!(empty, Vec::<Value>::new());
}

#[test]
fn nick_conflict_gives_later_user_another_nick() {
    let cluster = TestCluster::up(3);
    let _ann = cluster.user("ann").on("s1").tail("lobby");
    // A different user with the same name and a separate account.
    let file = cluster.folder().join("other-ann");
    let file = file.to_str().expect("a readable path");
    let other = cluster.user("ann").on("s2");
    let other = other.tail_with(&["lobby", "--identity", file]);

    let watcher = cluster.user("watcher").on("s3");
    let nicks = eventually("two people, two nicks", SHORT, || {
        let nicks: Vec<_> = who(&watcher, "lobby").into_iter().map(|(nick, _)| nick).collect();
        // A user appears as a guest until their nick has replicated.
        let is_known = nicks.len() == 2 && !nicks.contains(&"guest".to_owned());
        if is_known && nicks[0] != nicks[1] { Ok(nicks) } else { Err(format!("{nicks:?}")) }
    });
    assert_eq!(nicks[0], "ann");
    assert!(nicks[1].starts_with("ann~"), "{nicks:?}");
    eventually("the second one is told", SHORT, || {
        let reported = format!("{:?} {}", other.objects(), other.stderr());
        reported.contains(&nicks[1]).then_some(()).ok_or(reported)
    });
}

#[test]
fn nick_change_is_visible_to_everyone() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let tail = ann.tail("lobby");
    let bob = cluster.user("bob").on("s2").tail("lobby");
    ann.ok(&["nick", "anna"]);

    let watcher = cluster.user("watcher").on("s3");
    eventually_equal("the new name", &vec!["anna".to_owned(), "bob".to_owned()], || {
        who(&watcher, "lobby").into_iter().map(|(nick, _)| nick).collect()
    });
    ann.send("lobby", "it is me");
    assert_eq!(bob.shows("it is me").1["nick"], "anna");
    tail.shows("it is me");
}

#[test]
fn account_persists_across_runs() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    ann.on("s1").ok(&["join", "garden"]);
    cluster.ok(&["kill", "s1"]);
    ann.on("s2").ok(&["join", "garden"]);
    ann.on("s3").send("garden", "me again");

    let people = who(&cluster.user("watcher").on("s2"), "garden");
    assert_eq!(people.len(), 1, "one member: {people:?}");
    assert_eq!(people[0].0, "ann");
}

#[test]
fn topics_replicate_between_servers() {
    let cluster = TestCluster::up(3);
    cluster.user("ann").on("s1").ok(&["join", "lobby"]);
    let bob = cluster.user("bob").on("s2").tail("lobby");
    cluster.user("ann").on("s1").ok(&["topic", "lobby", "tea at five"]);

    for server in cluster.names() {
        eventually_equal("the topic", &serde_json::json!("tea at five"), || {
            let answer = cluster.user("cyn").on(&server).ok(&["topic", "lobby"]);
            answer.first().map_or(Value::Null, |answer| answer["topic"].clone())
        });
    }
    let reported = cluster.user("cyn").ok(&["topic", "lobby"]);
    assert!(reported[0]["nick"] == "ann" && reported[0]["time"].is_string(), "{reported:?}");
    let shown = bob.wait_for_object("the new topic", |o| o.to_string().contains("tea at five"));
    assert!(shown.get("type").is_some(), "no message: {shown}");
}

#[test]
fn kick_shows_reason_and_lasts_until_rejoin() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s2");
    ann.ok(&["join", "lobby"]); // creates the room, with ann as founder
    cluster.wait_converged(); // or bob's server would create it too
    bob.ok(&["join", "lobby"]);
    let watcher = cluster.user("cyn").on("s3").tail("lobby");
    // Without a second room, the tail would exit on the kick.
    let kicked = bob.tail_with(&["lobby", "garden"]);
    bob.wait_seen_in("garden");
    ann.send("lobby", "all are here");
    for tail in [&watcher, &kicked] {
        tail.shows("all are here");
    }

    let refused = bob.refused(&["kick", "lobby", "ann", "mine"]);
    assert!(refused.contains("only moderators of lobby can do that"), "{refused}");
    ann.ok(&["kick", "lobby", "bob", "too loud"]);

    for tail in [&watcher, &kicked] {
        let shown =
            tail.wait_for_object("the kick and its reason", |o| o.to_string().contains("too loud"));
        assert!(shown.get("type").is_some(), "no message: {shown}");
    }
    ann.send("lobby", "after the kick");
    watcher.shows("after the kick");

    // The kick also persists across a failover.
    cluster.ok(&["kill", "s2"]);
    for (lobby, garden) in [("after the fail-over", "here"), ("and later", "still here")] {
        ann.send("lobby", lobby);
        ann.send("garden", garden);
        watcher.shows(lobby);
        kicked.shows(garden);
    }
    let out = cluster.user("watcher").on("s1");
    assert!(who(&out, "lobby").iter().all(|(nick, _)| nick != "bob"), "bob stays out");
    assert_eq!(texts(&kicked.messages()), ["all are here", "here", "still here"]);

    let bob = bob.on("s3");
    bob.ok(&["join", "lobby"]);
    eventually("bob is back", SHORT, || {
        let people = who(&out, "lobby");
        let back = people.iter().any(|(nick, _)| nick == "bob");
        back.then_some(()).ok_or_else(|| format!("{people:?}"))
    });
}

#[test]
fn direct_message_is_visible_only_to_recipient() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s2").tail("lobby");
    let cyn = cluster.user("cyn").on("s3").tail("lobby");
    cluster.wait_converged();

    ann.ok(&["dm", "bob", "a secret"]);
    bob.shows("a secret");
    ann.send("lobby", "in public");
    cyn.shows("in public");
    bob.shows("in public");

    let seen_by_cyn = format!("{:?}", cyn.objects());
    assert!(!seen_by_cyn.contains("a secret"), "{seen_by_cyn}");
    for server in cluster.names() {
        assert_eq!(texts(&cluster.history(&server, "lobby")), ["in public"]);
        let rooms = cluster.user("cyn").on(&server).ok(&["rooms"]);
        let names: Vec<_> = rooms.iter().map(|room| room["room"].clone()).collect();
        assert_eq!(names, ["lobby"], "direct messages are no room to be listed");
    }
}

#[test]
fn direct_message_reaches_offline_user_later() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob");
    bob.on("s2").ok(&["join", "lobby"]); // and goes away
    cluster.wait_converged();
    ann.ok(&["dm", "bob", "call me"]);
    cluster.ok(&["kill", "s1"]);

    let tail = bob.on("s3").tail("lobby");
    tail.shows("call me");
    // A duplicate would arrive before this message.
    ann.on("s2").ok(&["dm", "bob", "or come over"]);
    tail.shows("or come over");
    let shown = tail.objects().iter().filter(|object| text(object) == "call me").count();
    assert_eq!(shown, 1);
}

#[test]
fn direct_message_reaches_user_during_failover() {
    let cluster = TestCluster::up(3);
    let bob = cluster.user("bob").on("s2").tail("lobby");
    cluster.wait_converged();
    cluster.ok(&["kill", "s2"]);
    cluster.user("ann").on("s1").ok(&["dm", "bob", "still there?"]);
    bob.shows("still there?");
}
