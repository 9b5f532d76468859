//! The values of controls as Slack's JSON. Each is built from the element as the app has sent it.

use chatty_core::id::{AccountId, RoomId};
use chatty_core::types::layout::{Control, ControlKind as Kind, Layout};
use serde_json::{Map, Value, json};

use super::ids::{encode, user_id};

fn list<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

pub(super) fn element<'a>(source: &'a Value, control: &Control) -> &'a Value {
    source.pointer(&control.path).unwrap_or(&Value::Null)
}

fn option(element: &Value, value: &str) -> Value {
    let grouped = list(element, "option_groups").flat_map(|group| list(group, "options"));
    let mut all = list(element, "options").chain(grouped);
    let has_value = |option: &&Value| option["value"].as_str().unwrap_or_default() == value;
    all.find(has_value).cloned().unwrap_or_else(|| json!({ "value": value }))
}

pub(super) fn room_id(value: &str) -> Option<String> {
    value.parse().ok().map(|room: RoomId| encode('C', room.bits()))
}

/// A control's type, and the key with its values.
fn value_of(source: &Value, control: &Control, values: &[String]) -> Value {
    let element = element(source, control);
    let kind = element["type"].as_str().unwrap_or_default();
    let each = |convert: &dyn Fn(&str) -> Value| {
        let mut converted = values.iter().map(|value| convert(value));
        if control.kind.takes_several() {
            converted.collect()
        } else {
            converted.next().unwrap_or_default()
        }
    };

    let text = |value: &str| value.into();
    let (key, value) = match control.kind {
        Kind::Select | Kind::MultiSelect | Kind::Overflow | Kind::Radio | Kind::Checkboxes => {
            ("selected_option", each(&|value| option(element, value)))
        }
        Kind::Date => ("selected_date", each(&text)),
        Kind::Time => ("selected_time", each(&text)),
        Kind::DateTime => ("selected_date_time", each(&|value| json!(value.parse::<i64>().ok()))),
        Kind::User | Kind::Users => {
            ("selected_user", each(&|value| json!(value.parse::<AccountId>().ok().map(user_id))))
        }
        Kind::Room | Kind::Rooms => {
            let key = if kind.contains("channels") {
                "selected_channel"
            } else {
                "selected_conversation"
            };
            (key, each(&|value| json!(room_id(value))))
        }
        Kind::Multiline if kind == "rich_text_input" => {
            let section = |text: &str| json!({ "type": "rich_text_section", "elements": [{ "type": "text", "text": text }] });
            (
                "rich_text_value",
                each(&|value| json!({ "type": "rich_text", "elements": [section(value)] })),
            )
        }
        Kind::Text | Kind::Multiline | Kind::Integer | Kind::Decimal | Kind::Email | Kind::Url => {
            ("value", each(&text))
        }
        Kind::Unsupported if kind == "file_input" => ("files", json!([])),
        Kind::Unsupported if kind.starts_with("multi_") => ("selected_options", json!([])),
        Kind::Unsupported => ("selected_option", Value::Null),
        Kind::Button => ("value", element["value"].clone()),
    };
    let key = if control.kind.takes_several() { format!("{key}s") } else { key.to_owned() };
    json!({ "type": kind, key: value })
}

/// The `state` of some blocks.
pub(super) fn state(source: &Value, layout: &Layout, values: &[Vec<String>]) -> Value {
    let mut blocks = Map::new();
    for (control, values) in layout.controls().zip(values) {
        if !matches!(control.kind, Kind::Button | Kind::Overflow) {
            let block = blocks.entry(&control.block_id).or_insert_with(|| json!({}));
            block[&control.action_id] = value_of(source, control, values);
        }
    }
    json!({ "values": blocks })
}

/// Whether a control is one of an attachment's `actions`, for which apps expect an older payload.
pub(super) fn is_legacy(control: &Control) -> bool {
    control.path.contains("/actions/")
}

/// The item of `actions` for a control that was used.
pub(super) fn action(source: &Value, control: &Control, values: &[String]) -> Value {
    let element = element(source, control);
    if is_legacy(control) {
        let mut action = json!({ "type": element["type"], "name": control.action_id });
        match values {
            [] => action["value"] = element["value"].clone(),
            [value, ..] => action["selected_options"] = json!([{ "value": value }]),
        }
        return action;
    }

    let mut action = value_of(source, control, values);
    if control.path.ends_with("_button") {
        action["type"] = "feedback_buttons".into();
    }
    for key in ["text", "style", "placeholder"].into_iter().filter(|key| !element[key].is_null()) {
        action[key] = element[key].clone();
    }

    action["block_id"] = control.block_id.as_str().into();
    action["action_id"] = control.action_id.as_str().into();
    action
}
