//! `chatty-server up` and `down`: a cluster on one machine, for users without the repository.

use std::fs;
use std::net::UdpSocket;
use std::os::unix::fs::symlink;
use std::process::{Command, Output, Stdio};

use chatty_tests::{TestCluster, http_request, programs};
use nix::sys::signal::Signal;
use nix::unistd::Pid;

/// Runs a `chatty-server` command on this cluster's directory without checking the exit status.
fn run(cluster: &TestCluster, command: &str, arguments: &[&str]) -> Output {
    let dir = cluster.dir();
    let dir = dir.to_str().expect("a readable path");
    cluster.run_server_command(&[&[command, "--dir", dir], arguments].concat())
}

/// Runs `up` on free ports and returns its output.
#[track_caller]
fn up(cluster: &TestCluster) -> String {
    let done = run(cluster, "up", &["--port", &cluster.base_port().to_string()]);
    assert!(done.status.success(), "{done:?}");
    String::from_utf8_lossy(&done.stdout).into_owned()
}

/// Runs a program in the test's directory, which also holds the user's data directory.
fn run_here(cluster: &TestCluster, program: &str, arguments: &[&str]) -> Output {
    Command::new(programs().join(program))
        .args(arguments)
        .current_dir(cluster.folder())
        .env("XDG_DATA_HOME", cluster.folder())
        .env("XDG_STATE_HOME", cluster.folder().join("state"))
        .env_remove("CHATTY_CLUSTER")
        .stdin(Stdio::null())
        .output()
        .expect("the program runs")
}

fn pids(cluster: &TestCluster) -> Vec<Pid> {
    cluster.names().iter().map(|name| cluster.pid(name)).collect()
}

#[test]
fn up_creates_three_linked_servers_and_is_idempotent() {
    let cluster = TestCluster::down(3);
    let reported = up(&cluster);
    for (port, name) in (cluster.base_port()..).zip(cluster.names()) {
        let row = reported.lines().find(|line| line.starts_with(&format!("{name} ")));
        let words: Vec<_> = row.unwrap_or_default().split_whitespace().take(6).collect();
        let address = format!("127.0.0.1:{port}");
        assert_eq!(words, [name.as_str(), &address, "ready", "2", "of", "2"], "{reported}");
    }
    let talk = format!("chatty --cluster {}\n", cluster.dir().display());
    assert!(reported.contains(&talk) && reported.contains("\nchatty://127.0.0.1:"), "{reported}");
    assert_eq!(up(&cluster), reported, "the processes are the same, too");
}

#[test]
fn link_printed_by_up_opens_web_app() {
    let cluster = TestCluster::down(3);
    let reported = up(&cluster);
    let link = reported.lines().find_map(|line| line.strip_prefix("Open: http://"));
    let host = link.unwrap_or_else(|| panic!("no link: {reported}")).trim_end_matches('/');
    assert_eq!(http_request("GET", &format!("http://{host}/"), &[], b"").status, 200);
}

#[test]
fn up_restarts_killed_and_resumes_paused_servers_without_duplicates() {
    let cluster = TestCluster::down(3);
    up(&cluster);
    let before = pids(&cluster);
    cluster.signal("s2", Signal::SIGKILL);
    cluster.signal("s3", Signal::SIGSTOP);

    up(&cluster);

    cluster.wait_linked();
    let after = pids(&cluster);
    assert_eq!((after[0], after[2]), (before[0], before[2]), "these ran on");
    assert_ne!(after[1], before[1]);
}

#[test]
fn up_starts_only_named_server_and_rejects_unknown_name() {
    let cluster = TestCluster::down(3);
    up(&cluster);
    run(&cluster, "down", &[]);
    let answer = || -> Vec<_> { cluster.status().iter().map(|s| s["state"] != "down").collect() };

    let unknown = run(&cluster, "up", &["s2", "s9"]);
    let stderr = String::from_utf8_lossy(&unknown.stderr);
    assert_eq!(unknown.status.code(), Some(1), "{stderr}");
    assert!(stderr.contains("no server s9; it has s1, s2, s3"), "{stderr}");
    assert_eq!(answer(), [false, false, false]);

    let named = run(&cluster, "up", &["s2"]);
    assert!(named.status.success(), "{named:?}");
    assert_eq!(answer(), [false, true, false]);
}

#[test]
fn down_stops_all_servers_including_paused_and_keeps_data() {
    let cluster = TestCluster::down(3);
    up(&cluster);
    cluster.user("ann").send("lobby", "until tomorrow");
    cluster.signal("s2", Signal::SIGSTOP);

    let down = run(&cluster, "down", &[]);

    assert!(down.status.success() && down.stderr.is_empty(), "none had to be killed: {down:?}");
    for name in cluster.names() {
        assert_eq!(cluster.script(&["pid", &name]).status.code(), Some(1), "{name} has ended");
    }
    up(&cluster);
    assert_eq!(cluster.converged_history("lobby").len(), 1);
}

#[test]
fn cluster_is_not_created_if_port_is_in_use() {
    let cluster = TestCluster::down(3);
    let taken = format!("127.0.0.1:{}", cluster.base_port() + 1);
    let _socket = UdpSocket::bind(&taken).expect("it is free");

    let done = run(&cluster, "up", &["--port", &cluster.base_port().to_string()]);

    let stderr = String::from_utf8_lossy(&done.stderr);
    assert_eq!(done.status.code(), Some(1), "{stderr}");
    assert!(
        stderr.contains(&format!("{taken} is in use")) && stderr.contains("--port "),
        "{stderr}"
    );
    assert!(!cluster.dir().exists(), "no folder, no servers");
}

#[test]
fn port_conflict_is_reported_and_other_servers_start() {
    let cluster = TestCluster::down(3);
    up(&cluster);
    run(&cluster, "down", &[]);
    let taken = format!("127.0.0.1:{}", cluster.base_port() + 1);
    let _socket = UdpSocket::bind(&taken).expect("the server is down");

    let done = run(&cluster, "up", &[]);

    let stderr = String::from_utf8_lossy(&done.stderr);
    assert_eq!(done.status.code(), Some(1), "{stderr}");
    assert!(stderr.contains("s2 did not start"), "{stderr}");
    assert_eq!(stderr.matches(&format!("{taken} is in use")).count(), 1, "said once: {stderr}");
    assert!(!stderr.contains("linked"), "nobody waits for links that cannot be: {stderr}");
    let are_down: Vec<_> = cluster.status().iter().map(|s| s["state"] == "down").collect();
    assert_eq!(are_down, [false, true, false]);
}

#[test]
fn up_defaults_to_user_directory_and_client_finds_it() {
    let cluster = TestCluster::down(1);
    fs::create_dir(cluster.dir()).expect("a new folder");
    symlink(cluster.dir(), cluster.folder().join("chatty")).expect("a new link");
    let port = cluster.base_port().to_string();

    let up = run_here(&cluster, "chatty-server", &["up", "--servers", "1", "--port", &port]);
    assert!(up.status.success(), "{up:?}");
    let sent = run_here(&cluster, "chatty", &["--nick", "ann", "send", "lobby", "hello"]);
    assert!(sent.status.success(), "{sent:?}");

    assert_eq!(cluster.history("s1", "lobby").len(), 1);
}

#[test]
fn cluster_in_current_directory_takes_precedence() {
    let cluster = TestCluster::with_fixed_list(1);
    symlink(cluster.dir(), cluster.folder().join(".chatty")).expect("a new link");
    let own = cluster.folder().join("chatty");
    fs::create_dir(&own).expect("a new folder");
    fs::write(own.join("client.toml"), "of another cluster").expect("a new file");

    let status = run_here(&cluster, "chatty", &["status", "--strict"]);
    assert!(status.status.success(), "{status:?}");
    let down = run_here(&cluster, "chatty-server", &["down"]);

    assert!(String::from_utf8_lossy(&down.stdout).starts_with("stopped s1;"), "{down:?}");
}
