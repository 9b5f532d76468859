//! `chatty-server adopt`, and changing the servers of a local cluster.

use std::fs;
use std::process::Output;

use chatty_tests::{LONG, RecordedQuery, Release, TestCluster, eventually, text};

const ROOM: &str = "lobby";

/// Runs a `chatty-server` command on the cluster's folder.
fn in_folder(cluster: &TestCluster, arguments: &[&str]) -> Output {
    let dir = cluster.dir();
    cluster.run_server_command(&[arguments, &["--dir", dir.to_str().expect("a path")]].concat())
}

/// The standard output of a command that must succeed.
#[track_caller]
pub(super) fn succeeds(cluster: &TestCluster, arguments: &[&str]) -> String {
    let done = in_folder(cluster, arguments);
    assert!(done.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&done.stderr));
    String::from_utf8_lossy(&done.stdout).into_owned()
}

/// The error of a command that must fail with this reason.
#[track_caller]
pub(super) fn fails(cluster: &TestCluster, arguments: &[&str], reason: &str) -> String {
    let done = in_folder(cluster, arguments);
    let error = String::from_utf8_lossy(&done.stderr).into_owned();
    assert!(done.status.code() == Some(1) && error.contains(reason), "{arguments:?}: {error}");
    error
}

/// The servers that hold the authority's key.
fn key_holders(cluster: &TestCluster) -> Vec<String> {
    let has_key = |name: &String| cluster.server(name).data().join("authority.key").exists();
    cluster.names().into_iter().filter(has_key).collect()
}

/// Waits until exactly these servers form the cluster, and each has exactly these messages.
#[track_caller]
pub(super) fn assert_all_have(cluster: &TestCluster, servers: &[&str], messages: &[&str]) {
    eventually(&format!("{servers:?} are ready and linked"), LONG, || {
        let status = cluster.status();
        let is_whole = |name: &&str| {
            let server = status.iter().find(|server| server["server"] == *name);
            let links =
                server.filter(|it| it["state"] == "ready").and_then(|it| it["links"].as_array());
            links.is_some_and(|links| {
                links.len() + 1 == servers.len() && links.iter().all(|link| link["state"] == "up")
            })
        };
        servers.iter().all(is_whole).then_some(()).ok_or_else(|| format!("{status:?}"))
    });
    for server in servers {
        cluster.user("reader").on(server).wait_for_history(ROOM, messages);
    }
}

/// The messages in a release's recorded data.
fn released_messages(release: Release) -> Vec<String> {
    let queries = RecordedQuery::of(release.data());
    let history =
        queries.iter().find(|it| it.arguments.starts_with(&["history".into(), ROOM.into()]));
    history.expect("it is recorded").output.iter().map(|it| text(it).to_owned()).collect()
}

/// Adds s4 and removes `leaver`. Then the recorded messages and accounts must still be there.
#[track_caller]
fn assert_can_change(cluster: &TestCluster, release: Release, leaver: &str, remaining: &[&str]) {
    cluster.ok(&["add"]);
    cluster.ok(&["remove", leaver]);
    let receipt = cluster.user("ann").on("s4").send(ROOM, "adopted");
    assert_eq!((&receipt["server"], &receipt["level"]), (&"s4".into(), &"replicated".into()));
    let messages = released_messages(release);
    let messages: Vec<&str> = messages.iter().map(String::as_str).chain(["adopted"]).collect();
    assert_all_have(cluster, remaining, &messages);
    assert_eq!(cluster.history("s4", ROOM).last().map(|it| &it["nick"]), Some(&"ann".into()));
}

fn assert_adopted_after_an_upgrade(release: Release) {
    let cluster = TestCluster::from_fixture(release.data());
    let url = succeeds(&cluster, &["url"]);
    cluster.ok(&["start", "s1", "s2"]);
    let old = cluster.server("s3").with(&release.programs()).started(&[]);
    cluster.wait_linked();
    fails(&cluster, &["adopt"], "s3: it runs an older version");
    assert_eq!(key_holders(&cluster), [""; 0]);
    drop(old);
    cluster.start_all();
    let pids = || cluster.names().iter().map(|name| cluster.pid(name)).collect::<Vec<_>>();
    let before = pids();

    succeeds(&cluster, &["adopt"]);

    assert_eq!((succeeds(&cluster, &["url"]), pids()), (url, before));
    for server in cluster.status() {
        let days = server["certificate_days_left"].as_u64();
        assert!(days.is_none_or(|days| days > 1000 * 365), "{server}");
    }
    assert_can_change(&cluster, release, "s1", &["s2", "s3", "s4"]);
}

#[test]
fn the_first_release_is_adopted_after_an_upgrade() {
    assert_adopted_after_an_upgrade(Release::First);
}

#[test]
fn the_second_release_is_adopted_after_an_upgrade() {
    assert_adopted_after_an_upgrade(Release::Second);
}

fn assert_adopted_when_expired_and_without_s3(release: Release) {
    let cluster = TestCluster::from_fixture(release.data());
    succeeds(&cluster, &["renew", "--valid-seconds", "0"]);
    // `up` would renew the certificates.
    let mut servers = ["s1", "s2"].map(|name| cluster.server(name).started(&[]));
    for server in &mut servers {
        server.wait_until_listening(LONG).expect("it starts");
    }
    fails(&cluster, &["adopt"], "--without s3");
    let adopt = ["adopt", "--without", "s3"];
    let error = fails(&cluster, &adopt, "s1, s2: the certificate has expired");
    let code = error.split_whitespace().next_back().expect("a code");
    let confirm = |server, code: &str| {
        cluster.run_server_command_on(server, "adopt", &["--confirm", code]).expect("saved");
    };
    confirm("s1", code);
    confirm("s2", &"0".repeat(32));
    fails(&cluster, &adopt, "  s2: the certificate has expired");
    assert_eq!(key_holders(&cluster), [""; 0]);
    confirm("s2", code);

    succeeds(&cluster, &adopt);

    assert_eq!(key_holders(&cluster), ["s1", "s2"]);
    assert_can_change(&cluster, release, "s3", &["s1", "s2", "s4"]);
}

#[test]
fn the_first_release_is_adopted_with_expired_certificates_and_a_dead_server() {
    assert_adopted_when_expired_and_without_s3(Release::First);
}

#[test]
fn the_second_release_is_adopted_with_expired_certificates_and_a_dead_server() {
    assert_adopted_when_expired_and_without_s3(Release::Second);
}

#[test]
fn a_superseded_key_and_an_outdated_folder_are_not_adopted() {
    let cluster = TestCluster::with_fixed_list(3);
    // s3 goes on running with its old key, as a thief's copy would.
    let home = cluster.server("s3").home().to_owned();
    let files = ["authority/cluster.toml", "authority/server-s3.pem", "servers/s3/server.pem"];
    let files = files.map(|file| cluster.dir().join(file));
    let outdated = files.clone().map(|file| fs::read(file).expect("it is there"));
    succeeds(&cluster, &["reissue", "s3"]);
    fails(&cluster, &["adopt"], "s3: it does not have the newest key");

    cluster.ok(&["stop", "s3"]);
    fs::remove_dir_all(home.join("data")).expect("its data");
    cluster.start_all();
    for (file, content) in files.iter().zip(outdated) {
        fs::write(file, content).expect("the folder is ours");
    }
    fails(&cluster, &["adopt", "--without", "s3"], "a newer certificate of s3");
    assert_eq!(key_holders(&cluster), [""; 0]);
}

#[test]
fn adopt_continues_where_it_stopped_while_people_chat() {
    let cluster = TestCluster::with_fixed_list(3);
    let mut sender = cluster.user("ann").on("s1").sender(ROOM);
    // A folder in place of its new certificate makes s2 fail after s1 was adopted.
    let obstacle = cluster.server("s2").data().join("server.pem");
    fs::create_dir(&obstacle).expect("the folder is ours");
    sender.send_line("before");
    fails(&cluster, &["adopt", "--public", "localhost"], "s2 was not adopted");
    assert_eq!(key_holders(&cluster), ["s1"]);
    sender.send_line("between");
    fs::remove_dir(&obstacle).expect("it is empty");

    fails(&cluster, &["adopt", "--public", "other.example"], "was fixed when adopting began");
    succeeds(&cluster, &["adopt", "--without", "s1,s3"]);
    // s3 returns to a cluster that has changed without it.
    cluster.ok(&["stop", "s3"]);
    cluster.ok(&["add"]);
    let mut returned = cluster.server("s3").started(&[]);
    returned.wait_until_listening(LONG).expect("it starts");
    succeeds(&cluster, &["adopt"]);
    succeeds(&cluster, &["adopt"]);

    let last = sender.send_line("after");
    sender.replicated(last);
    assert_all_have(&cluster, &["s1", "s2", "s3", "s4"], &["before", "between", "after"]);
}

#[test]
fn the_offline_commands_say_what_replaces_them() {
    let cluster = TestCluster::with_fixed_list(1);
    succeeds(&cluster, &["adopt"]);
    let certificate = || fs::read(cluster.server("s1").home().join("server.pem")).expect("a file");
    let before = certificate();
    fails(&cluster, &["reissue", "s1"], "chatty-server join --replace s1");
    fails(&cluster, &["init"], "chatty-server invite");
    assert_eq!(succeeds(&cluster, &["renew"]), "");

    let backup = cluster.folder().join("backup");
    let config = cluster.server("s1").config();
    let [backup, config] = [&backup, &config].map(|file| file.to_str().expect("a path"));
    cluster.run_server_command_on("s1", "backup", &["--out", backup]).expect("a backup");
    cluster.ok(&["down"]);
    let restore = ["restore", "--from", backup, "--config", config];
    fails(&cluster, &restore, "recover --new-keys --from BACKUP");
    fs::remove_dir_all(cluster.server("s1").data()).expect("its data");
    fails(&cluster, &restore, "recover --new-keys --from BACKUP");
    assert_eq!(certificate(), before);
}

#[test]
fn the_script_works_with_a_changed_set_of_servers() {
    let cluster = TestCluster::with_fixed_list(3);
    cluster.user("ann").send(ROOM, "one");
    cluster.ok(&["kill", "s3"]);
    cluster.ok(&["add"]);
    cluster.ok(&["start", "s3"]);
    cluster.ok(&["remove", "s1"]);
    let servers = ["s2", "s3", "s4"];
    let table = cluster.ok(&["status"]);
    let listed: Vec<_> = table.lines().skip(1).filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(listed, servers);
    let addresses = [1, 2, 3].map(|n| format!("127.0.0.1:{}", cluster.base_port() + n));
    let url = succeeds(&cluster, &["url"]);
    assert!(url.starts_with(&format!("chatty://{}/#", addresses.join(","))), "{url}");
    succeeds(&cluster, &["owner"]);

    let disk = cluster.status_of("s2")["disk"].clone();
    cluster.ok(&["wipe", "s2", "s4"]);
    assert_all_have(&cluster, &servers, &["one"]);
    assert_ne!(cluster.status_of("s2")["disk"], disk);
    succeeds(&cluster, &["down"]);
    assert!(chatty_tests::processes_of(&cluster.dir()).is_empty());
    cluster.ok(&["up", "--port", &cluster.base_port().to_string()]);
    assert_eq!(cluster.user("ann").send(ROOM, "two")["level"], "replicated");
    assert_all_have(&cluster, &servers, &["one", "two"]);
    assert_eq!(succeeds(&cluster, &["url"]), url);
}

#[test]
fn stopped_servers_of_an_adopted_cluster_can_be_wiped() {
    let cluster = TestCluster::with_fixed_list(2);
    cluster.ok(&["add"]);
    let servers = ["s1", "s2", "s3"];
    let url = succeeds(&cluster, &["url"]);
    cluster.user("ann").send(ROOM, "one");
    assert_all_have(&cluster, &servers, &["one"]);
    cluster.ok(&["down"]);
    cluster.ok(&["wipe", "s1", "s2"]);
    cluster.ok(&["up"]);
    assert_all_have(&cluster, &servers, &["one"]);

    cluster.ok(&["down"]);
    cluster.ok(&["wipe", "s1", "s2", "s3"]);
    cluster.ok(&["up"]);
    cluster.user("bob").send(ROOM, "two");
    assert_all_have(&cluster, &servers, &["two"]);
    assert_eq!(succeeds(&cluster, &["url"]), url);
}
