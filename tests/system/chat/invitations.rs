//! Listing and revoking invitations, the addresses in links, and the chat's name, on real servers.

use chatty_tests::{Release, TestCluster, http_request};
use serde_json::{Value, json};

/// Runs `chatty-server owner`. Returns its standard output and standard error.
#[track_caller]
fn owner_command(cluster: &TestCluster) -> (String, String) {
    let dir = cluster.dir();
    let done =
        cluster.run_server_command(&["owner", "--dir", dir.to_str().expect("a readable path")]);
    assert!(done.status.success(), "{done:?}");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    (text(&done.stdout), text(&done.stderr))
}

fn link(created: &Value) -> &str {
    created["links"][0].as_str().expect("a link")
}

fn secret(link: &str) -> &str {
    link.rsplit_once('/').expect("a link").1
}

/// Fetches the link preview that s1 serves to the web app.
#[track_caller]
fn preview(cluster: &TestCluster, link: &str) -> Value {
    let url = format!("{}/invitation.json", cluster.web_address("s1"));
    http_request("GET", &url, &[&format!("Authorization: Bearer {}", secret(link))], b"").json()
}

#[test]
fn invitations_are_listed_and_revoked_on_every_server() {
    let cluster = TestCluster::up(3);
    let ann = cluster.owner("ann").on("s1");
    assert_eq!(ann.ok(&["chat-name"]), [json!({"type": "chat-name", "name": null})]);
    assert_eq!(ann.ok(&["chat-name", "The Ship"])[0]["name"], "The Ship");
    let [last, pasted, by_id] = [(); 3].map(|()| ann.ok(&["invite", "--people", "4"]).remove(0));
    let valid = json!({
        "status": "valid", "chat": "The Ship", "creator": "ann", "room": null, "admits_newcomers": true
    });
    assert_eq!(preview(&cluster, link(&by_id)), valid);
    cluster.user("bob").on("s1").ok(&["accept", link(&by_id)]);
    let listed = ann.ok(&["invitations"]);
    assert_eq!(listed.len(), 3, "{listed:?}");
    let newest = ["id", "creator", "people", "used"].map(|key| listed[0][key].clone());
    assert_eq!(newest, [by_id["id"].clone(), json!("ann"), json!(4), json!(1)]);

    let id = by_id["id"].as_str().expect("an ID");
    let revoked = ann.ok(&["invitations", "--revoke", id]);
    assert_eq!(revoked, [json!({"type": "revoked", "id": id, "all": false})]);
    assert_eq!(preview(&cluster, link(&by_id)), json!({"status": "revoked"}));
    let done =
        ann.run_with_input(&["invitations", "--revoke"], format!("{}\n", link(&pasted)).as_bytes());
    assert!(done.status.success(), "{done:?}");
    assert_eq!(ann.ok(&["invitations"])[0]["id"], last["id"]);
    ann.ok(&["invitations", "--revoke-all"]);
    assert_eq!(ann.ok(&["invitations"]), [] as [Value; 0]);

    cluster.wait_converged();
    for (server, created) in cluster.names().iter().zip([last, pasted, by_id]) {
        let reason = cluster.user("eve").on(server).refused(&["accept", link(&created)]);
        assert!(reason.contains("this invitation was revoked"), "{server}: {reason}");
    }
}

#[test]
fn browser_link_address_is_same_on_every_server() {
    let cluster = TestCluster::down(2);
    let printed = String::from_utf8_lossy(&cluster.init().stderr).into_owned();
    let address = cluster.web_address("s1");
    assert!(printed.contains(&format!("\n  {address}/#own/")), "{printed}");
    cluster.start_all();
    let ann = cluster.owner("ann");
    cluster.wait_converged();
    let created = ann.on("s2").ok(&["invite"]).remove(0);
    assert_eq!(created["links"][1], format!("{address}/#join/{}", secret(link(&created))));

    cluster.ok(&["stop", "s1"]);
    let (for_programs, notes) = owner_command(&cluster);
    assert!(notes.contains(&format!("{address}/#own/{}", secret(&for_programs))), "{notes}");
}

#[test]
fn links_from_last_release_are_revoked_after_full_upgrade() {
    let cluster = TestCluster::down(2);
    let released = Release::Second.programs();
    let _servers = cluster.start_all_of(&released);
    let ann = cluster.owner("ann").on("s1");
    let [pasted, other] = [(); 2].map(|()| ann.ok(&["invite", "--people", "4"]).remove(0));
    let upgrade = |server: &str| {
        cluster.ok(&["stop", server]);
        cluster.ok(&["start", server]);
        cluster.wait_linked();
    };
    let revoke = ["invitations", "--revoke", link(&pasted)];
    upgrade("s1");
    let reason = ann.refused(&revoke);
    assert!(reason.contains("s2 runs an older version of chatty-server; upgrade it"), "{reason}");

    upgrade("s2");
    ann.ok(&revoke);
    assert_eq!(preview(&cluster, link(&pasted))["status"], "revoked");
    assert_eq!(preview(&cluster, link(&other))["status"], "valid");
    ann.ok(&["invitations", "--revoke-all"]);
    let reason = cluster.user("eve").on("s1").refused(&["accept", link(&other)]);
    assert!(reason.contains("this invitation was revoked"), "{reason}");
}
