//! `chatty export` and `chatty-server export`, and importing what they write.

mod deleted_member;
mod round_trip;

use std::fs;
use std::path::{Path, PathBuf};

use chatty_core::types::file::PIECE_BYTES;
use chatty_core::types::message::REACTORS_NAMED;
use chatty_tests::{TestCluster, TestUser, random_file, texts};
use serde_json::{Value, json};

const ROOM: &str = "deck";

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn path(path: &Path) -> &str {
    path.to_str().expect("a readable path")
}

fn records(export: &Path, kind: &str) -> Vec<Value> {
    let lines = fs::read_to_string(export.join("export.jsonl")).expect("a complete export");
    let records = lines.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    records.filter(|record| record["type"] == kind).collect()
}

fn export_cluster(cluster: &TestCluster) -> PathBuf {
    let folder = cluster.folder().join("all");
    cluster.run_server_command_on("s1", "export", &[path(&folder)]).expect("it succeeds");
    folder
}

fn export_as(cluster: &TestCluster, user: &TestUser) -> (PathBuf, Value) {
    let folder = cluster.folder().join(format!("export of {}", user.nick()));
    let summary = user.ok(&["export", path(&folder)]).remove(0);
    (folder, summary)
}

/// Messages as users see them, with replies by position, because an import changes all IDs.
fn without_ids(history: &[Value]) -> Vec<Value> {
    let position = |mid: &Value| history.iter().position(|message| message["mid"] == *mid);
    let strip = |message: &Value| {
        let retained =
            ["text", "time", "nick", "edited", "replies", "file"].map(|key| &message[key]);
        let reactions = message["reactions"].as_array().expect("a list").iter();
        let reactions = reactions.map(|it| json!([it["emoji"], it["count"], it["nicks"]]));
        let parents = ["reply_to", "thread"].map(|key| position(&message[key]));
        json!([retained, parents, Vec::from_iter(reactions)])
    };
    history.iter().map(strip).collect()
}

#[test]
fn export_imported_into_a_new_cluster_gives_the_same_history() {
    let old = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| old.user(nick));
    let question = ann.send(ROOM, "**who** has the\ncharts? 東京 \"\\");
    let root = text(&question["mid"]);
    let answer = bob.ok(&["send", ROOM, "me", "--reply-to", root]).remove(0);
    ann.ok(&["send", ROOM, "thanks", "--reply-to", text(&answer["mid"])]);
    bob.ok(&["edit", ROOM, text(&answer["mid"]), "I do"]);
    ann.ok(&["delete-message", ROOM, text(&ann.send(ROOM, "oops")["mid"])]);
    bob.ok(&["react", ROOM, root, "🎉"]);
    for number in 0..=REACTORS_NAMED {
        let user = old.user(&format!("user{number}"));
        user.ok(&["join", ROOM]);
        user.ok(&["react", ROOM, root, "👍"]);
    }
    let chart = random_file(old.folder(), "chart é.bin", 2 * PIECE_BYTES as u64 + 1);
    bob.ok(&["upload", ROOM, path(&chart), "here"]);
    let history = ann.ok(&["history", ROOM]);
    assert_eq!(history.len(), 4);

    let (by_user, summary) = export_as(&old, &ann);
    let counts = ["rooms", "messages", "files", "missing_files", "missing_reactions"];
    assert_eq!(counts.map(|key| summary[key].as_u64()), [1, 4, 1, 0, 0].map(Some));
    for export in [export_cluster(&old), by_user] {
        let new = TestCluster::up(1);
        let config = new.server("s1").config();
        let done =
            new.run_server_command(&["import", "chatty", path(&export), "--config", path(&config)]);
        assert!(done.status.success(), "{done:?}");
        let reader = new.user("reader");
        let imported = reader.ok(&["history", ROOM]);
        assert_eq!(without_ids(&imported), without_ids(&history));
        reader.assert_downloads(ROOM, text(&imported[3]["mid"]), &chart);
    }
}

#[test]
fn users_export_only_what_they_can_read() {
    let cluster = TestCluster::up(1);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.user(nick));
    eve.send(ROOM, "public");
    bob.ok(&["join", ROOM]);
    ann.ok(&["group", "bob", "--name", "crew"]);
    ann.send("crew", "private");
    ann.ok(&["room", "crew", "--listed"]);
    ann.ok(&["dm", "bob", "direct"]);
    let sorted = |export: &Path, kind, key| {
        let mut values: Vec<_> =
            records(export, kind).iter().map(|it| text(&it[key]).to_owned()).collect();
        values.sort();
        values
    };

    for export in [export_cluster(&cluster), export_as(&cluster, &bob).0] {
        assert_eq!(sorted(&export, "message", "text"), ["direct", "private", "public"]);
        assert_eq!(sorted(&export, "room", "kind"), ["direct", "private", "public"]);
        let closed = records(&export, "room").into_iter().filter(|room| room["kind"] != "public");
        assert!(closed.into_iter().all(|room| room["members"].as_array().map(Vec::len) == Some(2)));
    }
    let (export, _) = export_as(&cluster, &eve);
    assert_eq!(texts(&records(&export, "message")), ["public"]);
    assert_eq!(sorted(&export, "room", "name"), [ROOM]);
    assert!(eve.refused(&["export", path(&export)]).contains("not empty"));
    assert_eq!(records(&export, "message").len(), 1);
}

#[test]
fn damaged_file_is_reported_and_not_exported() {
    let cluster = TestCluster::up(1);
    cluster.user("ann").upload(ROOM, &random_file(cluster.folder(), "chart", 100));
    let stored = cluster.wait_for_files("s1", 1).remove(0);
    let mut bytes = fs::read(&stored).unwrap();
    bytes[50] ^= 1;
    fs::write(&stored, bytes).unwrap();

    let folder = cluster.folder().join("all");
    let summary = cluster.run_server_command_on("s1", "export", &[path(&folder)]).unwrap();
    assert!(
        summary.contains("1 message and 0 files from 1 conversation; 1 file left out"),
        "{summary}"
    );
    let file = &records(&folder, "message")[0]["file"];
    assert_eq!([&file["name"], &file["path"]], [&json!("chart"), &Value::Null]);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
}

#[test]
fn cluster_refuses_its_own_export() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.send(ROOM, "hello");
    let config = cluster.server("s1").config();
    for export in [export_cluster(&cluster), export_as(&cluster, &ann).0] {
        let done = cluster.run_server_command(&[
            "import",
            "chatty",
            path(&export),
            "--config",
            path(&config),
        ]);
        let is_explained =
            String::from_utf8_lossy(&done.stderr).contains("was made from this cluster");
        assert!(!done.status.success() && is_explained, "{done:?}");
    }
    assert_eq!(ann.ok(&["rooms"]).len(), 1);
}
