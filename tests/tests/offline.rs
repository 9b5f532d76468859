//! Commands while no server is in reach.

use std::process::{Command, Stdio};

use chatty_tests::{SHORT, TestCluster, eventually, inside, text};
use nix::sys::signal::Signal;

const ROOM: &str = "lobby";

#[test]
fn what_a_new_name_says_without_a_server_is_not_said_by_another_name() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let (ann, bob) = (cluster.person("ann"), cluster.person("bob"));
    let mut flow = ann.flow_with(ROOM, &state);
    let line = flow.line("ann's words");
    flow.kept(line);
    flow.kill();

    let before = std::fs::read(&file).expect("the outbox");
    let why = bob.refused(&[&["send", ROOM, "bob's words"][..], &state].concat());
    assert!(why.contains("1 message of another account") && why.contains("--nick"), "{why}");
    assert_eq!(std::fs::read(&file).expect("the outbox"), before, "nothing is changed");

    cluster.start_all();
    ann.ok(&[&["send", ROOM, "--stdin"][..], &state].concat());
    let history = cluster.one_history(ROOM);
    let said: Vec<_> = history.iter().map(|m| (m["nick"].as_str(), text(m))).collect();
    assert_eq!(said, [(Some("ann"), "ann's words")]);
    bob.ok(&[&["send", ROOM, "bob's words"][..], &state].concat());
}

#[test]
fn a_command_says_once_and_soon_why_no_server_answers() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let ann = cluster.person("ann");
    let flow = ann.flow(ROOM);
    // It goes on waiting for 45 s.
    eventually("it is said what is tried", SHORT, || {
        let said = flow.said();
        let why = said
            .contains("no server of the cluster answers yet: nothing is listening on 127.0.0.1");
        why.then_some(()).ok_or(said)
    });
    drop(flow);

    let why = ann.refused(&["rooms"]);
    assert_eq!(why.matches("answers yet").count(), 1, "{why}");
    assert!(
        why.contains("answers: nothing is listening on 127.0.0.1"),
        "the end says it again: {why}"
    );
}

#[test]
fn a_tail_can_be_ended_while_no_server_answers() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let mut tail = cluster.person("ann").tail_with(&[ROOM]);
    eventually("it waits for a server", SHORT, || {
        let said = tail.said();
        said.contains("no server of the cluster answers yet").then_some(()).ok_or(said)
    });
    tail.signal(Signal::SIGINT);
    assert!(tail.wait_end().success(), "it ended because no server came: {}", tail.said());
}

#[test]
fn where_an_account_cannot_be_kept_none_is_made_and_its_name_stays_free() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let join = ann.command(&["join", "lobby"]);
    // No byte can be written to any file, as on a full disk.
    let mut full = Command::new("bash");
    full.args(["-c", "trap '' XFSZ; ulimit -f 0; exec \"$@\"", "full"]);
    let refused = inside(full, &join).stdin(Stdio::null()).output().expect("bash runs");
    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("account file"), "{refused:?}");
    ann.ok(&["join", "lobby"]);
    let who = ann.ok(&["who", "lobby"]);
    assert!(who.iter().any(|person| person["nick"] == "ann"), "the name was lost: {who:?}");
}
