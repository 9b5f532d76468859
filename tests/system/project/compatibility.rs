//! Compatibility with earlier releases: the current programs read all their data and can replace
//! them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use chatty_tests::{
    RecordedQuery, Release, ReleaseFixture, StreamSender, Terminal, TestCluster, programs, text,
};
use serde_json::Value;

const ROOM: &str = "lobby";

fn path(path: &Path) -> &str {
    path.to_str().expect("a readable path")
}

/// Returns whether the output matches the recorded output. Newer versions may add keys but not
/// change them.
fn is_as_then(now: &Value, then: &Value) -> bool {
    let then = then.as_object().expect("an object");
    then.iter().all(|(key, value)| now.get(key) == Some(value))
}

/// Repeats all recorded queries against a server and compares the results.
#[track_caller]
fn assert_told_as_then(cluster: &TestCluster, left: ReleaseFixture, server: &str) {
    assert_client_is_told_as_then(cluster, left, server, programs());
}

/// Does the same using the `chatty` binary in the directory `client`.
#[track_caller]
fn assert_client_is_told_as_then(
    cluster: &TestCluster,
    left: ReleaseFixture,
    server: &str,
    client: &Path,
) {
    for RecordedQuery { who, arguments: asks, output: told, refused } in RecordedQuery::of(left) {
        let words: Vec<&str> = asks.iter().map(String::as_str).collect();
        let person = cluster.person(&who).on(server).with_programs(client);
        if let Some(why) = refused {
            let now = person.refused(&words);
            assert!(
                now.contains(&why),
                "{left:?}: {who} asks {server}: {asks:?}\n  {why}?\n  {now}"
            );
            continue;
        }
        let now = person.ok(&words);
        let same = now.len() == told.len() && now.iter().zip(&told).all(|(n, t)| is_as_then(n, t));
        assert!(same, "{left:?}: {who} asks {server}: {asks:?}\n  then {told:?}\n  now  {now:?}");
    }
}

/// Returns the room's messages at the time the released version was stopped.
fn texts_then(release: Release) -> Vec<String> {
    let of_room = |told: &RecordedQuery| {
        told.arguments.get(..2).is_some_and(|asks| asks == ["history", ROOM])
    };
    let told = RecordedQuery::of(release.data())
        .into_iter()
        .find(of_room)
        .expect("the room is in the listing")
        .output;
    told.iter().map(|message| text(message).to_owned()).collect()
}

#[test]
fn released_data_and_accounts_open_unchanged() {
    for release in Release::ALL {
        let cluster = TestCluster::from_fixture(release.data());
        // Start each server alone so that its answers come from its own disk.
        for server in cluster.names() {
            cluster.ok(&["start", &server]);
            assert_told_as_then(&cluster, release.data(), &server);
            cluster.ok(&["stop", &server]);
        }

        cluster.start_all();
        cluster.wait_converged();
        cluster.person("ann").ok(&["verify"]);
        // Karl was renamed from Carl and kicked from the room. The account reflects both.
        cluster.person("karl").say("tips", "the same karl");
        let tips = cluster.converged_history("tips");
        assert_eq!(
            tips.last().map(|tip| (&tip["nick"], text(tip))),
            Some((&"karl".into(), "the same karl"))
        );
    }
}

#[test]
fn format_3_data_opens_complete() {
    assert_every_disk_of_format_3_opens(ReleaseFixture::Format3);
}

#[test]
fn format_3_data_from_second_release_opens_complete() {
    assert_every_disk_of_format_3_opens(ReleaseFixture::SecondReleaseFormat3);
}

#[test]
fn format_4_data_opens_complete() {
    let cluster = TestCluster::from_fixture(ReleaseFixture::Format4);
    for server in cluster.names() {
        cluster.ok(&["start", &server]);
        assert_told_as_then(&cluster, ReleaseFixture::Format4, &server);
        let ann = cluster.person("ann").on(&server);
        let order = ann.ok(&["history", "bridge"]).pop().expect("the message with a file");
        assert_eq!(ann.download("bridge", order["mid"].as_str().expect("an ID")), b"two pots\n");
        cluster.ok(&["stop", &server]);
    }
    assert_backup_restores(ReleaseFixture::Format4);
}

fn assert_every_disk_of_format_3_opens(sample: ReleaseFixture) {
    for server in ["s1", "s2", "s3"] {
        // Start each server alone with the original account files, which no other server has
        // updated.
        let cluster = TestCluster::from_fixture(sample);
        cluster.ok(&["start", server]);
        assert_told_as_then(&cluster, sample, server);

        let ann = cluster.person("ann").on(server);
        let laptop = cluster.folder().join("laptop.id");
        let login = ["login", "ann", "--identity", path(&laptop)];
        let login = ann.run_with_input(&login, b"correct horse\n");
        assert!(login.status.success(), "{login:?}");

        // Two messages mention the user by name, and one of them is read. A keyword they chose will
        // also notify them.
        let session = Terminal::start(&ann);
        session.wait_for_unread("tips", "@1");
        session.type_text("/highlight\r");
        session.wait_for_text("samovar");
        session.type_text("/quit\r");
        session.assert_clean_exit();
    }
}

#[test]
fn released_outbox_is_sent_once() {
    for release in Release::ALL {
        let cluster = TestCluster::from_fixture(release.data());
        cluster.start_all();
        let file = cluster.folder().join("ann.outbox");

        let told = cluster.person("ann").ok(&["send", ROOM, "--stdin", "--state", path(&file)]);

        // Two were stored before the sender was killed, and two never reached a server.
        let left = ["under way 1", "under way 2", "nobody listens 1", "nobody listens 2"];
        let resent: BTreeSet<_> = told.iter().filter(|o| o["type"] == "resent").map(text).collect();
        assert_eq!(resent, BTreeSet::from(left), "{told:?}");
        let wanted =
            [texts_then(release), left[2..].iter().map(|line| (*line).to_owned()).collect()]
                .concat();
        let history = cluster.converged_history(ROOM);
        assert_eq!(history.iter().map(text).collect::<Vec<_>>(), wanted);
        assert_eq!(history.last().map(|line| &line["nick"]), Some(&"ann".into()));
    }
}

#[test]
fn released_backup_restores_cluster_after_total_loss() {
    for sample in [
        ReleaseFixture::Release,
        ReleaseFixture::SecondRelease,
        ReleaseFixture::SecondReleaseFormat3,
    ] {
        assert_backup_restores(sample);
    }
}

fn assert_backup_restores(sample: ReleaseFixture) {
    let cluster = TestCluster::from_fixture(sample);
    for server in cluster.names() {
        std::fs::remove_dir_all(cluster.server(&server).data()).expect("a disk to lose");
    }
    let (dir, backup) = (cluster.dir(), cluster.folder().join("backup"));
    let from = ["--from", path(&backup), "--dir", path(&dir)];
    let said = cluster.run_server_command_on("s1", "restore", &from).expect("restored");
    assert!(said.contains("from a backup of s1"), "{said}");
    for server in ["s2", "s3"] {
        let done = cluster.run_server_command(&["reissue", "--dir", path(&dir), server]);
        assert!(done.status.success(), "{done:?}");
    }

    cluster.start_all();
    cluster.wait_converged();
    for server in cluster.names() {
        assert_told_as_then(&cluster, sample, &server);
    }
}

#[test]
fn current_and_released_clients_and_servers_interoperate() {
    let samples = [
        (Release::First, ReleaseFixture::Release),
        (Release::Second, ReleaseFixture::SecondRelease),
        (Release::Second, ReleaseFixture::SecondReleaseFormat3),
    ];
    for (release, sample) in samples {
        let cluster = TestCluster::from_fixture(sample);
        let Some(released) = release.programs(cluster.folder()) else { return };
        let servers = cluster.run_all_of(&released);
        assert_told_as_then(&cluster, sample, "s1");

        drop(servers);
        cluster.start_all();
        assert_client_is_told_as_then(&cluster, sample, "s2", &released);
    }
}

/// Returns the executable of a server process.
fn program_of(cluster: &TestCluster, server: &str) -> PathBuf {
    std::fs::read_link(format!("/proc/{}/exe", cluster.pid(server))).expect("it runs")
}

/// Users of both versions send messages for `talk` before a rolling upgrade, during it, and for
/// `talk` afterwards. No message may be lost or duplicated.
fn replaced_one_by_one(release: Release, talk: Duration) {
    let cluster = TestCluster::down(3);
    let Some(released) = release.programs(cluster.folder()) else { return };
    let _servers = cluster.start_all_of(&released);
    let today = programs().canonicalize().expect("they are built");

    // One sender and one reader per version.
    let versions = [("released", &released), ("new", &today)];
    let person = |what: &str, (version, programs): (&str, &PathBuf)| {
        cluster.person(&format!("{version}-{what}")).with_programs(programs)
    };
    let tails = versions.map(|version| person("reader", version).tail(ROOM));
    let mut flows = versions.map(|version| person("writer", version).flow(ROOM));
    let mut sent = BTreeSet::new();
    let mut say = |flows: &mut [StreamSender; 2]| {
        let line = format!("line {}", sent.len());
        let number = flows[sent.len() % 2].send_line(&line);
        sent.insert(line);
        number
    };
    let first = say(&mut flows);
    flows[0].replicated(first);
    let mut say_while = |goes_on: &dyn Fn() -> bool| {
        while goes_on() {
            say(&mut flows);
            std::thread::sleep(Duration::from_millis(10));
        }
    };

    let began = Instant::now();
    say_while(&|| began.elapsed() < talk);
    std::thread::scope(|scope| {
        let replaced = scope.spawn(|| cluster.ok(&["rolling-restart"]));
        say_while(&|| !replaced.is_finished());
        replaced.join().expect("all are replaced");
    });
    let replaced = Instant::now();
    say_while(&|| replaced.elapsed() < talk);
    for server in cluster.names() {
        assert_eq!(program_of(&cluster, &server), today.join("chatty-server"), "{server}");
    }
    say(&mut flows);
    for flow in &mut flows {
        assert!(flow.finish().success(), "a line was not acknowledged: {}", flow.stderr());
    }

    let each_once = |what: &str, messages: &[Value]| {
        let texts: BTreeSet<_> = messages.iter().map(|message| text(message).to_owned()).collect();
        assert_eq!((texts.len(), &texts), (messages.len(), &sent), "{what}");
    };
    let history = cluster.converged_history(ROOM);
    each_once("the history", &history);
    for (tail, (version, _)) in tails.iter().zip(versions) {
        tail.wait_for_count(history.len());
        each_once(&format!("the {version} reader"), &tail.messages());
    }
}

#[test]
fn rolling_upgrade_under_load_causes_no_loss_or_duplicates() {
    replaced_one_by_one(Release::Second, Duration::ZERO);
}

#[test]
fn rolling_upgrade_from_first_release_under_load() {
    replaced_one_by_one(Release::First, Duration::ZERO);
}

mod long {
    use super::*;

    #[test]
    fn rolling_upgrade_during_two_minutes_of_load() {
        replaced_one_by_one(Release::Second, Duration::from_secs(60));
    }

    #[test]
    fn rolling_upgrade_from_first_release_during_two_minutes_of_load() {
        replaced_one_by_one(Release::First, Duration::from_secs(60));
    }
}
