//! The methods that describe rooms and users honour their arguments, and return true fields.

use chatty_tests::{Terminal, TestCluster, http_request};
use serde_json::{Value, json};

#[test]
fn rooms_and_users_are_described_truly() {
    let cluster = TestCluster::up(1);
    let ann = cluster.owner("ann");
    let bob = cluster.user("bob");
    ann.ok(&["join", "old"]);
    ann.send("old", "about to close");
    let terminal = Terminal::start(&ann);
    terminal.wait_for_text("about to close");
    terminal.send("/room archive");
    terminal.wait_for_text("archived");
    assert!(ann.refused(&["send", "old", "hello"]).contains("archived"));

    ann.ok(&["join", "ops"]);
    bob.ok(&["join", "tea"]);
    bob.ok(&["new", "den", "--private"]);
    ann.ok(&["chat-name", "Acme"]);
    let app = ann.ok(&["app", "create", "deploy"]).remove(0);
    ann.ok(&["app", "add", "deploy", "ops"]);

    let header = format!("Authorization: Bearer {}", app["bot_token"].as_str().unwrap());
    let call = |method: &str, body: Value| {
        let url = format!("{}/api/{method}", cluster.web_address("s1"));
        http_request("POST", &url, &[&header], body.to_string().as_bytes()).ok()
    };
    let names = |method: &str, body: Value| {
        let list = call(method, body);
        let channels = list["channels"].as_array().unwrap().iter();
        let mut names: Vec<_> = channels.map(|room| room["name"].as_str().unwrap()).collect();
        names.sort_unstable();
        names.join(" ")
    };

    let users = call("users.list", json!({}));
    let user = |nick: &str| {
        users["members"]
            .as_array()
            .unwrap()
            .iter()
            .find(|user| user["name"] == nick)
            .unwrap()
            .clone()
    };
    assert_eq!([&user("ann")["is_admin"], &user("ann")["is_owner"]], [true, true]);
    assert_eq!([&user("bob")["is_admin"], &user("bob")["is_owner"]], [false, false]);
    assert_eq!(call("auth.test", json!({}))["team"], "Acme");

    let bob = user("bob")["id"].clone();
    let of_bob = json!({ "user": bob, "types": "public_channel,private_channel" });
    assert_eq!(names("users.conversations", of_bob), "tea");
    assert_eq!(names("users.conversations", json!({})), "ops");
    assert_eq!(names("conversations.list", json!({})), "old ops tea");
    assert_eq!(names("conversations.list", json!({ "exclude_archived": true })), "ops tea");

    let nobody = "U00000000000000000000000001";
    for (method, body, code) in [
        ("users.conversations", json!({ "user": nobody }), "user_not_found"),
        ("conversations.list", json!({ "types": "public" }), "invalid_types"),
        ("conversations.list", json!({ "cursor": "next" }), "invalid_cursor"),
        ("conversations.info", json!({ "channel": nobody }), "channel_not_found"),
        ("conversations.open", json!({ "users": bob, "prevent_creation": 1 }), "channel_not_found"),
        ("team.info", json!({ "team": "T1" }), "team_not_found"),
    ] {
        assert_eq!(call(method, body)["error"], code, "{method}");
    }

    let room = call("conversations.create", json!({ "name": "incident" }))["channel"]["id"].clone();
    let forced = json!({ "channel": room, "users": [nobody, bob], "force": true });
    let invited = call("conversations.invite", forced);
    assert_eq!(invited["channel"]["num_members"], 3, "{invited}");
    assert_eq!(
        invited["errors"],
        json!([{ "user": nobody, "ok": false, "error": "user_not_found" }])
    );
}
