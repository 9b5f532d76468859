//! `server.toml` as people write it: what is wrong in it is told, and what is right is taken.

use std::io::Write as _;
use std::net::TcpStream;

use chatty_tests::{LONG, TestCluster, eventually};
use nix::sys::signal::Signal;
use serde_json::Value;

/// A cluster of one server that is set up and does not run.
fn set_up() -> TestCluster {
    let cluster = TestCluster::down(1);
    cluster.init();
    cluster
}

/// Changes a line of its configuration.
#[track_caller]
fn change(cluster: &TestCluster, from: &str, to: &str) {
    cluster.server("s1").change(from, to).expect("init wrote it");
}

#[test]
fn init_says_what_to_run_next_and_prints_the_url_last() {
    let cluster = TestCluster::down(2);
    let made = cluster.init();

    let out = String::from_utf8_lossy(&made.stdout).into_owned();
    assert!(out.lines().last().is_some_and(|line| line.starts_with("chatty://")), "{out}");
    let said = String::from_utf8_lossy(&made.stderr).into_owned();
    for server in ["s1", "s2"] {
        let file = cluster.server(server).config();
        let command = format!("chatty-server run --config {}", file.display());
        assert!(said.contains(&command), "{said}");
    }
}

#[test]
fn check_and_run_refuse_a_wrong_value_with_its_line_and_what_is_right() {
    let cluster = set_up();
    change(&cluster, "# level = \"info\"", "level = \"loud\"");
    for command in ["check", "run"] {
        let said = cluster.operate_on("s1", command, &[]).expect_err("it is wrong");
        assert!(
            said.contains("server.toml, line ") && said.contains("log.level: \"loud\""),
            "{said}"
        );
        assert!(said.contains("\"warn\"") && said.lines().count() == 1, "{said}");
    }
}

#[test]
fn warning_is_a_level_that_logs_warnings() {
    let cluster = set_up();
    change(&cluster, "# level = \"info\"", "level = \"Warning\"");
    // A server alone warns of nothing at its start, so give it something: an address it does not have.
    change(&cluster, "listen = \"127.0.0.1:", "listen = \"192.0.2.1:");
    let mut server = cluster.server("s1").begun(&[]);
    cluster.logs("s1", "a warning", |line| line.contains("WARN") && line.contains("192.0.2.1"));
    server.stop().expect("it waits for its address until it is asked to stop");
}

#[test]
fn a_server_that_runs_has_a_good_configuration() {
    let cluster = set_up();
    cluster.ok(&["start", "s1"]);
    let told = cluster.operate_on("s1", "check", &[]).expect("it is good");
    assert!(told.starts_with("s1: good"), "{told}");
}

#[test]
fn sighup_reads_the_log_level_again_and_the_server_goes_on() {
    let cluster = set_up();
    cluster.ok(&["start", "s1"]);
    let pid = cluster.pid("s1");
    change(&cluster, "# level = \"info\"", "level = \"debug\"");
    cluster.signal("s1", Signal::SIGHUP);
    cluster.logs("s1", "its new level", |line| line.contains("the log level is now debug"));
    // Somebody begins TLS, and hangs up: a detail.
    let mut door = TcpStream::connect(("127.0.0.1", cluster.base_port())).expect("the page");
    door.write_all(&[22]).expect("it is read");
    drop(door);
    cluster.logs("s1", "a detail", |line| line.contains("DEBUG") && line.contains("TLS handshake"));

    change(&cluster, "level = \"debug\"", "level = \"loud\"");
    cluster.signal("s1", Signal::SIGHUP);
    cluster.logs("s1", "why not", |line| line.contains("ERROR") && line.contains("\"loud\""));
    assert_eq!(cluster.pid("s1"), pid, "it is the same process");
    cluster.person("ann").say("lobby", "still here");
}

#[test]
fn every_line_of_a_json_log_is_an_object() {
    let cluster = set_up();
    change(&cluster, "# format = \"human\"", "format = \"json\"");
    // Standard output goes to the same file. The second one fails: the data is in use.
    cluster.ok(&["start", "s1"]);
    let second = cluster.server("s1").begun(&[]).wait().expect("it ends");
    assert_eq!(second.code(), Some(1));
    cluster.ok(&["stop", "s1"]);

    let text = cluster.log_of("s1");
    for line in text.lines() {
        let object = serde_json::from_str::<Value>(line);
        assert!(object.is_ok_and(|object| object["server"] == "s1"), "{line:?}\n{text}");
    }
    assert!(
        text.contains("s1 listens on") && text.contains("is the server running already"),
        "{text}"
    );
}

#[test]
fn a_server_that_is_asked_to_stop_again_and_again_ends_well() {
    let cluster = set_up();
    let mut server = cluster.server("s1").begun(&[]);
    server.listens(LONG).expect("it is good");
    // A client that stands still keeps it from ending before the second.
    let tail = cluster.person("ann").tail("lobby");
    tail.signal(Signal::SIGSTOP);
    let code = eventually("it ends", LONG, || {
        let _ = server.signal(Signal::SIGINT);
        server.exit()?.map(|status| status.code()).ok_or_else(|| "it runs".into())
    });
    assert_eq!(code, Some(0));
    cluster.logs("s1", "the second", |line| line.contains("asked to stop a second time"));
}
