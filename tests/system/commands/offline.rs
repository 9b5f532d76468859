//! Commands while no server is reachable.

use std::process::{Command, Stdio};

use chatty_tests::{SHORT, TestCluster, eventually, text, wrap_command};
use nix::sys::signal::Signal;

const ROOM: &str = "lobby";

#[test]
fn offline_messages_of_new_nick_are_not_sent_by_another_nick() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let (ann, bob) = (cluster.person("ann"), cluster.person("bob"));
    let mut flow = ann.flow_with(ROOM, &state);
    let line = flow.send_line("ann's words");
    flow.wait_until_journaled(line);
    flow.kill();

    let before = std::fs::read(&file).expect("the outbox");
    let why = bob.refused(&[&["send", ROOM, "bob's words"][..], &state].concat());
    assert!(why.contains("1 message of another account") && why.contains("--nick"), "{why}");
    assert_eq!(std::fs::read(&file).expect("the outbox"), before, "nothing is changed");

    cluster.start_all();
    ann.ok(&[&["send", ROOM, "--stdin"][..], &state].concat());
    let history = cluster.converged_history(ROOM);
    let said: Vec<_> = history.iter().map(|m| (m["nick"].as_str(), text(m))).collect();
    assert_eq!(said, [(Some("ann"), "ann's words")]);
    bob.ok(&[&["send", ROOM, "bob's words"][..], &state].concat());
}

#[test]
fn command_promptly_reports_unreachable_servers_once() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let ann = cluster.person("ann");
    let flow = ann.flow(ROOM);
    // The command keeps waiting for 45 s.
    eventually("it is said what is tried", SHORT, || {
        let said = flow.stderr();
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
fn tail_can_be_interrupted_while_offline() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let mut tail = cluster.person("ann").tail_with(&[ROOM]);
    eventually("it waits for a server", SHORT, || {
        let said = tail.stderr();
        said.contains("no server of the cluster answers yet").then_some(()).ok_or(said)
    });
    tail.signal(Signal::SIGINT);
    assert!(tail.wait_end().success(), "it ended because no server came: {}", tail.stderr());
}

#[test]
fn no_account_is_created_if_it_cannot_be_saved() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let join = ann.command(&["join", "lobby"]);
    // All file writes fail, as on a full disk.
    let mut full = Command::new("bash");
    full.args(["-c", "trap '' XFSZ; ulimit -f 0; exec \"$@\"", "full"]);
    let refused = wrap_command(full, &join).stdin(Stdio::null()).output().expect("bash runs");
    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("account file"), "{refused:?}");
    ann.ok(&["join", "lobby"]);
    let who = ann.ok(&["who", "lobby"]);
    assert!(who.iter().any(|person| person["nick"] == "ann"), "the name was lost: {who:?}");
}

#[test]
fn undeliverable_lines_exit_with_error() {
    let cluster = TestCluster::up(1);
    let mut flow = cluster.person("ann").flow("lobby");
    let line = flow.send_line("one");
    flow.acknowledged(line);
    cluster.ok(&["kill", "s1"]);
    flow.send_line("two");

    let status = flow.finish();
    assert!(!status.success());
    assert_eq!(flow.acknowledgements().into_keys().collect::<Vec<_>>(), ["one"]);
    assert!(!flow.stderr().is_empty(), "it says so");
}
