//! How a server qualifies its responses when it cannot know everything.

use chatty_tests::{CommandResult, TestCluster, text};
use nix::sys::signal::Signal;

const ROOM: &str = "lobby";

/// Sets up three servers. `s3` is down while messages are sent to `s1` and read there by `people`,
/// then comes back alone.
fn behind_and_alone(people: &[&str]) -> TestCluster {
    let cluster = TestCluster::up(3);
    let said_by = cluster.user("zoe").on("s1");
    said_by.send(ROOM, "before");
    cluster.wait_converged();
    cluster.ok(&["stop", "s3"]);
    said_by.send(ROOM, "meanwhile");
    for nick in people {
        let seen = cluster.user(nick).on("s1").run(&["history", ROOM]);
        assert_eq!(texts(&seen), ["before", "meanwhile"]);
    }
    for server in ["s1", "s2"] {
        cluster.signal(server, Signal::SIGKILL);
    }
    cluster.ok(&["start", "s3"]);
    cluster
}

#[track_caller]
fn texts(ran: &CommandResult) -> Vec<&str> {
    assert!(ran.status.success(), "{ran:?}");
    ran.objects.iter().map(text).collect()
}

#[test]
fn lagging_server_responds_with_staleness_warning() {
    let cluster = behind_and_alone(&["ann", "bob", "cid"]);
    let ann = cluster.user("ann").on("s3");

    let history = ann.run(&["history", ROOM]);
    assert_eq!(texts(&history), ["before"]);
    assert!(history.errors.contains("s3 is missing"), "it is stale: {history:?}");
    assert!(history.errors.contains("unreachable: s1, s2"), "{history:?}");
    for (nick, command) in [("bob", &["rooms"][..]), ("cid", &["who", ROOM])] {
        let ran = cluster.user(nick).on("s3").run(command);
        assert!(ran.status.success(), "{ran:?}");
        assert!(ran.errors.contains("s3 is missing"), "it is stale: {ran:?}");
    }

    cluster.start_all();
    cluster.wait_converged();
    let history = ann.run(&["history", ROOM]);
    assert_eq!(texts(&history), ["before", "meanwhile"]);
    assert!(history.errors.is_empty(), "{history:?}");
}

#[test]
fn next_command_sees_previous_write_or_warns_on_any_server() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    for (here, there) in [("s1", "s2"), ("s2", "s3"), ("s3", "s1")] {
        ann.on(here).ok(&["send", ROOM, here, "--level", "stored"]);
        let shown = ann.on(there).run(&["history", ROOM, "--last", "1"]);
        assert_eq!(texts(&shown), [here], "{shown:?}");
    }

    // The only running server can't have the message. It detects the gap from the token alone.
    cluster.wait_converged();
    cluster.ok(&["stop", "s3"]);
    ann.on("s1").send(ROOM, "meanwhile");
    for server in ["s1", "s2"] {
        cluster.signal(server, Signal::SIGKILL);
    }
    cluster.ok(&["start", "s3"]);
    let history = ann.on("s3").run(&["history", ROOM, "--last", "1"]);
    assert_eq!(texts(&history), ["s3"]);
    assert!(history.errors.contains("s3 is missing"), "it is stale: {history:?}");
}
