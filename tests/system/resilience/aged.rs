//! Everything works in a cluster whose servers have been restarted thousands of times. The web app
//! has its own test, in `frontends/browser/aged.rs`.

use std::fs;

use chatty_client::{Chat, Cluster, Event, Events, IdentityAt, Options, Start};
use chatty_tests::{
    IrcLine, LONG, OldLogs, Terminal, TestCluster, TestUser, eventually, system, text, texts,
};
use nix::sys::signal::Signal;
use tokio::runtime::Runtime;

use crate::frontends::api::support::Api;
use crate::frontends::irc_replay;

const LOGS: usize = 10_000;
const ROOM: &str = "lobby";

/// The steps share one cluster, because preparing it takes longer than most of them.
#[test]
fn every_interface_works_with_ten_thousand_logs() {
    let cluster = TestCluster::up_with_irc(3);
    cluster.age(LOGS);
    assert!(cluster.metric("s1", "chatty_logs").unwrap() >= LOGS as u64);

    clients_lose_nothing_when_their_server_is_killed(&cluster);
    irc_replays_only_what_was_missed(&cluster);
    event_stream_resumes_at_another_server(&cluster);
    search_finds_an_old_message(&cluster);
    only_new_messages_are_unread(&cluster);
    cluster_is_verified_and_healthy(&cluster);
    new_server_joins_and_catches_up(&cluster);
    backup_is_restored(&cluster);
}

fn clients_lose_nothing_when_their_server_is_killed(cluster: &TestCluster) {
    let runtime = Runtime::new().unwrap();
    let (library, mut events) = runtime.block_on(connect_library(cluster));
    let terminal = Terminal::start(&cluster.user("tom").on("s1"));
    terminal.wait_for_text("Message lobby");
    let tail = cluster.user("eve").on("s1").tail(ROOM);
    let mut sender = cluster.user("sam").on("s1").sender(ROOM);
    sender.send_line("before the kill");
    terminal.wait_for_text("before the kill");

    sender.send_line("during the kill");
    cluster.signal("s1", Signal::SIGKILL);
    sender.send_line("after the kill");
    assert!(sender.finish().success(), "{}", sender.stderr());
    runtime.block_on(library.send(ROOM, "from the library")).unwrap();
    terminal.send("from the terminal");
    tail.shows("from the terminal");
    cluster.start_all();

    // These are sorted, because messages that different servers accept may be in either order.
    let expected = [
        "after the kill",
        "before the kill",
        "during the kill",
        "from the library",
        "from the terminal",
    ];
    let history = cluster.converged_history(ROOM);
    let mut stored = texts(&history);
    stored.sort_unstable();
    assert_eq!(stored, expected);

    tail.assert_shows_each_once(&history);
    terminal.wait_until("each message is shown once", |screen| {
        expected.iter().all(|message| screen.matches(message).count() == 1)
    });
    cluster.user("sam").send(ROOM, "the end");
    assert_eq!(runtime.block_on(sorted_texts_before(&mut events, "the end")), expected);
}

/// Connects a program to `s1`, and joins the room.
async fn connect_library(cluster: &TestCluster) -> (Chat, Events) {
    let options = Options {
        nick: Some("robot".into()),
        identity: IdentityAt::Nowhere,
        start: Start::At("s1".into()),
        patience: LONG,
        ..Options::default()
    };
    let description = Cluster::load(&cluster.dir()).unwrap();
    let (chat, events) = Chat::connect(&description, options).await.unwrap();
    chat.join(ROOM, 0).await.unwrap();
    (chat, events)
}

/// The texts of the messages that a program receives before the one with the text `last`.
async fn sorted_texts_before(events: &mut Events, last: &str) -> Vec<String> {
    let mut received = Vec::new();
    loop {
        let event = tokio::time::timeout(LONG, events.next()).await.expect("another event");
        match event.expect("the session goes on") {
            Event::Message(message) if message.text == last => break,
            Event::Message(message) => received.push(message.text),
            _ => {}
        }
    }
    received.sort();
    received
}

fn irc_replays_only_what_was_missed(cluster: &TestCluster) {
    let (_ann, mut bob) = irc_replay::ann_and_bob(cluster, "s3");
    cluster.wait_converged();
    let (mut laptop, _) = irc_replay::connect(cluster, "s1", "laptop", "");
    bob.command("PRIVMSG #tea :seen");
    laptop.read_until("the message", |line| line.text() == "seen");
    irc_replay::quit(laptop);

    bob.command("PRIVMSG #tea :missed");
    cluster.wait_converged();
    let (laptop, replayed) = irc_replay::connect(cluster, "s2", "laptop", "");
    assert_eq!(replayed.iter().map(IrcLine::text).collect::<Vec<_>>(), ["missed"]);
    irc_replay::quit(laptop);

    cluster.wait_converged();
    let (_laptop, repeated) = irc_replay::connect(cluster, "s3", "laptop", "");
    assert_eq!(repeated, []);
}

fn event_stream_resumes_at_another_server(cluster: &TestCluster) {
    let amy = cluster.user("amy");
    amy.ok(&["join", "bridge"]);
    let api = Api::of(cluster, &amy);
    let mut stream = api.events(None);
    api.send("bridge", "seen");
    assert_eq!(text(&stream.expect("message")), "seen");

    api.on("s2").send("bridge", "missed");
    cluster.wait_converged();
    let mut resumed = api.on("s3").events_with("?duration=0", Some(&stream.last_id));
    assert_eq!(text(&resumed.expect("message")), "missed");
    assert_eq!(resumed.next(), None);
}

fn search_finds_an_old_message(cluster: &TestCluster) {
    let sue = cluster.user("sue").on("s2");
    sue.ok(&["join", OldLogs::ROOM]);
    cluster.wait_indexed();
    assert_eq!(texts(&sue.ok(&["search", "4242"])), [OldLogs::text(4242)]);
}

fn only_new_messages_are_unread(cluster: &TestCluster) {
    let kim = cluster.user("kim");
    let sam = cluster.user("sam");
    kim.ok(&["join", ROOM]);
    kim.ok(&["join", OldLogs::ROOM]);
    cluster.wait_converged();

    let session = Terminal::start(&kim.on("s1"));
    session.wait_for_unread(OldLogs::ROOM, "");
    session.press("M-1");
    session.wait_for_text("Message lobby");
    sam.send(OldLogs::ROOM, "kim, are you there?");
    session.wait_for_unread(OldLogs::ROOM, "@1");

    session.press("M-2");
    session.wait_for_text("are you there?");
    session.wait_for_unread(OldLogs::ROOM, "");
    session.press("M-1");
    session.wait_for_text("Message lobby");
    session.send("/quit");
    session.assert_clean_exit();

    // Another server knows that the first mention has been read.
    sam.send(OldLogs::ROOM, "kim, one more thing");
    Terminal::start(&kim.on("s2")).wait_for_unread(OldLogs::ROOM, "@1");
}

fn cluster_is_verified_and_healthy(cluster: &TestCluster) {
    let operator = cluster.user("operator");
    cluster.wait_converged();
    operator.ok(&["verify"]);

    // The killed server may still be listed as a problem.
    let report = eventually("the cluster is healthy", LONG, || {
        let ran = operator.run(&["health"]);
        if ran.status.success() { Ok(ran.objects[0].clone()) } else { Err(format!("{ran:?}")) }
    });
    assert!(!report["warnings"].to_string().contains("many_logs"), "{report}");
}

fn new_server_joins_and_catches_up(cluster: &TestCluster) {
    let address = format!("127.0.0.1:{}", cluster.base_port() + 3);
    let link = system::output(&mut cluster.server("s1").command(&["invite"])).unwrap();
    let join = ["join", link.trim(), "--address", address.as_str(), "--name", "s4"];
    system::succeed(&mut cluster.server("s4").command(&join)).unwrap();

    assert_has_old_messages(&cluster.user("joe").on(&address));
}

fn backup_is_restored(cluster: &TestCluster) {
    let s1 = cluster.server("s1");
    let file = cluster.folder().join("backup").display().to_string();
    system::succeed(&mut s1.command(&["backup", "--with-keys", "--out", &file])).unwrap();

    cluster.server("s4").stop_background();
    cluster.ok(&["kill", "s1", "s2", "s3"]);
    fs::remove_dir_all(s1.home()).unwrap();
    system::succeed(&mut s1.command(&["recover", "--from", &file])).unwrap();

    let zoe = cluster.user("zoe").on("s1");
    assert_eq!(zoe.send(ROOM, "restored")["level"], "replicated");
    assert_has_old_messages(&zoe);
}

/// Asserts that a user's server has the message of every old log, in order.
#[track_caller]
fn assert_has_old_messages(user: &TestUser) {
    let mut history = user.ok(&["history", OldLogs::ROOM, "--last", "1000000"]);
    history.retain(|message| message["nick"] == OldLogs::NICK);
    assert_eq!(history.len(), LOGS);
    for (number, message) in history.iter().enumerate() {
        assert_eq!(text(message), OldLogs::text(number));
    }
}
