//! A server that cannot run prints one clear line, exits with an error and changes nothing.

use std::fs;
use std::net::UdpSocket;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::SystemTime;

use chatty_tests::{LONG, TestCluster, eventually, files_below, programs};

/// Runs a server that must fail to start, and returns its error output.
#[track_caller]
fn refusal(config: &Path) -> String {
    let out = Command::new("timeout")
        .arg("20")
        .arg(programs().join("chatty-server"))
        .args(["run", "--config"])
        .arg(config)
        .stdin(Stdio::null())
        .output()
        .expect("chatty-server runs");
    let stderr = String::from_utf8_lossy(&out.stderr).into_owned();
    assert!(out.status.code().is_some_and(|code| code != 0 && code != 124), "{out:?}");
    assert_eq!(stderr.lines().count(), 1, "one clear line:\n{stderr}");
    assert!(!stderr.contains("panicked"), "{stderr}");
    stderr
}

/// Returns a stopped single-server cluster and its config file.
fn stopped() -> (TestCluster, PathBuf) {
    let cluster = TestCluster::up(1);
    cluster.user("ann").send("lobby", "kept");
    cluster.ok(&["down"]);
    let config = cluster.server("s1").config();
    (cluster, config)
}

/// Lists every file under `folder` with its size and modification time.
fn files(folder: &Path) -> Vec<(PathBuf, u64, SystemTime)> {
    let files = files_below(folder).into_iter().map(|file| {
        let meta = fs::metadata(&file).expect("it is there");
        (file, meta.len(), meta.modified().expect("a time"))
    });
    files.collect()
}

#[test]
fn unknown_config_key_is_reported_without_changes() {
    let (cluster, config) = stopped();
    cluster.server("s1").edit_config("listen = ", "lisen = ").expect("init wrote it");
    let before = files(&cluster.dir());

    let printed = refusal(&config);
    assert!(printed.contains("lisen") && printed.contains("server.toml"), "{printed}");
    assert_eq!(files(&cluster.dir()), before, "nothing was touched");

    let printed = cluster.run_server_command_on("s1", "check", &[]).expect_err("it is wrong");
    assert!(printed.contains("lisen"), "{printed}");
}

#[test]
fn port_in_use_is_reported() {
    let (cluster, config) = stopped();
    let taken = UdpSocket::bind(("127.0.0.1", cluster.base_port())).expect("it is free");
    let before = files(&cluster.server("s1").data());

    let printed = refusal(&config);
    assert!(printed.contains(&cluster.base_port().to_string()), "{printed}");
    assert_eq!(files(&cluster.server("s1").data()), before, "nothing was touched");

    let up = cluster.script(&["start", "s1"]);
    assert_eq!(up.status.code(), Some(1), "and scripts/cluster passes the reason on");
    let passed_on = String::from_utf8_lossy(&up.stderr).into_owned();
    assert!(passed_on.contains(&cluster.base_port().to_string()), "{passed_on}");

    drop(taken);
    cluster.ok(&["start", "s1"]);
    assert_eq!(cluster.history("s1", "lobby").len(), 1);
}

#[test]
fn key_and_certificate_of_other_cluster_are_rejected() {
    let one = TestCluster::down(1);
    let other = TestCluster::down(1);
    for cluster in [&one, &other] {
        cluster.init();
    }
    let config = one.server("s1").config();
    for (file, reason) in [
        ("server.key", "server.pem: the key does not match the certificate"),
        ("server.pem", "server.pem: the certificate belongs to cluster"),
    ] {
        let foreign = other.server("s1").home().join(file);
        fs::copy(foreign, config.with_file_name(file)).expect("both exist");
        let printed = refusal(&config);
        assert!(printed.contains(reason), "{printed}");
    }
}

#[test]
fn locked_data_directory_is_reported_without_affecting_its_server() {
    let cluster = TestCluster::up(1);
    let config = cluster.server("s1").config();
    let text = fs::read_to_string(&config).expect("init wrote it");
    let here = cluster.base_port();
    let there = cluster.base_port() + 7;
    let second = config.with_file_name("second.toml");
    fs::write(&second, text.replace(&format!(":{here}\""), &format!(":{there}\""))).expect("ours");

    let printed = refusal(&second);
    assert!(printed.contains("another process uses this data folder"), "{printed}");
    cluster.user("ann").send("lobby", "the first one runs on");
}

#[test]
fn mismatched_server_lists_prevent_link_and_are_logged_on_both_sides() {
    let cluster = TestCluster::with_fixed_list(3);
    cluster.ok(&["down"]);
    let config = cluster.server("s1").config();
    let right = fs::read_to_string(&config).expect("init wrote it");
    let (shorter, _) = right.split_once("[[servers]]\nname = \"s3\"").expect("s3 comes last");
    fs::write(&config, shorter).expect("ours");
    cluster
        .run_server_command_on("s1", "check", &[])
        .expect("alone it is a good one of two servers");

    cluster.ok(&["start", "s1"]);
    cluster.ok(&["start", "s2"]);
    let reason = "s1 has the voters s1, s2, but s2 has s1, s2, s3";
    for server in ["s1", "s2"] {
        cluster.wait_for_log(server, "why", |line| line.contains("ERROR") && line.contains(reason));
    }
    let receipt = cluster.user("ann").on("s1").send("lobby", "on one disk");
    assert_eq!(receipt["level"], "stored", "two of two would be no majority of three: {receipt}");

    cluster.ok(&["stop", "s1"]);
    fs::write(&config, right).expect("ours");
    cluster.ok(&["start", "s1"]);
    eventually("s1 is linked to s2", LONG, || {
        let status = cluster.status_of("s1");
        let mut links = status["links"].as_array().into_iter().flatten();
        let is_up = links.any(|link| link["server"] == "s2" && link["state"] == "up");
        if is_up { Ok(()) } else { Err(status.to_string()) }
    });
    let receipt = cluster.user("bob").on("s1").send("lobby", "on two disks");
    assert_eq!(receipt["level"], "replicated", "{receipt}");
}
