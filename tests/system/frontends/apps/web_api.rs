//! Slack's methods, called directly.

use super::*;

impl Team {
    fn try_json(&self, method: &str, body: Value) -> Value {
        self.call(method, self.app["bot_token"].as_str().unwrap(), &body.to_string())
    }

    fn json(&self, method: &str, body: Value) -> Value {
        let response = self.try_json(method, body);
        assert_eq!(response["ok"], true, "{method}: {response}");
        response
    }

    fn newest(&self, channel: &Value) -> Value {
        self.json("conversations.history", json!({ "channel": channel, "limit": 1 }))["messages"][0]
            .clone()
    }
}

fn plain(text: &str) -> Value {
    json!({ "type": "plain_text", "text": text })
}

#[test]
fn blocks_streams_and_ids_come_back_as_they_were_sent() {
    let team = Team::new();
    let ops = team.json("conversations.info", json!({ "channel": "ops" }))["channel"]["id"].clone();
    blocks_survive_a_round_trip(&team, &ops);
    stream_is_one_message_that_is_not_edited(&team, &ops);
    thread_outlasts_its_first_message(&team, &ops);
    ids_are_accepted_back(&team, &ops);
    app_manages_only_the_rooms_that_it_has_created(&team, &ops);
    bad_views_get_slacks_errors(&team);
    scheduled_message_is_listed_until_it_is_deleted(&team, &ops);
}

fn blocks_survive_a_round_trip(team: &Team, ops: &Value) {
    let header = json!({ "type": "header", "text": plain("Title") });
    team.json("chat.postMessage", json!({ "channel": ops, "blocks": [header] }));
    assert_eq!(team.newest(ops)["blocks"][0]["text"]["emoji"], true);

    // A field that the app gives is not replaced with its default.
    let plain = |text: &str| json!({ "type": "plain_text", "text": text, "emoji": false });
    let confirm = json!({ "title": plain("Sure?"), "text": plain("It is final."), "confirm": plain("Yes"), "deny": plain("No") });
    let button =
        json!({ "type": "button", "text": plain("Delete"), "value": "1", "confirm": confirm });
    let blocks = json!([{ "type": "section", "text": { "type": "mrkdwn", "text": "*a* &lt;b&gt;" }, "accessory": button }, { "type": "future" }]);
    let attachments = json!([{ "color": "good", "title": "Built", "text": "in *3* min" }]);
    for mut payload in [
        json!({ "blocks": blocks, "text": "Rows" }),
        json!({ "blocks": blocks }),
        json!({ "attachments": attachments }),
    ] {
        payload["channel"] = ops.clone();
        let posted = team.json("chat.postMessage", payload.clone());
        let mut read = team.newest(ops);
        let shown = text(team.history().last().unwrap()).to_owned();
        assert_eq!(
            [&read["blocks"], &read["attachments"]],
            [&posted["message"]["blocks"], &payload["attachments"]]
        );
        assert_eq!(
            read["blocks"][0]["accessory"]["confirm"],
            payload["blocks"][0]["accessory"]["confirm"]
        );
        read["channel"] = ops.clone();
        assert_eq!(team.json("chat.update", read.clone())["message"]["blocks"], read["blocks"]);
        let again = team.newest(ops);
        for key in ["text", "blocks", "attachments"] {
            assert_eq!(again[key], read[key], "{key}");
        }
        assert_eq!(text(team.history().last().unwrap()), shown);
    }
    let long = json!({ "type": "section", "text": plain(&"word ".repeat(600)) });
    for blocks in [
        json!(vec![long; 4]),
        json!([{ "type": "header", "text": plain("Title") }, { "type": "section" }]),
    ] {
        let response = team.json("chat.postMessage", json!({ "channel": ops, "blocks": blocks }));
        assert_eq!(
            [&response["warning"], &team.newest(ops)["blocks"]],
            [&json!("blocks_shown_as_text"), &Value::Null]
        );
    }
}

fn stream_is_one_message_that_is_not_edited(team: &Team, ops: &Value) {
    team.json("assistant.threads.setStatus", json!({ "channel_id": ops, "status": "is thinking" }));
    let ts = team.json("chat.startStream", json!({ "channel": ops }))["ts"].clone();
    let piece = |text: &str| json!({ "channel": ops, "ts": ts, "chunks": [{ "type": "markdown_text", "text": text }] });
    for text in ["one ", "**tw", "o** "] {
        team.json("chat.appendStream", piece(text));
    }
    assert_eq!(
        team.try_json("chat.appendStream", piece(&"x".repeat(16_380)))["error"],
        "msg_too_long"
    );
    team.json("chat.stopStream", piece("three"));
    assert_eq!(
        team.try_json("chat.appendStream", piece("four"))["error"],
        "message_not_in_streaming_state"
    );
    team.cluster.wait_converged();
    let last = team.history().pop().unwrap();
    assert_eq!((text(&last), &last["edited"]), ("one **two** three", &Value::Null));
    assert_eq!(team.newest(ops)["edited"], Value::Null);
}

fn thread_outlasts_its_first_message(team: &Team, ops: &Value) {
    let ts =
        team.json("chat.postMessage", json!({ "channel": ops, "text": "first" }))["ts"].clone();
    let float: f64 = ts.as_str().unwrap().parse().unwrap();
    team.json("chat.postMessage", json!({ "channel": ops, "thread_ts": float, "text": "before" }));
    team.json("chat.delete", json!({ "channel": ops, "ts": ts }));
    team.json("chat.postMessage", json!({ "channel": ops, "thread_ts": ts, "text": "after" }));
    let thread =
        team.json("conversations.replies", json!({ "channel": ops, "ts": ts }))["messages"].clone();
    assert_eq!(
        [&thread[0]["subtype"], &thread[1]["text"], &thread[2]["text"]],
        ["tombstone", "before", "after"]
    );
}

fn ids_are_accepted_back(team: &Team, ops: &Value) {
    let hook = team.ann.ok(&["webhook", "create", "ops", "--name", "monitor"]).remove(0);
    team.ann.ok(&["user-group", "set", "on-call", "ann"]);
    assert_eq!(
        http_request("POST", hook["urls"][0].as_str().unwrap(), &[], br#"{"text":"down"}"#).status,
        200
    );
    team.cluster.wait_converged();
    let alert = team.newest(ops);
    assert_eq!(
        team.json("users.info", json!({ "user": alert["user"] }))["user"]["profile"]["bot_id"],
        alert["bot_id"]
    );
    assert_eq!(team.json("bots.info", json!({ "bot": alert["bot_id"] }))["bot"]["name"], "monitor");
    let link = team.json("chat.getPermalink", json!({ "channel": ops, "message_ts": alert["ts"] }));
    assert!(link["permalink"].as_str().unwrap().contains("#message/"), "{link}");

    let group = team.json("usergroups.list", json!({}))["usergroups"][0]["id"].clone();
    let ann = team.json("usergroups.users.list", json!({ "usergroup": group }))["users"][0].clone();
    assert_eq!(
        team.json("users.profile.get", json!({ "user": ann }))["profile"]["display_name"],
        "ann"
    );
    team.json(
        "chat.postMessage",
        json!({ "channel": ops, "text": format!("<!subteam^{}> look", group.as_str().unwrap()) }),
    );
    team.wait_for("@on-call look", 1);

    let mention = format!("<@{}>", ann.as_str().unwrap());
    team.json(
        "chat.postMessage",
        json!({ "channel": ops, "markdown_text": format!("{mention} **in** `<@U1>`") }),
    );
    team.wait_for("@ann **in** `<@U1>`", 1);
    let blocks = json!([{ "type": "header", "text": plain("Report") }]);
    team.json(
        "chat.postMessage",
        json!({ "channel": ops, "text": format!("{mention} read"), "blocks": blocks }),
    );
    team.wait_for("@ann read\n**Report**", 1);

    let upload =
        team.json("files.getUploadURLExternal", json!({ "filename": "a.txt", "length": 2 }));
    assert_eq!(
        http_request("POST", upload["upload_url"].as_str().unwrap(), &[], b"hi").status,
        200
    );
    let files = team.json(
        "files.completeUploadExternal",
        json!({ "channel_id": ops, "files": [{ "id": upload["file_id"] }] }),
    );
    assert_eq!(
        team.json("files.info", json!({ "file": files["files"][0]["id"] }))["file"],
        team.newest(ops)["files"][0]
    );
}

fn app_manages_only_the_rooms_that_it_has_created(team: &Team, ops: &Value) {
    let bob = team.cluster.user("bob");
    bob.ok(&["join", "lobby"]);
    team.cluster.wait_converged();
    let users = team.json("users.list", json!({}))["members"].clone();
    let id = |name| {
        users.as_array().unwrap().iter().find(|user| user["name"] == name).unwrap()["id"].clone()
    };
    let room = team.json("conversations.create", json!({ "name": "incident-1", "is_private": true }))["channel"].clone();
    assert_eq!(
        [&room["creator"], &room["is_member"], &room["is_private"]],
        [&id("ann"), &json!(true), &json!(true)]
    );
    assert_eq!(
        team.try_json("conversations.create", json!({ "name": "ops" }))["error"],
        "name_taken"
    );
    let invite = |channel: &Value| {
        team.try_json("conversations.invite", json!({ "channel": channel, "users": id("bob") }))
    };
    let with_unknown =
        json!({ "channel": room["id"], "users": [id("bob"), json!(unknown_user(&id("bob")))] });
    assert_eq!(team.try_json("conversations.invite", with_unknown)["ok"], false);
    let members = team.json("conversations.members", json!({ "channel": room["id"] }));
    assert_eq!(members["members"].as_array().unwrap().len(), 2, "nobody was added");
    assert_eq!(
        [&invite(ops)["error"], &invite(&room["id"])["channel"]["num_members"]],
        [&json!("restricted_action"), &json!(3)]
    );
    let topic =
        team.json("conversations.setTopic", json!({ "channel": room["id"], "topic": "Sev 1" }));
    assert_eq!(topic["channel"]["topic"]["value"], "Sev 1");
    let ts =
        team.json("chat.postMessage", json!({ "channel": room["id"], "text": "Runbook" }))["ts"]
            .clone();
    team.json("pins.add", json!({ "channel": room["id"], "timestamp": ts }));
    assert_eq!(
        team.json("pins.list", json!({ "channel": room["id"] }))["items"][0]["message"]["ts"],
        ts
    );
    team.cluster.wait_converged();
    team.ann.ok(&["kick", "incident-1", "bob"]);
    team.cluster.wait_converged();
    assert_eq!(invite(&room["id"])["error"], "restricted_action");
    let private = json!({ "channel": room["id"], "user": id("bob"), "text": "hello" });
    assert_eq!(team.try_json("chat.postEphemeral", private)["error"], "user_not_in_channel");
    team.json("conversations.leave", json!({ "channel": room["id"] }));
    assert_eq!(invite(&room["id"])["error"], "channel_not_found");
}

/// A valid ID that differs from this one in a digit.
fn unknown_user(id: &Value) -> String {
    let mut id = id.as_str().unwrap().to_owned();
    let other = if id.as_bytes()[9] == b'2' { "3" } else { "2" };
    id.replace_range(9..10, other);
    id
}

fn bad_views_get_slacks_errors(team: &Team) {
    let modal = |key: &str, value: Value| {
        let mut view = json!({ "type": "modal", "title": plain("Title"), "blocks": [] });
        view[key] = value;
        view
    };
    let input = json!({ "type": "input", "label": plain("Name"), "element": { "type": "plain_text_input" } });
    for (view, code) in [
        (modal("callback_id", json!("fine")), "invalid_trigger_id"),
        (json!("{"), "invalid_arguments"),
        (modal("title", Value::Null), "invalid_arguments"),
        (modal("external_id", json!("mine")), "invalid_arguments"),
        (modal("blocks", json!([input])), "invalid_arguments"),
        (modal("blocks", json!([7])), "invalid_arguments"),
        (modal("blocks", json!(vec![json!({ "type": "divider" }); 101])), "invalid_arguments"),
        (
            modal(
                "blocks",
                json!(vec![json!({ "type": "section", "text": plain(&"x".repeat(3000)) }); 11]),
            ),
            "view_too_large",
        ),
    ] {
        assert_eq!(
            team.try_json("views.open", json!({ "trigger_id": "1.2", "view": view }))["error"],
            code,
            "{view:.80}"
        );
    }
    assert_eq!(
        team.try_json(
            "views.update",
            json!({ "view_id": "V1", "view": modal("blocks", json!([])) })
        )["error"],
        "not_found"
    );
}

fn scheduled_message_is_listed_until_it_is_deleted(team: &Team, ops: &Value) {
    let tomorrow = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() + 86_400;
    let message = |at: u64| json!({ "channel": ops, "text": "due", "post_at": at });
    assert_eq!(team.try_json("chat.scheduleMessage", message(1))["error"], "time_in_past");
    let scheduled = team.json("chat.scheduleMessage", message(tomorrow));
    let listed =
        || team.json("chat.scheduledMessages.list", json!({}))["scheduled_messages"].clone();
    assert_eq!(
        [&listed()[0]["id"], &listed()[0]["channel_id"]],
        [&scheduled["scheduled_message_id"], ops]
    );
    team.json("chat.deleteScheduledMessage", scheduled);
    assert_eq!(listed(), json!([]));
}
