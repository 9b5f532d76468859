//! A server that keeps crashing delays its own start.

use std::fs::{self, File};
use std::os::unix::net::UnixListener;
use std::process::Stdio;

use chatty_tests::{LONG, Server, TestCluster, system};

/// The crashes in a row that cause no delay, as documented in `docs/operate/troubleshooting.md`.
const FREE_CRASHES: usize = 10;

#[track_caller]
fn start_and_kill(server: &mut Server) {
    server.start(&[]).unwrap();
    server.wait_until_listening(LONG).unwrap();
    server.kill().unwrap();
}

#[track_caller]
fn start_waiting(server: &mut Server) {
    server.start(&[]).unwrap();
    server.wait_for_log("the longest wait", |line| line.contains("waits 600 s")).unwrap();
}

#[test]
fn server_that_keeps_crashing_waits_until_it_is_told_not_to() {
    let cluster = TestCluster::stopped(1);
    let mut server = cluster.server("s1");
    let record = server.data().join("crashes.json");

    // Only a start after more than the free crashes waits.
    for _ in 0..=FREE_CRASHES {
        start_and_kill(&mut server);
    }
    assert!(!server.log().contains("keeps crashing"), "{}", server.log());
    start_and_kill(&mut server);
    assert!(server.log().contains("(11 times in a row), so it waits 1 s"), "{}", server.log());

    // SIGTERM ends a long wait, and the next start doesn't repeat it.
    fs::write(&record, r#"{"crashes": 100}"#).unwrap();
    start_waiting(&mut server);
    server.stop().unwrap();
    start_and_kill(&mut server);

    // Deleting the file ends the wait too.
    start_waiting(&mut server);
    fs::remove_file(&record).unwrap();
    server.wait_until_listening(LONG).unwrap();
    cluster.user("ann").send("lobby", "It runs again.");

    // A clean stop is no crash.
    assert!(record.exists());
    server.stop().unwrap();
    assert!(!record.exists());

    // An operator's start doesn't wait.
    fs::write(&record, r#"{"crashes": 100}"#).unwrap();
    let waits_before = server.log().matches("keeps crashing").count();
    system::succeed(&mut server.command(&["start"])).unwrap();
    assert_eq!(server.log().matches("keeps crashing").count(), waits_before);
}

#[test]
fn commands_find_stop_and_wake_a_waiting_server() {
    let cluster = TestCluster::stopped(1);
    let mut server = cluster.server("s1");
    let record = server.data().join("crashes.json");
    start_and_kill(&mut server);

    fs::write(&record, r#"{"crashes": 100}"#).unwrap();
    start_waiting(&mut server);
    let status = system::succeed(&mut server.command(&["status"])).unwrap_err();
    assert!(status.contains("is waiting after repeated crashes"), "{status}");
    let reload = system::succeed(&mut server.command(&["reload"])).unwrap_err();
    assert!(reload.contains("is waiting after repeated crashes"), "{reload}");
    let advice =
        format!("`chatty-server start --dir {}`", server.data().parent().unwrap().display());
    assert!(status.contains(&advice), "{status}");
    assert!(reload.contains(&advice), "{reload}");
    system::succeed(&mut server.command(&["stop"])).unwrap();
    assert!(server.wait().unwrap().success());

    for command in ["start", "restart"] {
        fs::write(&record, r#"{"crashes": 100}"#).unwrap();
        start_waiting(&mut server);
        let output = server.command(&[command]).output().unwrap();
        let report = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{report}");
        assert!(report.contains("was waiting after repeated crashes"), "{report}");

        // The process that was waiting is the one that runs the server.
        server.check_running().unwrap();
        server.stop().unwrap();
    }
}

#[test]
fn dying_process_is_not_taken_for_a_running_server() {
    let cluster = TestCluster::stopped(1);
    let mut server = cluster.server("s1");
    start_and_kill(&mut server);

    for command in ["start", "restart"] {
        // Like a killed process, hold the lock and the socket without answering.
        let lock = File::create(server.data().join("lock")).unwrap();
        lock.lock().unwrap();
        let socket = server.data().join("control.sock");
        if socket.exists() {
            fs::remove_file(&socket).unwrap();
        }
        let listener = UnixListener::bind(&socket).unwrap();

        let child = server.command(&[command]).stderr(Stdio::piped()).spawn().unwrap();
        let connection = listener.accept().unwrap();
        drop((connection, listener, lock));

        let output = child.wait_with_output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        system::succeed(&mut server.command(&["status"])).unwrap();
        system::succeed(&mut server.command(&["stop"])).unwrap();
    }
}
