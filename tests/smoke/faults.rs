//! Servers are killed and wiped, and no message is lost.

use std::time::{Duration, Instant};

use chatty_tests::{TestCluster, texts};
use nix::sys::signal::Signal;

const ROOM: &str = "lobby";

#[test]
fn wiped_server_recovers_all_data() {
    let cluster = TestCluster::up(3);
    let mut sender = cluster.user("ann").on("s2").sender(ROOM);
    for i in 0..500 {
        sender.send_line(&format!("message {i}"));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
    let before = cluster.converged_history(ROOM);
    let disk = cluster.status_of("s2")["disk"].clone();

    cluster.wipe("s2");

    let after = cluster.converged_history(ROOM);
    assert_eq!(after, before);
    assert_eq!(after.len(), 500);
    assert_ne!(cluster.status_of("s2")["disk"], disk, "it has a new identity");
}

#[test]
fn stopped_server_stays_stopped_after_wipe_and_recovers() {
    let cluster = TestCluster::with_fixed_list(3);
    cluster.user("ann").send(ROOM, "before");
    cluster.ok(&["stop", "s3"]);
    cluster.ok(&["wipe", "s3"]);
    assert!(!cluster.script(&["pid", "s3"]).status.success(), "it is still stopped");
    cluster.user("ann").send(ROOM, "meanwhile");

    cluster.ok(&["start", "s3"]);

    assert_eq!(texts(&cluster.converged_history(ROOM)), ["before", "meanwhile"]);
}

#[test]
fn server_started_alone_accepts_messages_and_replicates_later() {
    let cluster = TestCluster::up(3);
    cluster.user("ann").send(ROOM, "to all");
    cluster.ok(&["down"]);

    cluster.ok(&["start", "s2"]);
    let receipt = cluster.user("ann").on("s2").send(ROOM, "alone");
    assert_eq!(receipt["level"], "stored", "one disk is no majority");
    assert_eq!(texts(&cluster.history("s2", ROOM)), ["to all", "alone"]);

    cluster.start_all();
    assert_eq!(texts(&cluster.converged_history(ROOM)), ["to all", "alone"]);
}

#[test]
fn minority_messages_arrive_late_in_correct_order() {
    let cluster = TestCluster::up(3);
    cluster.user("ann").on("s1").send(ROOM, "to all");
    cluster.user("bob").on("s3").send(ROOM, "and me");
    cluster.wait_converged();
    // The reader on the other side sees none of this, because it is paused while only s3 is up.
    let tail = cluster.user("eve").on("s1").tail(ROOM);
    tail.signal(Signal::SIGSTOP);
    cluster.ok(&["kill", "s1", "s2"]);
    let receipt = cluster.user("bob").on("s3").send(ROOM, "alone");
    let sent_at = Instant::now();
    assert_eq!(receipt["level"], "stored", "{receipt}");
    cluster.ok(&["kill", "s3"]);

    // The others continue without s3 for longer than the one-second threshold for late messages.
    cluster.ok(&["start", "s1", "s2"]);
    tail.signal(Signal::SIGCONT);
    let mut sender = cluster.user("ann").on("s1").sender(ROOM);
    let mut count = 0;
    while sent_at.elapsed() < Duration::from_secs(2) || count < 2 {
        count = sender.send_line(&format!("meanwhile {}", count + 1));
        sender.replicated(count);
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
    tail.shows(&format!("meanwhile {count}"));
    let shown = tail.messages();
    assert!(shown.iter().all(|line| line["late"] == false), "{shown:?}");

    cluster.ok(&["start", "s3"]);
    assert_eq!(tail.shows("alone").1["late"], true);
    let history = cluster.converged_history(ROOM);
    let mut expected = vec!["to all".to_owned(), "and me".into(), "alone".into()];
    expected.extend((1..=count).map(|nth| format!("meanwhile {nth}")));
    assert_eq!(texts(&history), expected);
    // Sorted by key, the reader's messages match.
    assert_eq!(texts(&tail.sorted()), expected[2..]);
}

#[test]
fn five_servers_keep_replicating_after_losing_two() {
    let cluster = TestCluster::up(5);
    let mut sender = cluster.user("ann").on("s1").sender(ROOM);
    let tail = cluster.user("bob").on("s5").tail(ROOM);
    sender.send_line("five");
    sender.replicated(1);

    cluster.ok(&["kill", "s1", "s3"]);
    let line = sender.send_line("three");
    sender.replicated(line);
    tail.shows("three");
    assert!(sender.finish().success(), "{}", sender.stderr());

    cluster.start_all();
    assert_eq!(texts(&cluster.converged_history(ROOM)), ["five", "three"]);
}
