//! Servers are killed, frozen and wiped under load, and no message is lost.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use chatty_tests::{LONG, Load, Tail, TestCluster, eventually, key, text, texts};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

const ROOM: &str = "lobby";

/// One reader and one sender on each of the three servers.
struct Clients {
    tails: Vec<Tail>,
    load: Load,
}

impl Clients {
    fn gather(cluster: &TestCluster) -> Self {
        let reader = |s: &String| cluster.user(&format!("reader-{s}")).on(s).tail(ROOM);
        let tails = cluster.names().iter().map(reader).collect();
        Self { tails, load: Load::start(cluster, ROOM) }
    }

    /// Sends the given number of messages.
    fn send(&mut self, lines: usize) {
        self.load.send(lines, || true);
    }

    /// Stops all senders and returns their messages, all of which were acknowledged.
    #[track_caller]
    fn finish(&mut self) -> BTreeSet<String> {
        self.load.finish().into_keys().collect()
    }

    /// Asserts that every reader's output, once sorted, equals `history`.
    #[track_caller]
    fn all_show(&self, history: &[Value]) {
        for tail in &self.tails {
            tail.wait_for_count(history.len());
            let shown = tail.sorted();
            assert_eq!(texts(&shown), texts(history), "what a client saw, sorted by key");
        }
    }
}

#[track_caller]
fn assert_each_once(history: &[Value], acknowledged: &BTreeSet<String>) {
    let once: BTreeSet<_> = history.iter().map(|message| text(message).to_owned()).collect();
    assert_eq!(once.len(), history.len(), "nothing is there twice");
    let lost: Vec<_> = acknowledged.difference(&once).collect();
    assert!(lost.is_empty(), "acknowledged and not there: {lost:?}");
    assert!(history.windows(2).all(|two| key(&two[0]) < key(&two[1])), "oldest first");
}

#[test]
fn server_kill_at_200_messages_per_second_causes_no_loss_or_duplicates() {
    let cluster = TestCluster::up(3);
    let mut clients = Clients::gather(&cluster);

    clients.send(600);
    cluster.signal("s2", Signal::SIGKILL);
    clients.send(1000);
    let acknowledged = clients.finish();

    assert!(cluster.status_of("s2")["state"] == "down", "s2 was killed and nothing restarted it");
    let (s1, s3) = (cluster.history("s1", ROOM), cluster.history("s3", ROOM));
    assert_each_once(&s1, &acknowledged);
    assert_eq!(s1, s3, "the survivors have the same history");
    clients.all_show(&s1);

    cluster.ok(&["start", "s2"]);
    let history = cluster.converged_history(ROOM);
    assert_each_once(&history, &acknowledged);
    clients.all_show(&history);
}

/// Returns all server PIDs so that they can be killed with no delay. A message acknowledged a
/// millisecond earlier must already be on disk.
fn processes(cluster: &TestCluster) -> Vec<Pid> {
    cluster.names().iter().map(|server| cluster.pid(server)).collect()
}

#[track_caller]
fn kill_at_once(processes: &[Pid]) {
    for process in processes {
        kill(*process, Signal::SIGKILL).expect("it runs");
    }
}

#[test]
fn replicated_messages_survive_killing_all_servers() {
    let cluster = TestCluster::up(3);
    let servers = processes(&cluster);
    let mut clients = Clients::gather(&cluster);
    clients.send(500);
    eventually("some are replicated", LONG, || {
        let count: usize =
            clients.load.flows.iter().map(|sender| sender.replicated_texts().len()).sum();
        (count >= 200).then_some(()).ok_or_else(|| count.to_string())
    });

    kill_at_once(&servers);
    assert!(cluster.status().iter().all(|server| server["state"] == "down"));
    cluster.start_all();

    // The senders are still running. They reconnect and resend pending messages, but not replicated
    // ones.
    let acknowledged = clients.finish();
    let history = cluster.converged_history(ROOM);
    assert_each_once(&history, &acknowledged);
    clients.all_show(&history);
}

#[test]
fn replicated_messages_survive_killing_all_servers_and_clients() {
    let cluster = TestCluster::up(3);
    let servers = processes(&cluster);
    let mut sender = cluster.user("ann").on("s1").sender(ROOM);
    for i in 0..300 {
        sender.send_line(&format!("message {i}"));
    }
    sender.replicated(100);
    let replicated: BTreeSet<String> = sender.replicated_texts().into_iter().collect();
    kill_at_once(&servers);
    drop(sender); // its outbox is gone, too

    cluster.start_all();

    let history = cluster.converged_history(ROOM);
    assert_each_once(&history, &replicated);
}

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
fn paused_server_rejoins_after_peers_time_out() {
    let cluster = TestCluster::up(3);
    let mut clients = Clients::gather(&cluster);
    clients.send(200);
    cluster.signal("s2", Signal::SIGSTOP);
    let closes = |server: &str| cluster.log_of(server).contains("silent for too long");
    clients.load.send(200, || closes("s1") && closes("s3"));
    cluster.signal("s2", Signal::SIGCONT);
    clients.send(200);
    let acknowledged = clients.finish();

    let history = cluster.converged_history(ROOM);
    assert_each_once(&history, &acknowledged);
    clients.all_show(&history);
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
