use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::record::{Message, RoomKind, Timestamp};
use crate::{Archive, Catalog, Format, Limits, Tally};

struct Export {
    catalog: Catalog,
    messages: Vec<Message>,
}

impl Export {
    fn read(path: &Path) -> Self {
        let archive = Archive::open(path, Format::Slack, Limits::default()).unwrap();
        let messages = archive.messages().map(Result::unwrap).collect();
        Self { catalog: archive.catalog().clone(), messages }
    }

    fn sample(name: &str) -> Self {
        let crate_folder = Path::new(env!("CARGO_MANIFEST_DIR"));
        Self::read(&crate_folder.join("../../tests/fixtures/slack-samples").join(name))
    }

    /// An export with these files, by path. Unless they replace its lists or set them to null,
    /// it has ann and #deck.
    fn of(files: &Value) -> Self {
        let lists = json!({"users.json": [{"id": "U1", "name": "ann"}], "channels.json": [{"id": "C1", "name": "deck"}]});
        let folder = TempDir::new().unwrap();
        let all = [&lists, files].into_iter().flat_map(|it| it.as_object().unwrap());
        for (path, content) in all.filter(|(path, _)| files.get(path) != Some(&Value::Null)) {
            let path = folder.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content.as_str().map_or_else(|| content.to_string(), str::to_owned))
                .unwrap();
        }
        Self::read(folder.path())
    }

    fn texts(&self) -> Vec<&str> {
        self.messages.iter().map(|message| &*message.text).collect()
    }

    fn paths(&self) -> Vec<&str> {
        self.messages.iter().filter_map(|message| message.file.as_ref()?.path.as_deref()).collect()
    }

    fn reactions(&self) -> Vec<&str> {
        self.messages.iter().flat_map(|it| &it.reactions).map(|it| &*it.emoji).collect()
    }
}

/// The count and the example of the reason that has these words.
fn counted<'a>(tally: &'a Tally, words: &str) -> (u64, &'a str) {
    let found = tally.iter().find(|(reason, ..)| reason.contains(words));
    found.map_or((0, ""), |(_, count, example)| (count, example))
}

#[test]
fn grid_has_the_organization_and_every_workspace() {
    assert_eq!(Export::sample("grid-one-team").texts(), ["direct", "for everyone", "in sales"]);
    let grid = Export::sample("grid");
    assert_eq!(grid.texts(), ["direct", "for everyone", "in dev", "in sales"]);
    assert_eq!((&*grid.catalog.source, grid.catalog.skipped.total()), ("slack:TG", 0));
}

#[test]
fn folder_belongs_only_to_a_channel_of_its_own_workspace() {
    let day = json!([{"user": "U1", "ts": "1.0", "text": "secret"}]);
    let export = Export::of(&json!({
        "users.json": null,
        "teams/a/users.json": [{"id": "U1"}],
        "teams/a/groups.json": [{"id": "G1", "name": "deck"}],
        "teams/a/deck/2024-05-01.json": day,
        "teams/b/deck/2024-05-01.json": day,
    }));
    let [message] = &export.messages[..] else { panic!() };
    assert_eq!(export.catalog.rooms[&message.room].kind, RoomKind::Private);
    assert_eq!(counted(&export.catalog.skipped, "not that of a listed channel").0, 1);
}

#[test]
fn whatever_is_not_imported_is_named() {
    let day = json!([{"user": "U1", "ts": "1.0", "text": "lost"}]);
    let Catalog { notes, skipped, .. } = Export::of(&json!({
        "canvases.json": [{}, {}], "lists.json": [], "readme.txt": 0, "extra/a": 0, "extra/b": 0,
        "deck/2024-05-01.json": "", "groups.json": "",
        "FC:F1:Plan/2024-05-01.json": day, "old/deck/2024-05-01.json": day,
        "deck/canvas_in_the_conversation.json": [{"mimetype": "application/vnd.slack-docs"}],
    }))
    .catalog;
    assert_eq!(counted(&notes, "canvas left out"), (2, "canvases.json"));
    assert_eq!(counted(&notes, "folder whose"), (2, "FC:F1:Plan/, old/deck/"));
    assert_eq!(counted(&notes, "nothing refers"), (3, "extra/a, readme.txt"));
    assert_eq!(counted(&notes, "is empty").0, 2);
    assert_eq!((notes.total(), skipped.iter().count()), (9, 3));
}

#[test]
fn files_are_found_in_every_layout() {
    let sample = Export::sample("files");
    assert_eq!(sample.texts(), ["the plan", "second"]);
    assert_eq!(sample.paths(), ["__uploads/F1/plan.txt", "files/attachments/F2-plan.txt"]);
    let paths = ["attachments/F1-a_.json", "deck/F2-a_.json", "__uploads/F3/2024-05-01.json"];
    let files = ["F1", "F2", "F3"].map(|id| json!({"id": id, "name": "a?.json"}));
    let export = Export::of(&json!({
        "deck/2024-05-01.json": [{"user": "U1", "ts": "1.0", "files": files}],
        paths[0]: 0, paths[1]: 0, paths[2]: 0, "__uploads/F3/.DS_Store": 0, "__avatars/U1/me.png": 0,
    }));
    assert_eq!(export.paths(), paths);
    assert_eq!(export.catalog.users["U1"].photo.as_deref(), Some("__avatars/U1/me.png"));
    assert_eq!((export.catalog.skipped.total(), export.catalog.notes.total()), (0, 0));
}

#[test]
fn missing_files_keep_their_text() {
    let expected = [
        "> Please pay by Friday.\n📎 [Invoice](https://team.example/files/U1/F1/plan.txt)",
        "📎 [plan.txt](https://team.example/files/U1/F1/plan.txt)\n```\nselect 1;\n```",
        "📎 [Budget](https://docs.example/d/7)",
        "📎 a file that Slack's free plan hides",
        "📎 a file that was deleted",
    ];
    let sample = Export::sample("file-text");
    assert_eq!(sample.texts(), expected);
    assert!(sample.catalog.downloads.is_empty());
}

#[test]
fn token_is_only_used_for_downloading() {
    let url = "https://files.example/a?t=xoxe-1";
    let files = json!([{"name": "a", "title": "Tides", "url_private": url}, {"name": "b", "mode": "external", "url_private": url}]);
    let export =
        Export::of(&json!({"deck/2024-05-01.json": [{"user": "U1", "ts": "1.0", "files": files}]}));
    assert_eq!(export.texts(), ["Tides\n📎 a\n📎 b"]);
    assert_eq!(export.catalog.downloads.values().map(|it| &it.url).collect::<Vec<_>>(), [url]);
}

#[test]
fn emoji_and_tables_are_converted() {
    let emoji = Export::sample("emoji");
    assert_eq!(emoji.texts(), ["了解です😄", "thanks🎉", "🙇‍♀️ 👨‍💻 🟩 🤷‍♂️ 🤠"]);
    assert_eq!(emoji.reactions(), ["👨‍💻", "🟩", "👍"]);
    let tables = ["Rota", "Pasted"].map(|title| format!("{title}:\nDay | Person\nMonday | Cleo"));
    assert_eq!(Export::sample("table").texts(), tables);
}

#[test]
fn custom_emoji_come_with_their_aliases() {
    let reactions = ["gull", "seagull", "aye"].map(|name| json!({"name": name, "users": ["U1"]}));
    let index = json!({"seagull": "alias:gull", "aye": {"alias_for": "+1"}, "far": "https://emoji.example/far.png"});
    for (file, index) in
        [("emoji.json", json!({"ok": true, "emoji": index})), ("index.json", index)]
    {
        let export = Export::of(&json!({
            "deck/2024-05-01.json": [{"user": "U1", "ts": "1.0", "text": ":seagull::aye:", "reactions": reactions}],
            "emojis/gull.png": 0, file: index,
        }));
        assert_eq!((export.texts(), export.reactions()), (vec![":gull:👍"], vec![":gull:", "👍"]));
        assert_eq!(export.catalog.emoji["gull"].path, "emojis/gull.png");
        assert_eq!(export.catalog.downloads.len(), 1);
    }
}

#[test]
fn people_have_distinct_names_and_their_addresses() {
    let sample = Export::sample("names");
    let names: Vec<_> = sample.messages.iter().map(|message| &message.name).collect();
    assert_eq!(names, ["Ann-Lee", "Sam-Park", "Sam-Diaz", "Eve-Stone", "Ann-Lee", "U8"]);
    assert_eq!([0, 4].map(|at| sample.texts()[at]), ["hi @Sam-Park @Sam-Diaz", "hi @Eve-Stone"]);
    let diaz = &sample.catalog.users["U3"];
    assert_eq!(
        (&*diaz.full_name, &*diaz.email, diaz.deactivated),
        ("Sam Diaz", "diaz@example.org", true)
    );
}

#[test]
fn source_survives_being_outnumbered_by_another_organization() {
    let [before, after] = ["connect-1", "connect-2"].map(Export::sample);
    assert_eq!([before.catalog.source, after.catalog.source], ["slack:TOWN"; 2]);
    assert_eq!(before.messages, after.messages);
    assert_eq!(after.catalog.other_sources, ["slack:TCLIENT"]);
    assert_eq!(counted(&after.catalog.notes, "external member"), (3, "client0"));
}

#[test]
fn archived_channel_keeps_its_pins() {
    let sample = Export::sample("archived");
    let room = &sample.catalog.rooms["C1"];
    assert_eq!(
        (room.archived, &*room.topic, sample.messages[0].pinned),
        (true, "Topic · Purpose", true)
    );
    let export = Export::of(&json!({
        "channels.json": [{"id": "C1", "name": "deck", "pins": [{"id": "1.0"}, {"id": "F1"}, {"id": "0.5"}]}],
        "deck/2024-05-01.json": [
            {"user": "U1", "ts": "1.0", "text": "listed"},
            {"user": "U1", "ts": "2.0", "file": {"id": "F1"}},
            {"user": "U1", "ts": "3.0", "text": "elsewhere", "pinned_to": ["C2"]},
        ],
    }));
    assert_eq!(export.messages.iter().map(|it| it.pinned).collect::<Vec<_>>(), [true, true, false]);
    assert_eq!(counted(&export.catalog.notes, "pin left out").0, 1);
}

#[test]
fn replies_name_their_thread_even_if_its_start_is_missing() {
    let root = Export::sample("delta-1").messages.remove(0).id;
    for (name, count) in [("delta-2", 1), ("orphans", 2), ("huddle", 1)] {
        let is_reply = |it: &&Message| it.thread_only && it.reply_to.as_ref() == Some(&root);
        assert_eq!(Export::sample(name).messages.iter().filter(is_reply).count(), count, "{name}");
    }
    assert_eq!(Export::sample("huddle").texts(), ["📞 A huddle started", "notes from the call"]);
    let broadcast = json!({"user": "U1", "ts": "2.0", "text": "all", "subtype": "thread_broadcast", "thread_ts": "1.0", "root": {"user": "U2"}});
    let reply = Export::of(&json!({"deck/2024-05-01.json": [broadcast]})).messages.remove(0);
    assert_eq!(
        (reply.thread_only, reply.thread_start),
        (false, Some(("U2".into(), Timestamp(1000))))
    );
}
