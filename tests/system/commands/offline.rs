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
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let mut sender = ann.sender_with(ROOM, &state);
    let line = sender.send_line("ann's words");
    sender.wait_until_journaled(line);
    sender.kill();

    let before = std::fs::read(&file).expect("the outbox");
    let reason = bob.refused(&[&["send", ROOM, "bob's words"][..], &state].concat());
    assert!(
        reason.contains("1 message of another account") && reason.contains("--nick"),
        "{reason}"
    );
    assert_eq!(std::fs::read(&file).expect("the outbox"), before, "nothing is changed");

    cluster.start_all();
    ann.ok(&[&["send", ROOM, "--stdin"][..], &state].concat());
    let history = cluster.converged_history(ROOM);
    let sent: Vec<_> = history.iter().map(|m| (m["nick"].as_str(), text(m))).collect();
    assert_eq!(sent, [(Some("ann"), "ann's words")]);
    bob.ok(&[&["send", ROOM, "bob's words"][..], &state].concat());
}

#[test]
fn command_promptly_reports_unreachable_servers_once() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let ann = cluster.user("ann");
    let sender = ann.sender(ROOM);
    // The command keeps waiting for 45 s.
    eventually("it is said what is tried", SHORT, || {
        let stderr = sender.stderr();
        let reason = stderr
            .contains("no server of the cluster answers yet: nothing is listening on 127.0.0.1");
        reason.then_some(()).ok_or(stderr)
    });
    drop(sender);

    let reason = ann.refused(&["rooms"]);
    assert_eq!(reason.matches("answers yet").count(), 1, "{reason}");
    assert!(
        reason.contains("answers: nothing is listening on 127.0.0.1"),
        "the end says it again: {reason}"
    );
}

#[test]
fn tail_can_be_interrupted_while_offline() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let mut tail = cluster.user("ann").tail_with(&[ROOM]);
    eventually("it waits for a server", SHORT, || {
        let stderr = tail.stderr();
        stderr.contains("no server of the cluster answers yet").then_some(()).ok_or(stderr)
    });
    tail.signal(Signal::SIGINT);
    assert!(tail.wait_end().success(), "it ended because no server came: {}", tail.stderr());
}

#[test]
fn no_account_is_created_if_it_cannot_be_saved() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let join = ann.command(&["join", "lobby"]);
    // All file writes fail, as on a full disk.
    let mut full = Command::new("bash");
    full.args(["-c", "trap '' XFSZ; ulimit -f 0; exec \"$@\"", "full"]);
    let refused = wrap_command(full, &join).stdin(Stdio::null()).output().expect("bash runs");
    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("account file"), "{refused:?}");
    ann.ok(&["join", "lobby"]);
    let who = ann.ok(&["who", "lobby"]);
    assert!(who.iter().any(|user| user["nick"] == "ann"), "the name was lost: {who:?}");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn undeliverable_lines_exit_with_error() {
        let cluster = TestCluster::up(1);
        let mut sender = cluster.user("ann").sender("lobby");
        let line = sender.send_line("one");
        sender.acknowledged(line);
        cluster.ok(&["kill", "s1"]);
        sender.send_line("two");

        let status = sender.finish();
        assert!(!status.success());
        assert_eq!(sender.acknowledgements().into_keys().collect::<Vec<_>>(), ["one"]);
        assert!(!sender.stderr().is_empty(), "it says so");
    }
}
