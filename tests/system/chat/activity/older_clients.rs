//! Activity, threads and urgent messages with released programs, released data and IRC.

use std::fs;

use chatty_tests::{IrcClient, Release, TestCluster, texts};
use serde_json::{Value, json};

use super::{ROOM, members, mid, wait_for_activity};

#[test]
fn released_clients_irc_and_commands_see_every_reply() {
    let cluster = TestCluster::up_with_irc(1);
    let [ann, bob] = members(&cluster, ["ann", "bob"]);
    let released = Release::ALL.map(|release| {
        let user = cluster.user(&format!("v{}", release.commit()));
        (release, user.with_programs(&release.programs()))
    });
    let readers = || released.iter().map(|(_, user)| user).chain([&bob]);
    let tails: Vec<_> = readers().map(|user| user.tail(ROOM)).collect();
    let mut irc = cluster.irc("s1", "cid");
    irc.command("JOIN #lobby");

    let root = mid(&ann.send(ROOM, "tea?"));
    let in_thread = ["--reply-to", &root, "--thread-only"];
    ann.ok(&[&["send", ROOM, "green tea"], &in_thread[..]].concat());
    let file = cluster.folder().join("order.txt");
    fs::write(&file, "two pots").unwrap();
    let upload = |options: &[&str]| {
        mid(&ann.ok(&[&["upload", ROOM, file.to_str().unwrap()], options].concat())[0])
    };
    let files = [upload(&in_thread), upload(&["@bob pay", "--urgent"])];

    let expected =
        ["tea?", "green tea", "[file: order.txt, 8 B]", "[file: order.txt, 8 B] @bob pay"];
    for (user, tail) in readers().zip(&tails) {
        tail.wait_for_count(expected.len());
        assert_eq!(texts(&tail.messages()), expected, "{user:?}");
        assert_eq!(user.history(ROOM), expected, "{user:?}");
    }
    for text in ["tea?", "green tea", "order.txt", "order.txt"] {
        let line = irc.expect("PRIVMSG");
        assert!(line.text().contains(text), "{line:?} lacks {text}");
    }
    let column =
        |messages: &[Value], key| Value::from_iter(messages.iter().map(|it| it[key].clone()));
    let parents = json!([null, root, root, null]);
    for (release, user) in released.iter().filter(|(release, _)| !Release::V0_1.contains(release)) {
        assert_eq!(column(&user.ok(&["history", ROOM]), "reply_to"), parents);
        for file in &files {
            assert_eq!(user.download(ROOM, file), b"two pots");
        }
        let export = cluster.folder().join(format!("export of {}", release.commit()));
        assert_eq!(user.ok(&["export", export.to_str().unwrap()])[0]["messages"], expected.len());
    }
    let history = bob.ok(&["history", ROOM]);
    assert_eq!(column(&history, "reply_to"), parents);
    assert_eq!(column(&history, "thread_only"), json!([null, true, true, null]));
    assert_eq!(column(&history, "urgent"), json!([null, null, null, true]));
    assert_eq!(bob.ok(&["search", "green"]), history[1..2]);

    let export = cluster.folder().join("export");
    assert_eq!(bob.ok(&["export", export.to_str().unwrap()])[0]["messages"], expected.len());
    assert!(fs::read_to_string(export.join("export.jsonl")).unwrap().contains("green tea"));
}

#[test]
fn irc_read_marker_clears_the_mentions_before_it() {
    let cluster = TestCluster::up_with_irc(1);
    let [ann, bob] = members(&cluster, ["ann", "bob"]);
    assert!(ann.run_with_input(&["register"], b"correct horse").status.success());
    let mut irc = IrcClient::connect(cluster.irc_address("s1"));
    irc.log_in("ann", "correct horse", "server-time draft/read-marker");
    irc.sync();
    bob.send(ROOM, "@ann tea?");
    let first = irc.expect("PRIVMSG");
    wait_for_activity(&ann, &["unread mention: @ann tea?"]);
    bob.send(ROOM, "@ann cake?");
    irc.expect("PRIVMSG");

    irc.command(&format!("MARKREAD #lobby timestamp={}", first.tag("time").expect("a time")));

    wait_for_activity(&ann, &["unread mention: @ann cake?", "mention: @ann tea?"]);
}

#[test]
fn mentions_in_released_data_are_indexed_and_keep_their_read_state() {
    let cluster = TestCluster::from_fixture(Release::Third.sample("format-3"));
    cluster.start_all();
    for server in cluster.names() {
        let expected = ["unread mention: @ann there is tea, too", "mention: @ann there is cake"];
        wait_for_activity(&cluster.user("ann").on(&server), &expected);
    }
}

#[test]
fn replies_in_released_data_are_indexed_but_imported_history_is_not() {
    let cluster = TestCluster::from_fixture(Release::Third.sample("format-4"));
    cluster.start_all();
    wait_for_activity(&cluster.user("ann").on("s1"), &["unread thread: count me in"]);
    // This is Bob, whose imported identity is mentioned in `general`.
    let listed = cluster.user("laptop").on("s1").ok(&["activity"]);
    assert!(listed.iter().all(|item| item["room"] != "general"), "{listed:?}");
}

#[test]
fn released_server_refuses_what_it_lacks_and_takes_thread_replies_as_ordinary_ones() {
    let cluster = TestCluster::down(1);
    let released = Release::Third.programs();
    let _servers = cluster.start_all_of(&released);
    let [ann, _] = members(&cluster, ["ann", "bob"]);
    for arguments in [&["activity"][..], &["send", ROOM, "@bob tea!", "--urgent"]] {
        let error = ann.refused(arguments);
        assert!(error.contains("upgrade"), "{arguments:?}: {error}");
    }
    let root = mid(&ann.send(ROOM, "tea?"));
    ann.ok(&["send", ROOM, "green tea", "--reply-to", &root, "--thread-only"]);
    assert_eq!(texts(&ann.ok(&["history", ROOM, "--thread", &root])), ["tea?", "green tea"]);
}
