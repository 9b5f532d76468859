//! Maintenance of running servers, which users must not notice.

use chatty_tests::{SHORT, TestCluster, eventually};
use nix::sys::signal::Signal;

const ROOM: &str = "lobby";

#[test]
fn drain_timeout_reports_missing_data_and_changes_nothing() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    ann.send(ROOM, "before");
    let pid = cluster.pid("s1");

    // The peer stays linked for a few more seconds but writes nothing to disk.
    cluster.signal("s3", Signal::SIGSTOP);
    ann.send(ROOM, "not on the disk of s3");
    let refused = cluster.run_server_command_on("s1", "drain", &["--limit", "1"]).unwrap_err();
    cluster.signal("s3", Signal::SIGCONT);

    assert!(refused.contains("not on the disk of s3 yet"), "{refused}");
    assert!(!refused.contains("the disk of s2"), "{refused}");
    assert_eq!(cluster.pid("s1"), pid, "it goes on");
    assert_eq!(ann.send(ROOM, "after")["server"], "s1", "and takes clients");

    cluster.wait_converged();
    let done = cluster.run_server_command_on("s1", "drain", &[]).expect("now all have everything");
    assert!(done.contains("stopped"), "{done}");
    assert_eq!(cluster.status_of("s1")["state"], "down");
}

#[test]
fn drain_refuses_to_abandon_unreplicated_data_unless_forced() {
    let cluster = TestCluster::up(3);
    cluster.ok(&["kill", "s2", "s3"]);
    let ann = cluster.user("ann").on("s1");
    assert_eq!(ann.send(ROOM, "on one disk")["level"], "stored");
    // A new run reports nothing, because its data comes from the previous run.
    cluster.ok(&["kill", "s1"]);
    cluster.ok(&["start", "s1"]);
    let pid = cluster.pid("s1");

    let refused = cluster.run_server_command_on("s1", "drain", &["--limit", "1"]).unwrap_err();
    assert!(refused.contains("not stored by a majority of voters yet"), "{refused}");
    assert!(refused.contains("(not linked: s2, s3)"), "{refused}");
    assert_eq!(cluster.pid("s1"), pid, "it goes on");
    assert_eq!(cluster.history("s1", ROOM).len(), 1, "and takes clients");

    let done = cluster
        .run_server_command_on("s1", "drain", &["--limit", "1", "--force"])
        .expect("it stops");
    assert!(done.contains("not stored by a majority of voters yet"), "{done}");
    assert_eq!(cluster.status_of("s1")["state"], "down");
    // The command waits until the server has released its data directory.
    cluster.start_all();
    cluster.wait_converged();
    cluster.run_server_command_on("s1", "drain", &[]).expect("a majority has it now");
}

#[test]
fn interrupted_drain_is_canceled() {
    let cluster = TestCluster::up(2);
    let ann = cluster.user("ann").on("s1");
    cluster.signal("s2", Signal::SIGSTOP);
    let mut sender = ann.sender(ROOM);
    sender.send_line("waits for s2");
    eventually("s1 has it on disk", SHORT, || {
        let lines = cluster.history("s1", ROOM).len();
        (lines == 1).then_some(()).ok_or_else(|| lines.to_string())
    });
    let config = cluster.server("s1").config();
    let mut drain = std::process::Command::new(chatty_tests::programs().join("chatty-server"))
        .args(["drain", "--config"])
        .arg(config)
        .stdout(std::process::Stdio::null())
        .spawn()
        .expect("chatty-server runs");
    cluster.wait_for_log("s1", "that it is draining", |line| line.contains("on the disk of s2"));
    drain.kill().expect("it runs");
    drain.wait().expect("it is our child");
    cluster.wait_for_log("s1", "that it is given up", |line| line.contains("drain cancelled"));
    cluster.signal("s2", Signal::SIGCONT);
    assert_eq!(ann.send(ROOM, "after")["server"], "s1");
}

#[test]
fn commands_report_stopped_server() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    for command in ["drain", "reload"] {
        let printed = cluster.run_server_command_on("s1", command, &[]).unwrap_err();
        assert!(printed.contains("no server uses this data folder"), "{printed}");
        assert_eq!(printed.lines().count(), 1, "{printed}");
    }
}

#[test]
fn servers_starting_simultaneously_link_once() {
    const ROUNDS: usize = 5;
    let cluster = TestCluster::down(3);
    for _ in 0..ROUNDS {
        cluster.start_all();
        cluster.ok(&["kill", "s1", "s2", "s3"]);
    }
    for name in cluster.names() {
        let log = cluster.log_of(&name);
        let linked = log.matches(" linked peer=").count();
        assert_eq!(linked, 2 * ROUNDS, "{name} made links only to drop them:\n{log}");
    }
}

#[test]
fn ports_are_free_once_the_data_folder_is_unlocked() {
    let cluster = TestCluster::up(1);
    let server = cluster.server("s1");
    let lock = std::fs::File::open(server.data().join("lock")).expect("the lock file");
    cluster.signal("s1", nix::sys::signal::Signal::SIGTERM);
    lock.lock().expect("the server releases the lock");
    std::net::UdpSocket::bind(("127.0.0.1", cluster.base_port())).expect("the UDP port is free");
    std::net::TcpListener::bind(("127.0.0.1", cluster.base_port())).expect("the TCP port is free");
}
