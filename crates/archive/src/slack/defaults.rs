//! Adds the fields that Slack fills in when an app reads its blocks back. Programs index them
//! without checking that they exist. They are not stored, so they take no space in a message.

use serde_json::{Value, json};

use super::{text, unpack};

/// Unpacks the source of a layout as an app reads it, with Slack's defaults.
pub fn read_back(packed: &[u8]) -> Value {
    let mut source = unpack(packed);
    add_defaults(&mut source);
    source
}

/// Gives each block, element and text in a payload the fields that Slack adds if they are missing.
pub fn add_defaults(value: &mut Value) {
    let defaults = defaults_of(text(value, "type"));
    match value {
        Value::Array(items) => items.iter_mut().for_each(add_defaults),
        Value::Object(fields) => {
            fields.values_mut().for_each(add_defaults);
            for (key, default) in defaults {
                fields.entry(key).or_insert(default);
            }
        }
        _ => {}
    }
}

fn defaults_of(kind: &str) -> Vec<(&'static str, Value)> {
    match kind {
        "plain_text" => vec![("emoji", json!(true))],
        "mrkdwn" => vec![("verbatim", json!(false))],
        "input" => vec![("optional", json!(false)), ("dispatch_action", json!(false))],
        "plain_text_input" => {
            vec![("dispatch_action_config", json!({ "trigger_actions_on": ["on_enter_pressed"] }))]
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::slack::pack;

    #[test]
    fn only_missing_fields_are_added() {
        let sent = json!({ "blocks": [
            { "type": "context", "elements": [{ "type": "mrkdwn" }, { "type": "plain_text", "emoji": false }] },
            { "type": "input", "optional": true, "label": { "type": "plain_text" } },
        ] });
        let mut expected = sent.clone();
        expected["blocks"][0]["elements"][0]["verbatim"] = false.into();
        expected["blocks"][1]["dispatch_action"] = false.into();
        expected["blocks"][1]["label"]["emoji"] = true.into();
        assert_eq!(read_back(&pack(&sent)), expected);
    }
}
