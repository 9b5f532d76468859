//! External members on the command line, in the HTTP API and on IRC. The access explorer tries every request.

use std::fs;

use chatty_tests::{IrcClient, TestCluster, TestUser, http_request, system};
use serde_json::{Value, json};

pub(super) fn set_guests(cluster: &TestCluster, value: &str) -> Result<String, String> {
    system::output(&mut cluster.server("s1").command(&["config", "set", "guests", value]))
}

fn names(user: &TestUser) -> String {
    Value::from(user.ok(&["rooms"])).to_string()
}

#[test]
fn external_member_sees_one_public_room_in_every_interface() {
    let cluster = TestCluster::up_with_irc(1);
    let [ann, bob, xan] = [cluster.owner("ann"), cluster.user("bob"), cluster.user("xan")];
    ann.ok(&["join", "parents"]);
    bob.ok(&["join", "staff"]);
    bob.send("staff", "salaries");
    assert!(ann.refused(&["invite", "parents", "--external"]).contains("Anyone can join"));
    set_guests(&cluster, "no").unwrap();
    let invitation = ann.ok(&["invite", "parents", "--external"]).remove(0);
    ann.ok(&["invite", "parents"]);
    let listed = ann.ok(&["invitations"]);
    let marked = listed.iter().filter(|row| row["external"] == true).map(|row| &row["id"]);
    assert_eq!(marked.collect::<Vec<_>>(), [&invitation["id"]], "{listed:?}");
    xan.ok(&["accept", invitation["links"][0].as_str().unwrap()]);
    assert!(set_guests(&cluster, "yes").unwrap_err().contains("has external members"));

    xan.send("parents", "hello");
    xan.ok(&["dm", "ann", "hello"]);
    assert!(names(&xan).contains("parents") && !names(&xan).contains("staff"));
    assert!(!Value::from(cluster.status()).to_string().contains("staff"));
    for command in [&["join"][..], &["who"], &["history"]] {
        let outcome = |room| {
            let result = xan.run(&[command, &[room]].concat());
            format!("{:?} {:?} {}", result.status, result.objects, result.errors)
                .replace(room, "ROOM")
        };
        assert_eq!(outcome("staff"), outcome("nowhere"));
    }
    assert!(xan.refused(&["dm", "bob", "hello"]).contains("no user is named"));
    assert!(bob.refused(&["dm", "xan", "hello"]).contains("people in their rooms"));
    assert!(ann.refused(&["op", "parents", "xan"]).contains("can't have a role"));

    let token = xan.ok(&["token", "create", "test"]).remove(0);
    let authorization = format!("Authorization: Bearer {}", token["token"].as_str().unwrap());
    let get = |path: &str| {
        http_request(
            "GET",
            &format!("{}/api/v1{path}", cluster.web_address("s1")),
            &[&authorization],
            b"",
        )
    };
    let users = get("/users").ok();
    let users =
        users["users"].as_array().unwrap().iter().map(|it| json!([it["nick"], it["external"]]));
    assert_eq!(Value::from_iter(users), json!([["ann", false], ["xan", true]]));
    assert_eq!(get("/rooms/staff/messages").status, 404);

    assert!(xan.run_with_input(&["register"], b"correct horse").status.success());
    let mut irc = IrcClient::connect(cluster.irc_address("s1"));
    let mut lines = irc.log_in("xan", "correct horse", "");
    for command in ["LIST", "WHO *", "NAMES", "WHOIS ann"] {
        lines.extend(irc.command(command));
    }
    let seen = format!("{lines:?}");
    assert!(
        seen.contains("#parents") && !seen.contains("staff") && !seen.contains("bob"),
        "{seen}"
    );

    ann.ok(&["add", "staff", "xan"]);
    xan.ok(&["join", "staff"]);
    assert_eq!(xan.history("staff"), ["salaries"]);
}

#[test]
fn guest_of_an_import_becomes_an_external_member() {
    let cluster = TestCluster::up(1);
    let ann = cluster.owner("ann");
    set_guests(&cluster, "no").unwrap();
    let export = cluster.folder().join("slack");
    fs::create_dir_all(export.join("project")).unwrap();
    let user = |id, name, is_guest| json!({"id": id, "name": name, "team_id": "T1", "is_restricted": is_guest});
    let channel = |id, name, members: &[&str]| json!({"id": id, "name": name, "creator": "U1", "members": members});
    for (file, content) in [
        ("users.json", json!([user("U1", "eva", false), user("U2", "gil", true)])),
        (
            "channels.json",
            json!([channel("C1", "project", &["U1", "U2"]), channel("C2", "staff", &["U1"])]),
        ),
        (
            "project/2023-11-14.json",
            json!([{"type": "message", "user": "U2", "ts": "1700000000.000100", "text": "hello"}]),
        ),
    ] {
        fs::write(export.join(file), content.to_string()).unwrap();
    }
    let import = ["import", "slack", export.to_str().unwrap()];
    let summary = system::output(&mut cluster.server("s1").command(&import)).unwrap();
    assert!(summary.contains("becomes an external member"), "{summary}");

    for invitation in ann.ok(&["identity", "invite"]) {
        let name = invitation["name"].as_str().unwrap();
        let user = cluster.user(name);
        user.ok(&["accept", invitation["link"].as_str().unwrap(), "--yes"]);
        assert_eq!(user.history("project"), ["hello"]);
        assert_eq!(names(&user).contains("staff"), name == "eva");
    }
    assert!(names(&cluster.user("gil")).contains("project"));
}
