//! Pinned messages, including during a cluster upgrade.

use std::fs;
use std::path::Path;
use std::process::Command;

use chatty_tests::{Release, TestCluster, text};

const ROOM: &str = "lobby";

#[test]
fn pins_are_shown_on_join_on_every_server() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    for line in ["tea is at five", "hello", "bring cups"] {
        ann.send(ROOM, line);
    }
    let sent = cluster.converged_history(ROOM);
    let mid = |line: usize| sent[line]["mid"].as_str().expect("a mid");
    for line in [2, 0] {
        assert_eq!(ann.ok(&["pin", ROOM, mid(line)])[0]["type"], "pinned");
    }
    let reason = bob.refused(&["pin", ROOM, mid(1)]);
    assert!(reason.contains("only moderators of lobby can do that"), "{reason}");

    cluster.wait_converged();
    cluster.ok(&["kill", "s1"]);
    let joined = bob.ok(&["join", ROOM, "--last", "1"]);
    let pinned = joined.iter().filter(|object| object["type"] == "pinned").map(text);
    assert_eq!(pinned.collect::<Vec<_>>(), ["tea is at five", "bring cups"], "{joined:?}");

    ann.ok(&["unpin", ROOM, mid(0)]);
    cluster.ok(&["start", "s1"]);
    cluster.wait_converged();
    for server in cluster.names() {
        let pins = bob.clone().on(&server).ok(&["pins", ROOM]);
        assert_eq!(pins.iter().map(text).collect::<Vec<_>>(), ["bring cups"], "{server}");
    }
    let reason = ann.refused(&["pin", ROOM, "00000000-0000-7000-8000-000000000000"]);
    assert!(reason.contains("lobby has no message"), "{reason}");
}

/// Runs the released server on an empty disk in place of the stopped `s3`, and asserts that all
/// peers reject it.
#[track_caller]
fn an_older_one_is_refused(cluster: &TestCluster, released: &Path) {
    fs::remove_dir_all(cluster.server("s3").data()).expect("a disk to lose");
    let mut reissue = Command::new(released.join("chatty-server"));
    let done = reissue.args(["reissue", "--dir"]).arg(cluster.dir()).arg("s3").output();
    assert!(done.as_ref().is_ok_and(|done| done.status.success()), "{done:?}");
    let _older = cluster.server("s3").with(released).started(&[]);
    let reason = "s3 runs an older version of chatty-server than this cluster needs; upgrade it";
    cluster.wait_for_log("s1", "whom it refuses", |line| line.contains(reason));
}

#[test]
fn pins_require_full_upgrade_and_block_downgrade() {
    let cluster = TestCluster::down(3);
    let released = Release::First.programs();
    let _servers = cluster.start_all_of(&released);
    let ann = cluster.user("ann");
    ann.on("s1").send(ROOM, "tea is at five");
    let sent = cluster.history("s1", ROOM);
    let mid = sent[0]["mid"].as_str().expect("a mid");
    let replace = |server: &str| {
        cluster.ok(&["stop", server]);
        cluster.ok(&["start", server]);
        cluster.wait_linked();
    };

    let reason = ann.clone().on("s1").refused(&["pin", ROOM, mid]);
    assert!(
        reason.contains("s1 does not support that: it runs an older version; upgrade it"),
        "{reason}"
    );
    replace("s1");
    replace("s2");
    let reason = ann.clone().on("s1").refused(&["pin", ROOM, mid]);
    assert!(reason.contains("s3 runs an older version of chatty-server; upgrade it"), "{reason}");
    replace("s3");
    ann.ok(&["pin", ROOM, mid]);
    cluster.wait_converged();

    cluster.ok(&["stop", "s3"]);
    let mut old = cluster.server("s3").with(&released).started(&[]);
    old.wait_for_log("that the data is newer", |line| line.contains("format 3"))
        .expect("it says so");
    assert!(old.wait().is_ok_and(|how| !how.success()));
    an_older_one_is_refused(&cluster, &released);
    cluster.ok(&["start", "s3"]);
    cluster.wait_converged();
    assert_eq!(
        ann.on("s3").ok(&["pins", ROOM]).iter().map(text).collect::<Vec<_>>(),
        ["tea is at five"]
    );
}
