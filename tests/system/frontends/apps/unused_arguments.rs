//! What an app sends either has its effect, or gets a warning.

use super::*;

#[test]
fn arguments_are_honoured_or_get_a_warning() {
    let team = Team::new();
    unknown_chunks_get_a_warning(&team);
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
