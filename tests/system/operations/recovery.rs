//! `chatty-server recover`, with and without new keys.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use chatty_tests::{Release, TestCluster, programs};

use super::adoption::{assert_all_have, fails, succeeds};

const ROOM: &str = "lobby";

fn path(path: &Path) -> &str {
    path.to_str().expect("a readable path")
}

/// Runs `join` in a folder, for a server at this offset from the cluster's first port.
fn join(cluster: &TestCluster, dir: &Path, offset: u16, link: &str) -> Output {
    let address = format!("127.0.0.1:{}", cluster.base_port() + offset);
    let mut child = Command::new(programs().join("chatty-server"))
        .args(["join", "--dir", path(dir), "--address", &address])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("chatty-server runs");
    child.stdin.take().expect("a pipe").write_all(link.as_bytes()).expect("it reads");
    child.wait_with_output().expect("it exits")
}

/// The cluster's URL in the output of `recover --new-keys`.
fn url_in(output: &str) -> &str {
    output.split_whitespace().find(|word| word.starts_with("chatty://")).expect("a URL")
}

/// Checks that ann can log in at this URL with their password, and read and send messages.
#[track_caller]
fn assert_password_works(cluster: &TestCluster, url: &str, room: &str, message: &str) {
    let ann = cluster.user("ann").at(url);
    let login = ann.run_with_input(&["login", "ann"], b"correct horse\n");
    assert!(login.status.success(), "{login:?}");
    assert!(ann.ok(&["token", "list"]).is_empty());
    assert_eq!(ann.ok(&["devices"]).len(), 1);
    assert!(ann.history(room).iter().any(|text| text == message), "{:?}", ann.history(room));
    assert_eq!(ann.send(room, "with new keys")["level"], "replicated");
    let last = ann.ok(&["history", room, "--last", "1"]);
    assert_eq!(last[0]["nick"], "ann");
}

fn register_ann(cluster: &TestCluster) {
    let ann = cluster.user("ann");
    ann.send(ROOM, "before");
    let done = ann.run_with_input(&["register"], b"correct horse\n");
    assert!(done.status.success(), "{done:?}");
    ann.ok(&["token", "create", "bot"]);
    cluster.wait_converged();
}

#[test]
fn one_of_three_recovers_and_a_lost_server_rejoins_with_its_messages() {
    let cluster = TestCluster::with_fixed_list(3);
    succeeds(&cluster, &["adopt"]);
    cluster.wait_linked();
    cluster.user("ann").send(ROOM, "everywhere");
    cluster.wait_converged();
    fails(&cluster, &["recover", "--lost", "s3"], "nothing to recover");
    cluster.ok(&["kill", "s1", "s2"]);
    cluster.user("ann").on("s3").send(ROOM, "only on s3");
    cluster.ok(&["kill", "s3"]);
    cluster.ok(&["start", "s1"]);
    fails(&cluster, &["recover"], "--lost s2,s3");
    fails(&cluster, &["recover", "--lost", "s2"], "s3 is unreachable");
    fails(&cluster, &["recover", "--lost", "s2,s9"], "there is no server s9");

    for _ in 0..2 {
        let done = succeeds(&cluster, &["recover", "--lost", "s2,s3"]);
        assert!(done.contains("1 server: s1"), "{done}");
    }

    assert_eq!(cluster.user("bob").on("s1").send(ROOM, "recovered")["level"], "replicated");
    let mut lost = cluster.server("s3").started(&[]);
    assert_eq!(lost.wait().expect("it stops").code(), Some(4));
    let joined = join(&cluster, lost.home(), 2, &succeeds(&cluster, &["invite"]));
    assert!(joined.status.success(), "{joined:?}");
    assert_all_have(&cluster, &["s1", "s3"], &["everywhere", "only on s3", "recovered"]);
}

#[test]
fn new_keys_end_the_old_ones_and_keep_passwords() {
    let cluster = TestCluster::with_fixed_list(2);
    register_ann(&cluster);
    succeeds(&cluster, &["adopt"]);
    let old_url = succeeds(&cluster, &["url"]);
    let old_link = succeeds(&cluster, &["invite"]);
    let token = cluster.folder().join("bob.id");
    let as_bob = ["send", ROOM, "a guest", "--identity", path(&token)];
    cluster.user("bob").on("s1").ok(&as_bob);
    fails(&cluster, &["recover", "--new-keys"], "several servers");

    // A folder in place of this file stops the first attempt among the keys.
    let obstacle = cluster.server("s1").home().join("token.key.new");
    fs::create_dir(&obstacle).expect("the folder is ours");
    let recover = || cluster.run_server_command_on("s1", "recover", &["--new-keys"]);
    let error = recover().expect_err("it cannot write the token key");
    assert!(error.contains("Guest accounts, invitations"), "{error}");
    cluster.run_server_command_on("s1", "check", &[]).expect_err("it must not start half done");
    fs::remove_dir(&obstacle).expect("it is empty");
    let output = recover().expect("new keys");

    let url = url_in(&output);
    assert_password_works(&cluster, url, ROOM, "a guest");
    assert!(cluster.user("bob").at(url).refused(&as_bob).contains("not of this cluster"));
    // The old link's secret is worthless even with the new authority's fingerprint.
    let hash = |url: &str| url.trim().rsplit('#').next().expect("a fingerprint").to_owned();
    assert_ne!(hash(url), hash(&old_url));
    let forged = old_link.replace(&hash(&old_url), &hash(url));
    let refused = join(&cluster, &cluster.folder().join("thief"), 5, &forged);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("this join link"), "{refused:?}");
    cluster
        .wait_for_log("s2", "that s1 is a stranger", |line| line.contains("not a server of this"));

    cluster.ok(&["stop", "s2"]);
    let joined = join(&cluster, cluster.server("s2").home(), 1, &output);
    assert!(String::from_utf8_lossy(&joined.stdout).contains("2 servers: s1, s2"), "{joined:?}");
}

#[test]
fn a_released_cluster_that_lost_its_authority_gets_new_keys() {
    let cluster = TestCluster::from_fixture(Release::Second.sample("format-3"));
    fs::remove_dir_all(cluster.dir().join("authority")).expect("an authority to lose");
    cluster.ok(&["start", "s2"]);
    let before = cluster.user("ann").on("s2").history(ROOM);
    let output = cluster.run_server_command_on("s2", "recover", &["--new-keys"]).expect("new keys");
    assert_password_works(&cluster, url_in(&output), ROOM, before.last().expect("a message"));
}

#[test]
fn a_backup_alone_is_enough_for_new_keys() {
    let cluster = TestCluster::up(3);
    register_ann(&cluster);
    let backup = cluster.folder().join("backup");
    let home = cluster.folder().join("new");
    cluster.run_server_command_on("s2", "backup", &["--out", path(&backup)]).expect("a backup");
    cluster.ok(&["down"]);
    fs::remove_dir_all(cluster.dir()).expect("a cluster to lose");
    let address = format!("127.0.0.1:{}", cluster.base_port());
    let recover = || {
        let from = ["recover", "--new-keys", "--from", path(&backup), "--dir", path(&home)];
        cluster.run_server_command(
            &[&from[..], &["--address", &address, "--", "--guests", "no"]].concat(),
        )
    };

    // A folder in place of the log stops the first attempt just before the server starts.
    fs::create_dir_all(home.join("log")).expect("the folder is ours");
    assert_eq!(recover().status.code(), Some(1));
    fs::remove_dir(home.join("log")).expect("it is empty");
    let done = recover();

    assert!(done.status.success(), "{done:?}");
    let output = String::from_utf8_lossy(&done.stdout);
    assert_password_works(&cluster, url_in(&output), ROOM, "before");
    let guest = cluster.user("eve").at(url_in(&output)).refused(&["send", ROOM, "hello"]);
    assert!(guest.contains("guests are not allowed"), "{guest}");
    assert!(String::from_utf8_lossy(&recover().stderr).contains("already holds a server's data"));
}
