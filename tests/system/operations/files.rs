//! Attachments under `verify`, changes of the servers, backups, erasure and full disks.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use chatty_tests::volumes::{SMALL_RESERVE_MIB, Volume, move_onto_small};
use chatty_tests::{
    LONG, Marker, TestCluster, TestUser, eventually, http_get, random_file, system,
};
use serde_json::{Value, json};

use super::adoption::succeeds;

const ROOM: &str = "lobby";
/// Three pieces.
const SIZE: u64 = 1_200_000;

/// A file that ann has uploaded through s1.
struct Upload {
    mid: String,
    original: PathBuf,
}

impl Upload {
    #[track_caller]
    fn new(cluster: &TestCluster, name: &str, size: u64) -> Self {
        let original = random_file(cluster.folder(), name, size);
        Self { mid: cluster.user("ann").on("s1").upload(ROOM, &original), original }
    }

    #[track_caller]
    fn assert_downloads(&self, user: &TestUser) {
        user.assert_downloads(ROOM, &self.mid, &self.original);
    }

    /// Waits until a server's own disk has a good and whole copy, and returns it.
    #[track_caller]
    fn wait_on(&self, cluster: &TestCluster, server: &str) -> PathBuf {
        let content = fs::read(&self.original).expect("the original");
        let is_copy = |file: &PathBuf| {
            file.extension().is_none() && fs::read(file).is_ok_and(|it| it.starts_with(&content))
        };
        eventually(&format!("{server} has {}", self.original.display()), LONG, || {
            let files = cluster.stored_files(server);
            files.iter().find(|file| is_copy(file)).cloned().ok_or_else(|| format!("{files:?}"))
        })
    }
}

fn path(path: &Path) -> &str {
    path.to_str().expect("a readable path")
}

fn flip(file: &Path, at: u64) {
    let file = File::options().read(true).write(true).open(file).expect("the file is there");
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).expect("it is long enough");
    file.write_all_at(&[byte[0] ^ 0x10], at).expect("it is writable");
}

/// Waits until `status` counts a server's files like this.
#[track_caller]
fn wait_for_count(cluster: &TestCluster, server: &str, key: &str, count: u64) {
    eventually(&format!("{key} is {count} on {server}"), LONG, || {
        let status = cluster.status_of(server);
        (status["files"][key] == count).then_some(()).ok_or_else(|| status.to_string())
    });
}

/// Starts three servers. These have space for messages, but not for files.
fn up_without_file_space<const N: usize>(servers: [&str; N]) -> (TestCluster, [Volume; N]) {
    let cluster = TestCluster::up(3);
    cluster.ok(&["down"]);
    let volumes = servers.map(|server| {
        let volume = move_onto_small(&cluster.server(server)).expect("run the tests as root");
        volume.fill(SMALL_RESERVE_MIB * 7 / 4).expect("it is nearly full");
        volume
    });
    cluster.start_all();
    (cluster, volumes)
}

#[test]
fn flipped_bit_in_a_file_is_never_served_and_is_repaired() {
    let cluster = TestCluster::up(3);
    let upload = Upload::new(&cluster, "deck.bin", SIZE);
    flip(&upload.wait_on(&cluster, "s2"), SIZE / 2);

    upload.assert_downloads(&cluster.user("bob").on("s2"));

    // The server noticed, and not only the client.
    cluster.wait_for_log("s2", "the damage", |line| line.contains("does not match its hash"));
    upload.wait_on(&cluster, "s2");
}

#[test]
fn verify_reports_damaged_and_vanished_files_which_are_then_repaired() {
    let cluster = TestCluster::up(3);
    // It takes more than one step to check.
    let large = Upload::new(&cluster, "large.bin", 8_000_000);
    let small = Upload::new(&cluster, "small.bin", 100);
    for server in cluster.names() {
        cluster.wait_for_files(&server, 2);
    }
    let ann = cluster.user("ann");
    let counts = json!({"count": 2, "bytes": 8_000_100, "to_fetch": 0, "incomplete": 0});
    assert_eq!(ann.ok(&["verify"])[1]["files"], counts);
    let copy = large.wait_on(&cluster, "s2");
    flip(&copy, 5);
    flip(&copy, 7_999_999);
    flip(&small.wait_on(&cluster, "s2"), 5);
    fs::remove_file(small.wait_on(&cluster, "s3")).expect("the folder is ours");

    let ran = ann.run(&["verify"]);

    assert!(ran.errors.contains("not verified: the disk of s2, s3"), "{ran:?}");
    let reason = |nth: usize| ran.objects[nth]["reason"].as_str().unwrap_or_default();
    assert!(reason(2).starts_with("2 files are damaged"), "{ran:?}");
    assert!(reason(3).starts_with("1 file is damaged"), "{ran:?}");
    for server in cluster.names() {
        large.wait_on(&cluster, &server);
        small.wait_on(&cluster, &server);
        assert!(!cluster.log_of(&server).contains("DAMAGED"), "the database needs no repair");
    }
    ann.ok(&["verify"]);
}

#[test]
fn lost_files_are_reported_until_they_come_back_or_are_deleted() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let upload = Upload::new(&cluster, "deck.bin", SIZE);
    cluster.user("bob").send(ROOM, "hello");
    let direct_mid = ann.upload("@bob", &random_file(cluster.folder(), "direct.bin", 100));
    for server in cluster.names() {
        cluster.wait_for_files(&server, 2);
    }
    let copy = upload.wait_on(&cluster, "s2");
    let saved = cluster.folder().join("saved");
    fs::copy(&copy, &saved).expect("the folder is ours");
    for server in cluster.names() {
        for file in cluster.stored_files(&server) {
            flip(&file, 5);
        }
    }

    // Anyone can run `verify`, so it only counts the file in the direct conversation.
    let assert_lost = |count: u64, listed: &Value| {
        eventually("verify reports the lost files", LONG, || {
            let ran = ann.run(&["verify"]);
            let lost = ran.objects.iter().find(|object| object["type"] == "lost");
            let is_reported =
                lost.is_some_and(|lost| lost["count"] == count && lost["files"] == *listed);
            (is_reported && !ran.status.success()).then_some(()).ok_or_else(|| format!("{ran:?}"))
        });
    };
    let listed = json!([{"room": ROOM, "mid": upload.mid}]);
    assert_lost(2, &listed);
    cluster.wait_for_log("s1", "the lost file", |line| {
        line.contains(&direct_mid) && line.contains("is lost")
    });
    eventually("health reports the loss", LONG, || {
        let ran = ann.run(&["health"]);
        let mut problems = ran.objects[0]["problems"].as_array().into_iter().flatten();
        let is_reported = problems.any(|problem| problem["code"] == "files_lost");
        is_reported.then_some(()).ok_or_else(|| format!("{ran:?}"))
    });

    cluster.ok(&["down"]);
    cluster.start_all();
    cluster.wipe("s3");
    cluster.wait_linked();
    assert_lost(2, &listed);
    let target = cluster.folder().join("downloaded");
    let on_wiped = cluster.user("ann").on("s3");
    let refused = on_wiped.refused(&["download", ROOM, &upload.mid, "-o", path(&target)]);
    assert!(refused.contains("the file is lost"), "{refused}");

    // One file comes back, as from a backup.
    cluster.ok(&["stop", "s2"]);
    fs::copy(&saved, &copy).expect("the folder is ours");
    cluster.start_all();
    assert_lost(1, &json!([]));
    upload.assert_downloads(&ann);

    ann.ok(&["delete-message", "@bob", &direct_mid]);
    eventually("verify passes", LONG, || {
        let ran = ann.run(&["verify"]);
        ran.status.success().then_some(()).ok_or_else(|| format!("{ran:?}"))
    });
}

#[test]
fn lost_files_are_listed_only_for_full_members_if_there_are_external_ones() {
    let cluster = TestCluster::up(1);
    let [ann, xan, stranger] = [cluster.owner("ann"), cluster.user("xan"), cluster.user("sam")];
    let upload = Upload::new(&cluster, "a.bin", SIZE);
    let copy = upload.wait_on(&cluster, "s1");
    ann.ok(&["join", "parents"]);
    system::output(&mut cluster.server("s1").command(&["config", "set", "guests", "no"])).unwrap();
    let invitation = ann.ok(&["invite", "parents", "--external"]).remove(0);
    xan.ok(&["accept", invitation["links"][0].as_str().unwrap()]);
    flip(&copy, 5);

    let listed_for = |user: &TestUser| {
        eventually("verify reports the lost file", LONG, || {
            let ran = user.run(&["verify"]);
            let lost = ran.objects.iter().find(|object| object["type"] == "lost");
            lost.map(|lost| lost["files"].clone()).ok_or_else(|| format!("{ran:?}"))
        })
    };
    assert_eq!(listed_for(&ann), json!([{"room": ROOM, "mid": upload.mid}]));
    assert_eq!(listed_for(&xan), json!([]));
    assert_eq!(listed_for(&stranger), json!([]));
}

#[test]
fn damaged_only_copy_is_left_out_of_a_backup_and_reported() {
    let cluster = TestCluster::with_fixed_list(1);
    let damaged = Upload::new(&cluster, "a.bin", SIZE);
    let good = Upload::new(&cluster, "b.bin", 9);
    flip(&damaged.wait_on(&cluster, "s1"), SIZE - 1);
    let config = cluster.server("s1").config();
    let backup = cluster.folder().join("backup");

    let done =
        cluster.run_server_command(&["backup", "--config", path(&config), "--out", path(&backup)]);

    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success() && errors.contains("not in the backup (1 of 2)"), "{done:?}");
    let ann = cluster.user("ann");
    // The first run finds the damage, and the second must still know of it.
    for _ in 0..2 {
        let refused = ann.refused(&["verify"]);
        assert!(refused.contains("1 file is lost"), "{refused}");
    }
    wait_for_count(&cluster, "s1", "incomplete", 1);
    restore(&cluster, &backup).expect("it is restored");
    cluster.start_all();
    good.assert_downloads(&ann);
    wait_for_count(&cluster, "s1", "incomplete", 1);
}

/// Stops the cluster, and replaces the data of s1.
fn restore(cluster: &TestCluster, backup: &Path) -> Result<String, String> {
    cluster.ok(&["down"]);
    let data = cluster.server("s1").data();
    let dir = cluster.dir();
    if data.exists() {
        fs::remove_dir_all(data).expect("the folder is ours");
    }
    cluster.run_server_command_on("s1", "restore", &["--from", path(backup), "--dir", path(&dir)])
}

#[test]
fn backups_contain_the_files_of_live_messages() {
    let cluster = TestCluster::with_fixed_list(1);
    let ann = cluster.user("ann");
    let retained = [Upload::new(&cluster, "deck.bin", SIZE), Upload::new(&cluster, "empty.bin", 0)];
    ann.ok(&["delete-message", ROOM, &Upload::new(&cluster, "gone.bin", 100).mid]);
    let backups = ["running", "stopped"].map(|name| {
        let backup = cluster.folder().join(name);
        let summary = cluster.run_server_command_on("s1", "backup", &["--out", path(&backup)]);
        assert!(summary.as_ref().is_ok_and(|it| it.contains("and 2 files")), "{summary:?}");
        cluster.ok(&["down"]);
        backup
    });

    flip(&backups[0], SIZE / 2);
    let refused = restore(&cluster, &backups[0]).expect_err("it is damaged");
    assert!(refused.contains("an attachment does not match its hash"), "{refused}");
    flip(&backups[0], SIZE / 2);
    restore(&cluster, &backups[0]).expect("it is restored");
    cluster.start_all();
    retained.iter().for_each(|upload| upload.assert_downloads(&ann));

    cluster.ok(&["down"]);
    let home = cluster.folder().join("new");
    let address = format!("127.0.0.1:{}", cluster.base_port());
    let recover = ["recover", "--new-keys", "--from", path(&backups[1]), "--dir", path(&home)];
    let done = cluster.run_server_command(&[&recover[..], &["--address", &address]].concat());
    let output = String::from_utf8_lossy(&done.stdout);
    let url = output.split_whitespace().find(|word| word.starts_with("chatty://"));
    let bob = cluster.user("bob").at(url.unwrap_or_else(|| panic!("{done:?}")));
    retained.iter().for_each(|upload| upload.assert_downloads(&bob));
}

#[test]
fn repairing_and_purging_the_database_keep_the_files() {
    let cluster = TestCluster::up(1);
    let upload = Upload::new(&cluster, "deck.bin", SIZE);
    cluster.user("ann").send(ROOM, "later");
    cluster.ok(&["down"]);
    fs::write(cluster.server("s1").data().join("db.damage-noted"), "a test\n").expect("a file");
    cluster.start_all();
    assert!(cluster.log_of("s1").contains("repaired: "));
    cluster.wait_for_log("s1", "the repair's end", |line| line.contains("nothing left to recover"));
    eventually("the purge succeeds", LONG, || cluster.run_server_command_on("s1", "purge", &[]));
    cluster.ok(&["down"]);
    cluster.start_all();

    upload.assert_downloads(&cluster.user("ann"));
    assert_eq!(cluster.status_of("s1")["files"]["count"], 1);
}

#[test]
fn wiped_server_fetches_the_files_that_nobody_asks_for() {
    let cluster = TestCluster::up(3);
    let uploads: Vec<_> =
        (1..=10).map(|n| Upload::new(&cluster, &format!("{n}"), n * 70_000)).collect();
    cluster.wait_for_files("s2", uploads.len());
    cluster.wipe("s1");
    cluster.wait_linked();

    uploads.iter().for_each(|upload| drop(upload.wait_on(&cluster, "s1")));
    cluster.user("ann").ok(&["verify"]);
}

#[test]
fn files_move_to_a_new_server_before_the_only_old_one_is_removed() {
    let cluster = TestCluster::with_fixed_list(1);
    let uploads = [Upload::new(&cluster, "a.bin", 5 * SIZE), Upload::new(&cluster, "b.bin", 100)];

    succeeds(&cluster, &["up", "--add"]);
    succeeds(&cluster, &["up", "--remove", "s1"]);

    assert_eq!(cluster.status_of("s2")["files"]["incomplete"], 0);
    uploads.iter().for_each(|upload| upload.assert_downloads(&cluster.user("bob").on("s2")));
}

#[test]
fn nearly_full_disk_refuses_files_while_chat_goes_on_and_fetches_them_later() {
    let (cluster, [volume]) = up_without_file_space(["s3"]);
    let ann = cluster.user("ann").on("s3");
    let port = cluster.base_port() + 2;
    let original = random_file(cluster.folder(), "deck.bin", SIZE);

    // The upload moves to a server with space.
    let ran = ann.run(&["upload", ROOM, path(&original)]);
    assert!(ran.status.success() && ran.errors.contains("disk is nearly full"), "{ran:?}");
    let upload = Upload { mid: ran.objects[0]["mid"].as_str().unwrap().to_owned(), original };

    assert_eq!(ann.send(ROOM, "still here")["server"], "s3");
    wait_for_count(&cluster, "s3", "to_fetch", 1);
    let (_, metrics) = http_get(port, "/metrics", &[]).expect("a response");
    assert!(metrics.contains("\nchatty_files_to_fetch{server=\"s3\"} 1\n"), "{metrics}");
    let verified = ann.run(&["verify"]);
    assert_eq!(verified.objects[0]["reason"], "s3 has yet to fetch 1 file", "{verified:?}");
    let problems = ann.run(&["health"]).objects[0]["problems"].clone();
    let is_expected = |it: &Value| it["code"] == "no_space_for_files" && it["server"] == "s3";
    assert!(problems.as_array().expect("a list").iter().any(is_expected), "{problems}");
    upload.assert_downloads(&cluster.user("bob").on("s2"));

    volume.empty().expect("it was filled");
    upload.wait_on(&cluster, "s3");
    cluster.ok(&["down"]);
}

#[test]
fn upload_is_refused_if_no_server_has_space() {
    let (cluster, _volumes) = up_without_file_space(["s1", "s2", "s3"]);
    let refused = cluster.user("ann").refused(&[
        "upload",
        ROOM,
        path(&random_file(cluster.folder(), "no", SIZE)),
    ]);
    assert!(refused.contains("disk is nearly full"), "{refused}");
    cluster.ok(&["down"]);
}

#[test]
fn removal_that_waits_for_a_full_disk_says_so() {
    let (cluster, _volumes) = up_without_file_space(["s2"]);
    Upload::new(&cluster, "deck.bin", SIZE);
    let log = cluster.folder().join("progress");
    let mut removal = std::process::Command::new(chatty_tests::programs().join("chatty-server"))
        .args(["remove", "s3", "--config", path(&cluster.server("s1").config())])
        .stderr(File::create(&log).unwrap())
        .spawn()
        .unwrap();
    eventually("the progress names the cause", LONG, || {
        let progress = fs::read_to_string(&log).unwrap();
        progress.contains("space").then_some(()).ok_or(progress)
    });
    removal.kill().unwrap();
    removal.wait().unwrap();
    cluster.ok(&["down"]);
}

#[test]
fn drain_waits_until_the_other_servers_have_the_files() {
    let (cluster, [volume]) = up_without_file_space(["s3"]);
    let upload = Upload::new(&cluster, "deck.bin", SIZE);
    let drain = |limit| cluster.run_server_command_on("s1", "drain", &["--limit", limit]);

    let refused = drain("1").expect_err("only s2 would have the file");
    assert!(refused.contains("1 file"), "{refused}");

    volume.empty().expect("it was filled");
    drain("60").expect("s3 fetches the file");
    assert!(matches!(&cluster.stored_files("s3")[..], [file] if file.extension().is_none()));
    upload.assert_downloads(&cluster.user("bob").on("s3"));
    cluster.ok(&["down"]);
}

/// A file whose name and content must be erased with its message.
struct MarkedFile {
    mid: String,
    markers: [Marker; 2],
}

impl MarkedFile {
    #[track_caller]
    fn upload(cluster: &TestCluster, user: &TestUser, room: &str) -> Self {
        let markers = [Marker::random(), Marker::random()];
        let file = cluster.folder().join(format!("{}.txt", markers[0].as_str()));
        fs::write(&file, markers[1].as_str()).expect("the folder is ours");
        let mid = user.upload(room, &file);
        markers.iter().for_each(|marker| marker.wait_until_stored(cluster));
        Self { mid, markers }
    }

    #[track_caller]
    fn assert_erased(&self, cluster: &TestCluster) {
        self.markers.iter().for_each(|marker| marker.assert_erased(cluster));
    }
}

#[test]
fn files_of_deleted_messages_rooms_and_accounts_are_erased_with_their_names() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s1");
    let retained = Upload::new(&cluster, "kept.bin", 100);
    let files = [(&ann, ROOM), (&ann, "plans"), (&bob, ROOM), (&bob, "@ann")]
        .map(|(user, room)| MarkedFile::upload(&cluster, user, room));

    ann.ok(&["delete", "plans"]);
    cluster.ok(&["kill", "s3"]);
    ann.ok(&["delete-message", ROOM, &files[0].mid]);
    bob.ok(&["delete-account", "--messages", "--yes"]);

    // The bytes need no purge.
    cluster.wait_for_files("s2", 1);
    cluster.start_all();
    cluster.wait_converged();
    cluster.purge();
    files.iter().for_each(|file| file.assert_erased(&cluster));
    for server in cluster.names() {
        assert_eq!(cluster.stored_files(&server), [retained.wait_on(&cluster, &server)]);
        assert_eq!(cluster.status_of(&server)["files"]["bytes"], 100);
    }
}

#[test]
fn expired_file_is_erased_with_its_name() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let file = MarkedFile::upload(&cluster, &ann, ROOM);
    ann.send(ROOM, "the newest");
    ann.ok(&["retention", ROOM, "--messages", "1"]);
    // A cutoff stays behind the allowed clock skew.
    eventually("a purge applies retention", LONG, || {
        cluster.purge();
        let history = ann.history(ROOM);
        if history == ["the newest"] { Ok(()) } else { Err(format!("{history:?}")) }
    });
    file.assert_erased(&cluster);
}
