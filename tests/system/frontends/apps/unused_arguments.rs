//! What an app sends either has its effect, or gets a warning.

use super::*;

#[test]
fn arguments_are_honoured_or_get_a_warning() {
    let team = Team::new();
    unknown_chunks_get_a_warning(&team);
    markdown_text_says_what_it_displaces(&team);
    names_are_no_mentions_if_the_app_says_so(&team);
    response_with_a_username_is_a_bot_message(&team);
}

fn call(team: &Team, method: &str, body: &Value) -> Value {
    let response = team.call(method, team.app["bot_token"].as_str().unwrap(), &body.to_string());
    assert_eq!(response["ok"], true, "{method}: {response}");
    response
}

fn newest(team: &Team) -> Value {
    let page = call(team, "conversations.history", &json!({ "channel": "ops", "limit": 1 }));
    page["messages"][0].clone()
}

fn unknown_chunks_get_a_warning(team: &Team) {
    let known = json!({ "type": "markdown_text", "text": "a" });
    let mut body = json!({ "channel": "ops", "chunks": [known, { "type": "future" }] });
    let started = call(team, "chat.startStream", &body);
    assert_eq!(started["warning"], "unknown_chunks_ignored");

    body["ts"] = started["ts"].clone();
    assert_eq!(call(team, "chat.appendStream", &body)["warning"], "unknown_chunks_ignored");

    body["chunks"] = json!([known]);
    assert_eq!(call(team, "chat.stopStream", &body)["warning"], Value::Null);
    assert_eq!(newest(team)["text"], "aaa");
}

fn markdown_text_says_what_it_displaces(team: &Team) {
    let blocks = json!([{ "type": "section", "text": { "type": "mrkdwn", "text": "other" } }]);
    for (key, value) in [
        ("text", json!("other")),
        ("blocks", blocks.clone()),
        ("attachments", json!([{ "text": "other" }])),
    ] {
        let mut body = json!({ "channel": "ops", "markdown_text": "shown", key: value });
        for method in ["chat.postMessage", "chat.update"] {
            let response = call(team, method, &body);
            assert_eq!(response["warning"], "markdown_text_conflict", "{method} with {key}");
            assert_eq!(response["message"]["text"], "shown", "{method} with {key}");
            body["ts"] = response["ts"].clone();
        }
    }

    // Libraries send empty values for what the app has left out.
    for body in [
        json!({ "channel": "ops", "markdown_text": "other", "text": "", "blocks": [] }),
        json!({ "channel": "ops", "markdown_text": "", "blocks": blocks }),
    ] {
        assert_eq!(call(team, "chat.postMessage", &body)["warning"], Value::Null);
        assert_eq!(newest(team)["text"], "other");
    }
}

fn names_are_no_mentions_if_the_app_says_so(team: &Team) {
    let token = team.app["bot_token"].as_str().unwrap();
    for (options, is_mention) in [
        ("", true),
        ("link_names=1", true),
        ("link_names=0&parse=full", true),
        ("link_names=0", false),
        ("link_names=false", false),
    ] {
        let body = format!("channel=ops&text=@ann&{options}");
        assert_eq!(team.call("chat.postMessage", token, &body)["ok"], true);
        let message = newest(team);
        assert_eq!(text(&message).starts_with("<@U"), is_mention, "{options}: {message}");
    }
}

fn response_with_a_username_is_a_bot_message(team: &Team) {
    let _bot = team.start("python3", "bot.py");
    let terminal = Terminal::start(&team.ann);
    terminal.wait_for_text("ops");
    terminal.send("/join ops");
    terminal.type_text("/deploy named");
    terminal.wait_for_text("sends to the app deploy");
    terminal.press("Enter");

    team.wait_for("under a name", 1);
    let message = newest(team);
    assert_eq!([&message["text"], &message["subtype"]], ["under a name", "bot_message"]);
}
