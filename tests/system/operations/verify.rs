//! `chatty verify`: what it detects, and what it prints when all is well.

use std::process::{Child, Stdio};

use chatty_tests::TestCluster;

const ROOM: &str = "lobby";

#[test]
fn concurrent_verify_requests_all_complete() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let mut sender = ann.sender(ROOM);
    // Enough data that the requests overlap.
    for nth in 0..1200 {
        sender.send_line(&format!("{nth} {}", "abcdefgh".repeat(2000)));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());

    let start = |_| {
        let mut command = ann.command(&["verify"]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("chatty runs")
    };
    let all: Vec<Child> = (0..4).map(start).collect();
    for one in all {
        let done = one.wait_with_output().expect("it is our child");
        assert!(done.status.success(), "{done:?}");
    }
}

#[test]
fn unresponsive_servers_are_not_reported_as_diverged() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    ann.send(ROOM, "hello");
    cluster.wait_converged();
    cluster.ok(&["kill", "s3"]);

    let ran = ann.run(&["verify"]);
    assert!(!ran.status.success(), "{ran:?}");
    assert!(ran.errors.contains("not verified: no answer from s3"), "{ran:?}");
    assert!(!ran.errors.contains("data differs"), "{ran:?}");
    let agreement = &ran.objects[0];
    assert_eq!((&agreement["equal"], &agreement["servers"]), (&false.into(), &2.into()));
    let reason = agreement["reason"].as_str().unwrap_or_default();
    assert!(reason.starts_with("s3 does not answer"), "{reason}");
    let sound = |server: &str| {
        let disk = ran.objects.iter().find(|o| o["type"] == "disk" && o["server"] == server);
        disk.map(|disk| disk["sound"] == true)
    };
    assert_eq!((sound("s1"), sound("s2"), sound("s3")), (Some(true), Some(true), Some(false)));

    cluster.ok(&["kill", "s1", "s2"]);
    let refused = ann.refused(&["verify"]);
    assert!(refused.contains("no server of the cluster answers"), "{refused}");
    assert!(!refused.contains("data differs"), "{refused}");
}
