//! Activity and urgent messages on real servers, from the command line and the library.

mod older_clients;
mod reminders;

use std::fs;

use chatty_client::{
    ActivityFilter, Chat, Cluster, Extras, IdentityAt, Level, MarkAllRead, Options, Target,
};
use chatty_tests::{LONG, TestCluster, TestUser, eventually, system, text};
use serde_json::{Value, json};

const ROOM: &str = "lobby";

fn mid(message: &Value) -> String {
    message["mid"].as_str().expect("a mid").to_owned()
}

/// Users who have joined [`ROOM`] on `s1`.
#[track_caller]
fn members<const N: usize>(cluster: &TestCluster, nicks: [&str; N]) -> [TestUser; N] {
    nicks.map(|nick| {
        let user = cluster.user(nick).on("s1");
        user.ok(&["join", ROOM]);
        user
    })
}

/// Waits until a user's Activity has these items, such as `unread mention: @ann tea?`, and returns them.
#[track_caller]
fn wait_for_activity(user: &TestUser, expected: &[&str]) -> Vec<Value> {
    let describe = |item: &Value| {
        let unread = if item["unread"] == true { "unread " } else { "" };
        format!("{unread}{}: {}", item["kind"].as_str().expect("a kind"), text(item))
    };
    eventually(&format!("the Activity of {user:?} is {expected:?}"), LONG, || {
        let items = user.ok(&["activity"]);
        let found: Vec<_> = items.iter().map(describe).collect();
        if found == expected { Ok(items) } else { Err(format!("{found:?}")) }
    })
}

#[test]
fn activity_is_the_same_everywhere_and_outlives_later_messages_a_crash_and_a_restore() {
    let cluster = TestCluster::up(3);
    let [ann, bob] = members(&cluster, ["ann", "bob"]);
    let root = mid(&ann.send(ROOM, "tea at five?"));
    bob.send(ROOM, "@ann is there cake?");
    bob.send(ROOM, "@channel the kettle is on");
    bob.send(ROOM, "@here it boils");
    for reply in ["yes", "with milk"] {
        bob.ok(&["send", ROOM, reply, "--reply-to", &root, "--thread-only"]);
    }
    bob.send(ROOM, "@ann bring cups");
    let later: String = (0..150).map(|nth| format!("message {nth}\n")).collect();
    assert!(bob.run_with_input(&["send", ROOM, "--stdin"], later.as_bytes()).status.success());

    let mut expected = [
        "unread mention: @ann bring cups",
        "unread thread: with milk",
        "unread channel: @channel the kettle is on",
        "unread mention: @ann is there cake?",
    ];
    let items = wait_for_activity(&ann, &expected);
    assert_eq!([&items[1]["thread"], &items[1]["new_replies"]], [&json!(root), &json!(2)]);
    for server in ["s2", "s3"] {
        assert_eq!(wait_for_activity(&ann.on(server), &expected), items);
    }
    let printed = String::from_utf8(ann.run_with_input(&["activity"], b"").stdout).unwrap();
    let thread = printed.lines().nth(1).expect("a second line");
    assert!(thread.starts_with("* thread "), "{printed}");
    assert!(thread.ends_with(" lobby bob: with milk (2 new replies)"), "{printed}");

    let marked = ann.run(&["activity", "--limit", "2", "--mark-read"]);
    assert_eq!(marked.objects, items[..2], "{marked:?}");
    let (_, before) = marked.errors.trim().split_once("--before ").expect("a way to continue");
    let before = before.split_whitespace().next().expect("a key");
    assert_eq!(ann.ok(&["activity", "--before", before]), items[2..]);
    expected[..2].copy_from_slice(&["mention: @ann bring cups", "thread: with milk"]);
    for server in ["s2", "s3"] {
        wait_for_activity(&ann.on(server), &expected);
    }
    cluster.ok(&["kill", "s1"]);
    assert_eq!(ann.on("s2").ok(&["activity", "--unread"]), items[2..]);
    cluster.ok(&["start", "s1"]);
    wait_for_activity(&ann, &expected);

    let s1 = cluster.server("s1");
    let backup = cluster.folder().join("backup");
    let backup = backup.to_str().expect("a readable path");
    system::output(&mut s1.command(&["backup", "--with-keys", "--out", backup])).unwrap();
    cluster.ok(&["down"]);
    fs::remove_dir_all(s1.home()).unwrap();
    system::output(&mut s1.command(&["recover", "--from", backup])).unwrap();
    wait_for_activity(&ann, &expected);
}

#[test]
fn activity_follows_edits_deletions_and_lost_access() {
    let cluster = TestCluster::up(1);
    let [ann, bob] = members(&cluster, ["ann", "bob"]);
    let [typo, secret] = ["@bob tee", "@bob hunter2"].map(|text| mid(&ann.send(ROOM, text)));
    ann.ok(&["group", "bob", "--name", "den"]);
    ann.send("den", "@bob the plan");
    let plan = "unread mention: @bob the plan";
    wait_for_activity(&bob, &[plan, "unread mention: @bob hunter2", "unread mention: @bob tee"]);

    ann.ok(&["edit", ROOM, &typo, "@bob tea"]);
    ann.ok(&["delete-message", ROOM, &secret]);
    ann.ok(&["kick", "den", "bob"]);
    wait_for_activity(&bob, &["unread mention: @bob tea"]);
    // Anyone can read a public room, and bob has not seen the mention.
    ann.ok(&["ban", ROOM, "bob"]);
    wait_for_activity(&bob, &["unread mention: @bob tea"]);
    ann.ok(&["room", ROOM, "--private"]);
    wait_for_activity(&bob, &[]);
}

#[test]
fn urgent_message_names_who_must_acknowledge_it() {
    let cluster = TestCluster::up(1);
    let [ann, bob, _] = members(&cluster, ["ann", "bob", "cid"]);
    let recipients = |conversation| {
        let message = ann.ok(&["history", conversation]).pop().expect("a message");
        assert_eq!(message["urgent"], true, "{message}");
        let recipients = message["urgent_for"].as_array().expect("a list").iter();
        let mut all: Vec<_> =
            recipients.map(|it| json!([it["nick"], it["acknowledged"]])).collect();
        all.sort_by_key(Value::to_string);
        Value::from(all)
    };
    for text in ["the disk is full", "bob, the disk is full", "@nobody the disk is full"] {
        let error = ann.refused(&["send", ROOM, text, "--urgent"]);
        assert!(error.contains("urgent") && error.contains('@'), "{error}");
    }
    assert!(ann.refused(&["send", ROOM, "tea", "--thread-only"]).contains("--reply-to"));
    assert_eq!(ann.history(ROOM), [] as [&str; 0]);

    let sent = mid(&ann.ok(&["send", ROOM, "@bob @cid the disk is full", "--urgent"])[0]);
    wait_for_activity(&bob, &["unread urgent: @bob @cid the disk is full"]);
    assert_eq!(recipients(ROOM), json!([["bob", false], ["cid", false]]));
    bob.ok(&["react", ROOM, &sent, "✅"]);
    assert_eq!(recipients(ROOM), json!([["bob", true], ["cid", false]]));

    ann.ok(&["dm", "cid", "wake up", "--urgent"]);
    assert_eq!(recipients("@cid"), json!([["cid", false]]));
}

#[tokio::test]
async fn library_pages_through_activity_saves_and_marks_all_as_read() {
    let cluster = TestCluster::up(1);
    let servers = Cluster::open(cluster.dir().to_str().unwrap()).unwrap();
    let join = async |nick: &str| {
        let nick = Some(nick.into());
        let identity = IdentityAt::Nowhere;
        let options = Options { nick, identity, ..Options::default() };
        let (chat, _) = Chat::connect(&servers, options).await.unwrap();
        chat.join(ROOM, 0).await.unwrap();
        chat
    };
    let ann = join("ann").await;
    let bob = join("bob").await;
    let room = Target::Room(ROOM.into());
    let list = async |filter| ann.list_activity(filter, None, 1000).await.unwrap().entries;
    for nth in 0..120 {
        bob.submit(room.clone(), &format!("@ann {nth}"), Level::Stored).await.unwrap();
    }
    let mut extras = Extras::default();
    extras.is_urgent = true;
    bob.say_with(room, "@ann 120", Level::Replicated, extras).await.unwrap();

    let unread = list(ActivityFilter::Unread).await;
    let texts: Vec<_> = unread.iter().map(|entry| entry.message.text.clone()).collect();
    assert_eq!(texts, (0..=120).rev().map(|nth| format!("@ann {nth}")).collect::<Vec<_>>());
    assert!(unread[0].message.attention.is_urgent());
    ann.mark_activity_read(&unread[..110]).await.unwrap();
    assert_eq!(list(ActivityFilter::Unread).await, unread[110..]);
    ann.mark_all_read(MarkAllRead::Activity).await.unwrap();
    assert_eq!(list(ActivityFilter::Unread).await, []);
    assert_eq!(list(ActivityFilter::All).await.len(), unread.len());

    for (is_saved, expected) in [(true, &[&unread[7].message][..]), (false, &[])] {
        ann.set_saved(unread[7].message.id(), is_saved).await.unwrap();
        let saved = list(ActivityFilter::Saved).await;
        assert_eq!(saved.iter().map(|entry| &entry.message).collect::<Vec<_>>(), expected);
    }
}
