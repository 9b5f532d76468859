//! Servers are killed and frozen under load, and no message is lost.

use std::collections::BTreeSet;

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

    /// Asserts that every reader shows `history`.
    #[track_caller]
    fn all_show(&self, history: &[Value]) {
        for tail in &self.tails {
            tail.assert_shows_each_once(history);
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
    let s1 = cluster.history("s1", ROOM);
    let s3 = cluster.history("s3", ROOM);
    assert_each_once(&s1, &acknowledged);
    assert_eq!(s1, s3, "the survivors have the same history");
    // A reader may have seen a copy that only s2 has, so keys are compared once it is back.
    for tail in &clients.tails {
        tail.wait_for_count(s1.len());
        assert_each_once(&tail.sorted(), &acknowledged);
    }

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
fn message_accepted_by_two_servers_is_shown_once_and_keeps_the_earlier_key() {
    let cluster = TestCluster::up(3);
    let mut sender = cluster.user("ann").on("s3").sender(ROOM);
    let first = sender.send_line("first");
    sender.replicated(first);
    cluster.ok(&["kill", "s1", "s2"]);
    let twice = sender.send_line("twice");
    assert_eq!(sender.acknowledged(twice).1["level"], "stored");
    let original = cluster.history("s3", ROOM);
    cluster.ok(&["kill", "s3"]);

    cluster.ok(&["start", "s1", "s2"]);
    sender.replicated(twice);
    let tail = cluster.user("bob").on("s1").tail_with(&[ROOM, "--last", "10"]);
    let (_, resent) = tail.shows("twice");
    assert!(key(&resent) > key(&original[1]), "{resent} {original:?}");

    cluster.ok(&["start", "s3"]);
    assert_eq!(cluster.converged_history(ROOM), original);
    sender.send_line("last");
    tail.shows("last");
    assert_eq!(texts(&tail.messages()), ["first", "twice", "last"]);
    tail.assert_shows_each_once(&cluster.converged_history(ROOM));
}
