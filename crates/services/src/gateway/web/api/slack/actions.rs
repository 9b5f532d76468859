//! Converts what a user has entered in a control, such as a button, menu or text field, to Slack's JSON.
//!
//! The *source* is the JSON that the app has sent, and a control's *element* is its part of that. Payloads copy from the
//! element, so that the app gets its own options and labels back.

use chatty_core::id::{AccountId, RoomId};
use chatty_core::types::layout::{Control, ControlKind as Kind, Layout};
use serde_json::{Map, Value, json};

use super::ids::{encode, user_id};

/// The items of the array at `key`, or nothing if there is no such array.
fn list<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

/// A control's element, or `null` if the source doesn't have it.
pub(super) fn element<'a>(source: &'a Value, control: &Control) -> &'a Value {
    source.pointer(&control.path).unwrap_or(&Value::Null)
}

/// The element's option with this value. If the element doesn't list it, the result has only the value.
fn option(element: &Value, value: &str) -> Value {
    let grouped = list(element, "option_groups").flat_map(|group| list(group, "options"));
    let mut options = list(element, "options").chain(grouped);
    let has_value = |option: &&Value| option["value"].as_str().unwrap_or_default() == value;
    options.find(has_value).cloned().unwrap_or_else(|| json!({ "value": value }))
}

/// Slack's ID for a room, given chatty's ID as text.
pub(super) fn room_id(value: &str) -> Option<String> {
    value.parse().ok().map(|room: RoomId| encode('C', room.bits()))
}

/// A text in the form of a `rich_text_input`'s value.
fn rich_text(text: &str) -> Value {
    let section =
        json!({ "type": "rich_text_section", "elements": [{ "type": "text", "text": text }] });
    json!({ "type": "rich_text", "elements": [section] })
}

/// Converts a control's values: to an array if it takes several, and otherwise to its one value or `null`.
fn convert_values(control: &Control, values: &[String], convert: &dyn Fn(&str) -> Value) -> Value {
    let mut converted = values.iter().map(|value| convert(value));
    if control.kind.takes_several() {
        converted.collect()
    } else {
        converted.next().unwrap_or_default()
    }
}

/// An object with a control's `type`, and with its values under the key that Slack uses for that type.
fn value_of(source: &Value, control: &Control, values: &[String]) -> Value {
    let element = element(source, control);
    let element_type = element["type"].as_str().unwrap_or_default();
    let each = |convert: &dyn Fn(&str) -> Value| convert_values(control, values, convert);
    let text = |value: &str| Value::from(value);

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
            let key = if element_type.contains("channels") {
                "selected_channel"
            } else {
                "selected_conversation"
            };
            (key, each(&|value| json!(room_id(value))))
        }
        Kind::Multiline if element_type == "rich_text_input" => {
            ("rich_text_value", each(&rich_text))
        }
        Kind::Text | Kind::Multiline | Kind::Integer | Kind::Decimal | Kind::Email | Kind::Url => {
            ("value", each(&text))
        }
        Kind::Unsupported if element_type == "file_input" => ("files", json!([])),
        Kind::Unsupported if element_type.starts_with("multi_") => ("selected_options", json!([])),
        Kind::Unsupported => ("selected_option", Value::Null),
        Kind::Button => ("value", element["value"].clone()),
    };

    // For several values, Slack uses the plural of the key, such as `selected_users`.
    let key = if control.kind.takes_several() { format!("{key}s") } else { key.to_owned() };
    json!({ "type": element_type, key: value })
}

/// The `state` of some blocks: their controls' values by block ID and action ID. `values` has one list for each control.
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

    // The two controls of a `feedback_buttons` element are at its keys `positive_button` and `negative_button`.
    if control.path.ends_with("_button") {
        action["type"] = "feedback_buttons".into();
    }

    for key in ["text", "style", "placeholder"] {
        if !element[key].is_null() {
            action[key] = element[key].clone();
        }
    }
    action["block_id"] = control.block_id.as_str().into();
    action["action_id"] = control.action_id.as_str().into();
    action
}
