//! Slack's IDs in a webhook's message. An app finds the IDs.

use super::*;

#[test]
fn webhook_names_only_the_members_of_its_room_and_public_rooms() {
    let team = Team::new();
    team.cluster.user("bob").ok(&["join", "other"]);
    team.ann.ok(&["new", "payroll", "--private"]);
    team.ann.ok(&["app", "add", "deploy", "payroll"]);
    team.ann.ok(&["user-group", "set", "on-call", "ann"]);
    let webhook = team.ann.ok(&["webhook", "create", "ops", "--name", "alerts"]).remove(0);
    team.cluster.wait_converged();

    let token = team.app["bot_token"].as_str().unwrap();
    let users = team.call("users.list", token, "");
    let [ann, bob] = ["ann", "bob"].map(|name| {
        let user = users["members"].as_array().unwrap().iter().find(|user| user["name"] == name);
        user.unwrap()["id"].as_str().unwrap().to_owned()
    });
    let [other, payroll] = ["other", "payroll"].map(|name| {
        let info = team.call("conversations.info", token, &format!("channel={name}"));
        info["channel"]["id"].as_str().unwrap().to_owned()
    });

    let body = json!({ "text": format!("<@{ann}> <@{bob}> <#{other}> <#{payroll}>") }).to_string();
    let url = webhook["urls"][0].as_str().unwrap();
    assert_eq!(http_request("POST", url, &[], body.as_bytes()).status, 200);
    team.wait_for(&format!("@ann @{bob} #other #private-channel"), 1);

    let groups = team.call("usergroups.list", token, "");
    let on_call = groups["usergroups"][0]["id"].as_str().unwrap();
    let body = json!({ "text": format!("<!subteam^{on_call}> <!subteam^S1|@other>") }).to_string();
    assert_eq!(http_request("POST", url, &[], body.as_bytes()).status, 200);
    team.wait_for("@on-call @other", 1);
}
