//! Certificates of running servers: renewal, expiry warnings and rejection.

use std::fs;
use std::path::{Path, PathBuf};

use chatty_tests::{LONG, Server, TestCluster, copy_folder, eventually};

const ROOM: &str = "lobby";

/// Renews a server's certificate with the CA.
#[track_caller]
fn renew(cluster: &TestCluster, server: &str, validity: &[&str]) {
    let dir = cluster.dir();
    let dir = dir.to_str().expect("a readable path");
    let done = cluster.run_server_command(&[&["renew", "--dir", dir, server], validity].concat());
    assert!(done.status.success(), "{done:?}");
}

fn days_left(cluster: &TestCluster, server: &str) -> Option<u64> {
    cluster.status_of(server)["certificate_days_left"].as_u64()
}

#[test]
fn renewed_certificate_is_reloaded_without_affecting_clients() {
    let cluster = TestCluster::with_fixed_list(3);
    let tail = cluster.user("bob").on("s1").tail(ROOM);
    let mut sender = cluster.user("ann").on("s1").sender(ROOM);
    let line = sender.send_line("before");
    sender.replicated(line);
    let pid = cluster.pid("s1");
    assert!(days_left(&cluster, "s1").is_some_and(|days| days >= 3649));
    let links =
        |other: &str| cluster.log_of("s1").matches(&format!("linked peer={other} ")).count();
    let before = ["s2", "s3"].map(|other| (other, links(other)));

    renew(&cluster, "s1", &["--valid-days", "20"]);

    eventually("s1 shows it without being asked to", LONG, || {
        let left = days_left(&cluster, "s1");
        (left == Some(19)).then_some(()).ok_or_else(|| format!("{left:?}"))
    });
    cluster.wait_for_log("s1", "that it ends soon", |line| {
        line.contains("WARN") && line.contains("the certificate expires in 19 days")
    });
    // Every peer link is re-established with the new certificate.
    for (other, before) in before {
        eventually(&format!("the link to {other} is made anew"), LONG, || {
            let created = links(other);
            (created == before + 1)
                .then_some(())
                .ok_or_else(|| format!("{created}, {before} before"))
        });
    }
    let line = sender.send_line("after");
    assert_eq!(sender.replicated(line).1["server"], "s1");
    tail.shows("after");
    assert_eq!(
        (tail.stderr(), sender.stderr()),
        (String::new(), String::new()),
        "nobody was disturbed"
    );
    assert_eq!(cluster.pid("s1"), pid);

    renew(&cluster, "s1", &["--valid-days", "5"]);
    let reported = cluster.run_server_command_on("s1", "reload", &[]).expect("it takes it");
    assert!(reported.contains("valid for 4 more days"), "{reported}");
    assert_eq!(days_left(&cluster, "s1"), Some(4), "at once, when asked to");
    cluster.wait_for_log("s1", "that it ends very soon", |line| {
        line.contains("ERROR") && line.contains("the certificate expires in 4 days")
    });
}

#[test]
fn expired_certificate_is_rejected_and_logged_on_both_sides_until_renewed() {
    let cluster = TestCluster::with_fixed_list(2);
    // The certificate is only valid briefly. On a busy machine it may expire before the server
    // loads it.
    eventually("s2 takes it", LONG, || {
        renew(&cluster, "s2", &["--valid-seconds", "2"]);
        cluster.run_server_command_on("s2", "reload", &[]).map(drop)
    });
    cluster.wait_for_log("s2", "that it is over", |line| {
        line.contains("ERROR") && line.contains("the certificate has expired")
    });
    // The existing link stays up. New connections are rejected in both directions.
    cluster.ok(&["kill", "s1"]);
    cluster.ok(&["start", "s1"]);

    cluster.wait_for_log("s1", "whose certificate it refused to dial", |line| {
        line.contains("not linked: the certificate of")
            && line.contains("has expired according to this machine's clock")
    });
    cluster.wait_for_log("s1", "whom it refused", |line| {
        line.contains("its certificate has expired: check the clocks, then renew it")
    });
    cluster.wait_for_log("s2", "why it is refused when it dials", |line| {
        line.contains("rejected our certificate") && line.contains("renew it")
    });
    cluster.wait_for_log("s2", "why it is refused when it is dialled", |line| {
        line.contains(
            "it reports that our certificate has expired: check the clocks, then renew it",
        )
    });

    renew(&cluster, "s2", &[]);
    cluster.wait_linked();
}

#[test]
fn server_from_other_cluster_is_rejected_and_logged_on_both_sides() {
    let cluster = TestCluster::with_fixed_list(2);
    cluster.ok(&["kill", "s2"]); // and its port is free
    let other = cluster.folder().join("other");
    let port = cluster.base_port().to_string();
    let dir = other.to_str().expect("a readable path");
    let created =
        cluster.run_server_command(&["init", "--dir", dir, "--servers", "2", "--base-port", &port]);
    assert!(created.status.success(), "{created:?}");

    // Run it on the port of s2.
    let stranger = Server::of(&other, "s2").started(&[]);

    cluster.wait_for_log("s1", "that it dialled a stranger", |line| {
        line.contains("is not a server of this cluster")
    });
    cluster.wait_for_log("s1", "that a stranger dialled it", |line| {
        line.contains("it does not trust the authority that issued our certificate")
    });
    for reason in ["is not a server of this cluster", "it does not trust the authority"] {
        stranger.wait_for_log(reason, |line| line.contains(reason)).expect("it is told, too");
    }
    let receipt = cluster.user("ann").on("s1").send(ROOM, "alone");
    assert_eq!(receipt["level"], "stored", "no second disk takes it");
}

/// Restores what `docs/operate/offline-authority.md` says to back up into a new folder.
fn restored_backup(cluster: &TestCluster, name: &str) -> PathBuf {
    let restored = cluster.folder().join(name);
    fs::create_dir(&restored).expect("the folder is writable");
    copy_folder(&cluster.dir().join("authority"), &restored.join("authority")).expect("a copy");
    fs::copy(cluster.dir().join("token.key"), restored.join("token.key")).expect("a copy");
    restored
}

/// Runs a command on a cluster's folder; returns whether it succeeded, and its standard error.
fn run_in(cluster: &TestCluster, dir: &Path, command: &[&str]) -> (bool, String) {
    let done =
        cluster.run_server_command(&[command, &["--dir", dir.to_str().expect("UTF-8")]].concat());
    (done.status.success(), String::from_utf8_lossy(&done.stderr).into_owned())
}

/// Renews in the restored folder, copies only the certificate to the server, and restarts it.
#[track_caller]
fn assert_renews(cluster: &TestCluster, restored: &Path, days: u64) {
    let (done, printed) = run_in(cluster, restored, &["renew", "--valid-days", &days.to_string()]);
    assert!(done, "{printed}");
    let certificate = cluster.server("s1").home().join("server.pem");
    fs::copy(restored.join("servers/s1/server.pem"), certificate).expect("it was renewed");
    cluster.ok(&["stop", "s1"]);
    cluster.ok(&["start", "s1"]);
    assert_eq!(days_left(cluster, "s1"), Some(days - 1));
}

#[test]
fn documented_backup_renews_certificates_with_or_without_init() {
    let cluster = TestCluster::with_fixed_list(1);
    cluster.ok(&["wipe", "s1"]); // The backup must hold the reissued certificate.
    assert_renews(&cluster, &restored_backup(&cluster, "without-init"), 200);

    let restored = restored_backup(&cluster, "with-init");
    let (done, printed) = run_in(&cluster, &restored, &["init"]);
    assert!(done && printed.contains("no new one was made; `renew` works without it"), "{printed}");
    assert_renews(&cluster, &restored, 300);
}

#[test]
fn backup_from_earlier_release_renews_after_copying_certificate() {
    let cluster = TestCluster::with_fixed_list(1);
    let restored = restored_backup(&cluster, "restored");
    fs::remove_file(restored.join("authority/server-s1.pem")).expect("earlier releases lack it");
    for (command, succeeds) in [("renew", false), ("init", true)] {
        let (done, printed) = run_in(&cluster, &restored, &[command]);
        assert!(done == succeeds && printed.contains("copy server.pem from s1 to"), "{printed}");
    }

    let certificate = cluster.server("s1").home().join("server.pem");
    fs::copy(certificate, restored.join("servers/s1/server.pem")).expect("the folder exists");
    assert!(run_in(&cluster, &restored, &["init"]).0);
    assert_renews(&cluster, &restored, 200);
}

#[test]
fn init_reports_replacing_missing_key() {
    let cluster = TestCluster::with_fixed_list(1);
    cluster.ok(&["down"]);
    fs::remove_file(cluster.server("s1").home().join("server.key")).expect("it exists");

    let (done, printed) = run_in(&cluster, &cluster.dir(), &["init"]);

    assert!(done && printed.contains("s1 has a new private key"), "{printed}");
    cluster.start_all();
}
