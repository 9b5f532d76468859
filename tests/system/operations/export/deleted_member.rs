//! A group conversation stays one after an export and an import, even if a member was deleted.

use super::{TestCluster, export_cluster, path, records, text};

#[test]
fn group_with_a_deleted_member_is_not_exported_as_the_direct_messages_of_the_others() {
    let old = TestCluster::up(1);
    let [ann, bob, cid] = ["ann", "bob", "cid"].map(|nick| old.user(nick));
    for user in [&ann, &bob, &cid] {
        user.ok(&["join", "lobby"]);
    }
    let group = ann.ok(&["group", "bob", "cid"]).remove(0);
    ann.ok(&["send", text(&group["room"]), "the three of us"]);
    cid.ok(&["delete-account", "--yes"]);
    let export = export_cluster(&old);

    let new = TestCluster::up(1);
    let config = new.server("s1").config();
    let done =
        new.run_server_command(&["import", "chatty", path(&export), "--config", path(&config)]);
    assert!(done.status.success(), "{done:?}");

    for folder in [export, export_cluster(&new)] {
        let messages = records(&folder, "message");
        let rooms = records(&folder, "room");
        let room = rooms.iter().find(|room| room["id"] == messages[0]["room"]).expect("its room");
        let member_count = room["members"].as_array().expect("a list").len();
        assert!(room["kind"] == "private" || member_count == 3, "{room}");
    }
}
