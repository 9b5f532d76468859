//! Disks with a false identity: a duplicated data folder, a rolled-back one, and a server's former
//! disk.

use std::fs;
use std::path::PathBuf;

use chatty_tests::{Server, TestCluster, copy_folder, text};
use nix::sys::signal::Signal;
use serde_json::Value;

const ROOM: &str = "lobby";

/// Returns a predicate that matches lines containing all of `words`.
fn has(words: &[&str]) -> impl Fn(&str) -> bool {
    move |line: &str| words.iter().all(|word| line.contains(word))
}

/// Starts a server manually from a copy of the `s3` directory, on a port that the cluster doesn't
/// use.
#[track_caller]
fn run_copy(cluster: &TestCluster, folder: PathBuf) -> Server {
    let copied = Server::in_folder(folder);
    let listen = |port: u16| format!("listen = \"127.0.0.1:{}\"", cluster.base_port() + port);
    copied.edit_config(&listen(2), &listen(9)).expect("it listens where s3 does");
    copied.started(&[])
}

/// Counts how often a server accepted a connection as its link to s3.
fn links_to_s3(log: &str) -> usize {
    log.lines().filter(|line| line.contains("linked") && line.contains("peer=s3")).count()
}

#[test]
fn copied_data_directory_is_rejected_but_restart_is_accepted() {
    let cluster = TestCluster::up(3);
    cluster.user("ann").send(ROOM, "before the copy");
    let folder = cluster.folder().join("copy");
    cluster.ok(&["stop", "s3"]);
    copy_folder(cluster.server("s3").home(), &folder).expect("it is copied");
    cluster.ok(&["start", "s3"]);
    cluster.wait_linked();
    let linked = ["s1", "s2"].map(|server| links_to_s3(&cluster.log_of(server)));
    assert!(linked.iter().all(|count| *count > 0), "the log says what is linked: {linked:?}");

    let copied = run_copy(&cluster, folder);

    let what_to_do = ["ERROR", "DUPLICATE", "s3 is in use twice", "Stop the copy"];
    for server in ["s1", "s2"] {
        cluster.wait_for_log(server, "that there is a copy", has(&what_to_do));
        let refused = format!("{server} refused");
        let reported = [&what_to_do[..], &[refused.as_str()]].concat();
        copied.wait_for_log(&refused, has(&reported)).expect("the copy is told");
    }
    let after = ["s1", "s2"].map(|server| links_to_s3(&cluster.log_of(server)));
    assert_eq!(after, linked, "the link to the original stays");
    cluster.wait_linked();
    let receipt = cluster.user("bob").on("s3").send(ROOM, "to the original");
    assert_eq!((&receipt["server"], &receipt["level"]), (&"s3".into(), &"replicated".into()));
    drop(copied);

    cluster.signal("s3", Signal::SIGKILL);
    let before = cluster.log_of("s3").len();
    cluster.ok(&["start", "s3"]);
    cluster.wait_linked();
    let restarted = cluster.log_of("s3").split_off(before);
    assert!(!restarted.contains("DUPLICATE"), "a restart is no copy: {restarted}");
    let history = cluster.converged_history(ROOM);
    let texts: Vec<_> = history.iter().map(text).collect();
    assert_eq!(texts, ["before the copy", "to the original"]);
}

#[test]
fn replaced_disk_is_rejected_without_dropping_current_link() {
    let cluster = TestCluster::with_fixed_list(3);
    cluster.user("ann").send(ROOM, "on the old disk");
    let folder = cluster.folder().join("old");
    cluster.ok(&["stop", "s3"]);
    copy_folder(cluster.server("s3").home(), &folder).expect("it is copied");
    cluster.ok(&["wipe", "s3"]);
    cluster.ok(&["start", "s3"]);
    cluster.wait_linked();
    let linked = ["s1", "s2"].map(|server| links_to_s3(&cluster.log_of(server)));

    let old = run_copy(&cluster, folder);

    for server in ["s1", "s2"] {
        cluster.wait_for_log(server, "whom it refuses", has(&["ERROR", "refused s3", "fenced"]));
    }
    old.wait_for_log("why", has(&["fenced", "generation", "Wipe this server"]))
        .expect("it is told");
    let after = ["s1", "s2"].map(|server| links_to_s3(&cluster.log_of(server)));
    assert_eq!(after, linked, "it never took the place of the new one");
    let lost = "replaced by a newer connection";
    assert!(!cluster.log_of("s3").contains(lost), "the new one was not cut off");
    cluster.wait_linked();
}

/// Sends a message while one server is down, so that replication needs both remaining servers.
#[track_caller]
fn send_without(cluster: &TestCluster, away: &str, on: &str, what: &str) -> Value {
    cluster.ok(&["stop", away]);
    let receipt = cluster.user("ann").on(on).send(ROOM, what);
    cluster.ok(&["start", away]);
    cluster.wait_linked();
    receipt
}

#[test]
fn rolled_back_data_directory_is_fenced_until_wiped() {
    let cluster = TestCluster::up(3);
    cluster.user("ann").send(ROOM, "before the backup");
    cluster.wait_converged();
    let data = cluster.server("s3").data();
    let backup = cluster.folder().join("backup");
    cluster.ok(&["stop", "s3"]);
    copy_folder(&data, &backup).expect("it is copied");
    cluster.ok(&["start", "s3"]);
    cluster.wait_linked();
    for (away, on) in [("s2", "s1"), ("s1", "s2")] {
        let receipt = send_without(&cluster, away, on, &format!("without {away}"));
        assert_eq!(receipt["level"], "replicated", "{on} and s3 have it");
    }

    cluster.ok(&["kill", "s3"]);
    fs::remove_dir_all(&data).expect("the folder is ours");
    copy_folder(&backup, &data).expect("it is put back");
    cluster.ok(&["start", "s3"]);

    for server in ["s1", "s2", "s3"] {
        cluster.wait_for_log(
            server,
            "that it is found out",
            has(&["ERROR", "ROLLED BACK", "wipe"]),
        );
    }
    cluster.wait_linked();
    assert_eq!(cluster.status_of("s3")["standing"], "rolled back");
    assert_eq!(cluster.status_of("s1")["standing"], "sound");
    let shown = cluster.user("ann").command(&["status"]).output().expect("chatty runs").stdout;
    let shown = String::from_utf8_lossy(&shown).into_owned();
    assert_eq!(shown.matches("disk is rolled back").count(), 1, "{shown}");
    assert!(!shown.contains("sound"), "what is well is not told: {shown}");

    cluster.ok(&["stop", "s2"]);
    let mut sender = cluster.user("bob").on("s1").sender(ROOM);
    let line = sender.send_line("on one disk that counts");
    let (_, receipt) = sender.acknowledged(line);
    assert_eq!((&receipt["level"], &receipt["replicas"]), (&"stored".into(), &1.into()));
    cluster.ok(&["start", "s2"]);
    sender.replicated(line);
    assert!(sender.finish().success());

    cluster.wipe("s3");
    cluster.wait_linked();
    let history = cluster.converged_history(ROOM);
    let texts: Vec<_> = history.iter().map(text).collect();
    let all = ["before the backup", "without s2", "without s1", "on one disk that counts"];
    assert_eq!(texts, all, "nothing acknowledged is lost");
    assert_eq!(cluster.status_of("s3")["standing"], "sound");
    let receipt = send_without(&cluster, "s2", "s1", "with the new disk");
    assert_eq!(receipt["level"], "replicated", "it counts again");
}
