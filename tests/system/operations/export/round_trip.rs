//! Everything besides plain messages survives an export and an import.

use std::collections::BTreeSet;

use chatty_core::chat::features::account::favourites::SetFavourite;
use chatty_core::chat::features::profiles::{AddEmoji, SetPhoto};
use chatty_core::chat::features::room::archive::SetArchived;
use chatty_core::chat::features::room::defaults::SetDefaultRoom;
use chatty_core::chat::features::timeline::annotations::React;
use chatty_core::id::RoomId;

use super::*;
use crate::frontends::file_urls::support::{File, User};

const GIF: &[u8] =
    b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";
const EMAIL: &str = "dan@example.org";

fn import(cluster: &TestCluster, export: &Path) {
    let config = cluster.server("s1").config();
    let done =
        cluster.run_server_command(&["import", "chatty", path(export), "--config", path(&config)]);
    assert!(done.status.success(), "{done:?}");
}

/// An export's records with names and texts in place of IDs, which an import changes.
fn contents(export: &Path) -> BTreeSet<String> {
    let all = ["message", "room", "user", "emoji"].map(|kind| records(export, kind)).concat();
    let normalize = |record: &Value| {
        let mut line = record.to_string();
        for other in all.iter().filter(|other| other["id"].is_string()) {
            let label = other.get("text").unwrap_or(&other["name"]);
            line = line.replace(&other["id"].to_string(), &label.to_string());
        }
        let mut record: Value = serde_json::from_str(&line).expect("JSON");
        if let Some(Value::Array(members)) = record.get_mut("members") {
            members.sort_by_key(Value::to_string);
        }
        record.to_string()
    };
    all.iter().map(normalize).collect()
}

/// A chat that uses each feature once, and has an import of its own.
fn furnish(cluster: &TestCluster) -> [User<'_>; 3] {
    let earlier = cluster.folder().join("earlier.jsonl");
    let lines = [
        json!({"type": "export", "version": 1, "source": "forum"}),
        json!({"type": "user", "id": "d", "name": "dan", "full_name": "Dan Ito", "email": EMAIL}),
        json!({"type": "room", "id": "p", "kind": "public", "name": "forum", "members": ["d"]}),
        json!({"type": "room", "id": "r", "kind": "direct", "members": ["d", "eve"]}),
        json!({"type": "message", "room": "r", "id": "m", "author": "d", "time": "2020-01-01T00:00:00Z", "text": "psst"}),
    ];
    fs::write(&earlier, lines.map(|line| format!("{line}\n")).concat()).expect("our folder");
    import(cluster, &earlier);

    let [ann, bob, cid] = ["ann", "bob", "cid"].map(|nick| User::in_room(cluster, nick, ROOM));
    ann.ok(&["own", &cluster.owner_link()]);
    ann.ok(&["profile", "--name", "Ann Lee", "--title", "Cook", "--time-zone", "Asia/Tokyo"]);
    ann.request(&SetPhoto::new(Some(GIF.into())));
    ann.request(&AddEmoji::new("ahoy".into(), GIF.into()));
    ann.request(&SetDefaultRoom::new(RoomId::public(ROOM), true));
    bob.request(&SetFavourite::new(RoomId::public(ROOM), true));
    let sent = ann.ok(&["send", ROOM, "@bob look", "--urgent"]).remove(0);
    let root = text(&sent["mid"]);
    ann.ok(&["pin", ROOM, root]);
    bob.ok(&["send", ROOM, "in the thread", "--reply-to", root, "--thread-only"]);
    bob.ok(&["send", ROOM, "also in the room", "--reply-to", root]);
    let (voice, _) =
        bob.upload(ROOM, &File::new("voice.webm", *b"\x1a\x45\xdf\xa3webm").claiming("audio/webm"));
    ann.request(&React::new(voice, ":ahoy:".into(), true));
    ann.ok(&["send", "attic", "dust"]);
    ann.ok(&["room", "attic", "--section", "Old things"]);
    ann.request(&SetArchived::new(RoomId::public("attic"), true));
    assert_eq!(ann.ok(&["room", "attic"])[0]["archived"], true);
    let group = ann.ok(&["group", "bob", "cid"]).remove(0);
    ann.ok(&["send", text(&group["room"]), "the three of us"]);
    [ann, bob, cid]
}

#[test]
fn profiles_emoji_and_the_state_of_rooms_survive_an_export() {
    let old = TestCluster::up(1);
    let [ann, ..] = furnish(&old);
    let export = export_cluster(&old);
    let by_owner = old.folder().join("by owner");
    ann.ok(&["export", path(&by_owner)]);
    let [all, readable] =
        [&export, &by_owner].map(|it| contents(it).into_iter().collect::<String>());
    for expected in [
        r#""full_name":"Ann Lee""#,
        r#""full_name":"Dan Ito""#,
        r#""title":"Cook""#,
        r#""time_zone":"Asia/Tokyo""#,
        r#""photo":"files/"#,
        r#""name":"ahoy""#,
        r#""emoji":":ahoy:""#,
        r#""default":true"#,
        r#""archived":true"#,
        r#""section":"Old things""#,
        r#""pinned":true"#,
        r#""thread_only":true"#,
        r#""urgent_for":["bob"]"#,
        r#""media_type":"audio/webm""#,
    ] {
        assert_eq!([&all, &readable].map(|it| it.matches(expected).count()), [1, 1], "{expected}");
    }
    assert_eq!([&all, &readable].map(|it| it.matches(r#""kind":"direct""#).count()), [2, 1]);
    for private in [EMAIL, "psst", "favourite_of"] {
        assert!(all.contains(private) && !readable.contains(private), "{private}");
    }
    assert_eq!(
        fs::read(by_owner.join(text(&records(&by_owner, "emoji")[0]["path"]))).unwrap(),
        GIF
    );

    let new = TestCluster::up(1);
    import(&new, &export);
    assert_eq!(contents(&export_cluster(&new)), contents(&export));

    let robert = new.owner("robert");
    robert.ok(&["identity", "assign", "bob", "robert", "--yes"]);
    assert_eq!(texts(&robert.ok(&["pins", ROOM])), ["@bob look"]);
    assert_eq!(robert.ok(&["activity"]), [Value::Null; 0]);
    let own: String = contents(&export_as(&new, &robert).0).into_iter().collect();
    assert!(own.contains(r#""favourite_of":["robert"]"#) && own.contains("three of us"), "{own}");
}
