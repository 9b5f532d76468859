//! After a power cut, everything acknowledged exists exactly once.

use std::fs;
use std::path::PathBuf;

use chatty_tests::{LONG, TestCluster, eventually, text};
use chatty_tools::powercut::{Outcome, Plan, Scenario, explore};

fn explored(scenario: Scenario, states: u64, forget: Option<&str>) -> Outcome {
    let name = format!("chatty-powercut-{}-{}", std::process::id(), forget.unwrap_or("all"));
    let folder = std::env::temp_dir().join(name);
    let plan = Plan { scenario, states, seed: 3, forget: forget.map(str::to_owned) };
    let outcome =
        explore(&plan, &folder).unwrap_or_else(|reason| panic!("{}: {reason}", scenario.name()));
    let _ = fs::remove_dir_all(folder);
    outcome
}

/// Checks a few of the disk states that a power failure can leave. `scripts/dev powercut` checks many
/// more.
fn keeps_everything(scenario: Scenario, states: u64) {
    let outcome = explored(scenario, states, None);
    assert_eq!((outcome.states, outcome.failures), (states, Vec::new()), "{}", scenario.name());
    assert!(outcome.torn > states / 8, "hardly anything was under way: {}", outcome.torn);
}

#[test]
fn acknowledged_messages_survive_power_loss() {
    keeps_everything(Scenario::Talk, 40);
}

#[test]
fn first_start_survives_power_loss() {
    keeps_everything(Scenario::FirstStart, 40);
}

#[test]
fn replicated_files_survive_power_loss() {
    keeps_everything(Scenario::Files, 20);
}

#[test]
fn repair_survives_power_loss() {
    keeps_everything(Scenario::Repair, 15);
}

#[test]
fn purge_survives_power_loss() {
    keeps_everything(Scenario::Purge, 15);
}

#[test]
fn certificates_and_outboxes_survive_power_loss() {
    keeps_everything(Scenario::Renew, 15);
    keeps_everything(Scenario::Outbox, 15);
}

/// Returns the newest journal of a killed server.
fn journal(cluster: &TestCluster, server: &str) -> PathBuf {
    let entries = fs::read_dir(cluster.server(server).data().join("db")).expect("a database");
    let journals = entries.flatten().map(|entry| entry.path());
    let journals = journals.filter(|path| path.extension().is_some_and(|end| end == "jnl"));
    journals
        .max_by_key(|path| path.file_stem().map(|name| (name.len(), name.to_owned())))
        .expect("one")
}

/// Corrupts `text` in a server's newest journal.
fn damage(cluster: &TestCluster, server: &str, text: &str, how: impl Fn(&mut [u8])) {
    let path = journal(cluster, server);
    let mut content = fs::read(&path).expect("a journal");
    let at = content.windows(text.len()).rposition(|bytes| bytes == text.as_bytes());
    let at = at.expect("the journal has the text as it is");
    how(&mut content[at..at + text.len()]);
    fs::write(path, content).expect("the folder is ours");
}

fn send_messages(cluster: &TestCluster, count: usize) -> Vec<String> {
    let mut sender = cluster.user("ann").sender("lobby");
    let lines: Vec<String> = (0..count).map(|nth| format!("line {nth}")).collect();
    for line in &lines {
        sender.send_line(line);
    }
    assert!(sender.finish().success(), "every line is acknowledged");
    lines
}

#[test]
fn torn_last_message_on_all_servers_loses_only_that_message() {
    let cluster = TestCluster::up(3);
    let lines = send_messages(&cluster, 400);
    cluster.user("ann").send("lobby", "the very last words");
    cluster.wait_converged();
    cluster.ok(&["kill", "s1", "s2", "s3"]);
    for server in cluster.names() {
        damage(&cluster, &server, "the very last words", |bytes| bytes.fill(0));
    }
    cluster.start_all();
    cluster.wait_linked();
    let history = cluster.converged_history("lobby");
    assert_eq!(history.iter().map(text).collect::<Vec<_>>(), lines);
}

#[test]
fn journal_bit_flip_on_single_server_loses_only_that_batch() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    for nth in 0..30 {
        ann.send("lobby", &format!("line {nth}."));
    }
    cluster.ok(&["kill", "s1"]);
    damage(&cluster, "s1", "line 12.", |bytes| bytes[0] ^= 1);
    cluster.start_all();
    let left: Vec<String> =
        (0..30).filter(|nth| *nth != 12).map(|n| format!("line {n}.")).collect();
    eventually("what is behind the damage is said again", LONG, || {
        let history = cluster.history("s1", "lobby");
        let texts: Vec<&str> = history.iter().map(text).collect();
        (texts == left).then_some(()).ok_or_else(|| format!("{texts:?}"))
    });
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn missing_fsync_of_a_file_is_detected() {
        let outcome = explored(Scenario::Files, 40, Some(".part"));
        assert!(outcome.failures.iter().any(|reason| reason.contains("are lost")), "{outcome:?}");
    }

    #[test]
    #[ignore = "long"]
    fn missing_fsync_is_detected() {
        // Omit the sync of a commit, of new directory entries, and of a client's outbox.
        for (scenario, forgotten) in [
            (Scenario::Talk, ".jnl"),
            (Scenario::FirstStart, "keyspaces"),
            (Scenario::Outbox, "outbox"),
        ] {
            let outcome = explored(scenario, 60, Some(forgotten));
            assert!(!outcome.failures.is_empty(), "{}: {forgotten} needs no sync", scenario.name());
        }
    }

    #[test]
    #[ignore = "long"]
    fn backup_and_restore_survive_power_loss() {
        keeps_everything(Scenario::Backup, 15);
        keeps_everything(Scenario::Restore, 15);
    }
}
