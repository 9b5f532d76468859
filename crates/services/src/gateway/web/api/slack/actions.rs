//! Converts what a user has entered in a *control*, such as a button, menu or text field, to
//! Slack's JSON. [`action`] describes the one control that the user has just used, and [`state`]
//! the current values of all controls. `interactions` and `views` put the results into what they
//! send to an app.
//!
//! A client reports the values of each control as a list of strings. Slack has a different key and
//! format for each type of control. For example, a date picker's `["2030-01-31"]` becomes `{"type":
//! "datepicker", "selected_date": "2030-01-31"}`.
//!
//! The *source* is the JSON in which the app described its message or view. A control's *element*
//! is the part of the source that describes that control. The results copy from the element, so
//! that the app gets its own options and labels back.

use chatty_core::id::{AccountId, RoomId};
use chatty_core::types::layout::{Control, ControlKind as Kind, Layout};
use serde_json::{Map, Value, json};

use super::ids::{encode, user_id};

/// The items of the array at `key`, or nothing if there is no such array.
fn array_items<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

/// A control's element, or `null` if the source doesn't have it.
pub(super) fn element<'a>(source: &'a Value, control: &Control) -> &'a Value {
    source.pointer(&control.path).unwrap_or(&Value::Null)
}

/// The element's option that has this value. If the element lists no such option, the result is an
/// object with only the value.
fn find_option(element: &Value, value: &str) -> Value {
    let grouped =
        array_items(element, "option_groups").flat_map(|group| array_items(group, "options"));
    let mut options = array_items(element, "options").chain(grouped);
    let has_value = |option: &&Value| option["value"].as_str().unwrap_or_default() == value;
    options.find(has_value).cloned().unwrap_or_else(|| json!({ "value": value }))
}

/// Slack's ID for a room, given chatty's ID as text. Returns `None` if the text is not such an ID.
pub(super) fn room_id(value: &str) -> Option<String> {
    value.parse().ok().map(|room: RoomId| encode('C', room.bits()))
}

/// Wraps a plain text in the JSON that Slack uses for the value of a `rich_text_input`.
fn rich_text(text: &str) -> Value {
    let section =
        json!({ "type": "rich_text_section", "elements": [{ "type": "text", "text": text }] });
    json!({ "type": "rich_text", "elements": [section] })
}

/// Converts each of a control's values with `convert`. The result is an array if the control takes
/// several values, and otherwise the single value or `null`.
fn convert_values(control: &Control, values: &[String], convert: &dyn Fn(&str) -> Value) -> Value {
    let mut converted = values.iter().map(|value| convert(value));
    if control.kind.takes_several() {
        converted.collect()
    } else {
        converted.next().unwrap_or_default()
    }
}

/// An object with a control's `type`, and with its values under the key that Slack uses for that
/// type.
fn type_and_value(source: &Value, control: &Control, values: &[String]) -> Value {
    let element = element(source, control);
    let element_type = element["type"].as_str().unwrap_or_default();
    let convert_each = |convert: &dyn Fn(&str) -> Value| convert_values(control, values, convert);
    let as_string = |value: &str| Value::from(value);

    let (key, value) = match control.kind {
        Kind::Select | Kind::MultiSelect | Kind::Overflow | Kind::Radio | Kind::Checkboxes => {
            ("selected_option", convert_each(&|value| find_option(element, value)))
        }
        Kind::Date => ("selected_date", convert_each(&as_string)),
        Kind::Time => ("selected_time", convert_each(&as_string)),
        Kind::DateTime => {
            ("selected_date_time", convert_each(&|value| json!(value.parse::<i64>().ok())))
        }
        Kind::User | Kind::Users => (
            "selected_user",
            convert_each(&|value| json!(value.parse::<AccountId>().ok().map(user_id))),
        ),
        Kind::Room | Kind::Rooms => {
            // Slack has separate menus for channels and for conversations. Both list rooms here.
            let key = if element_type.contains("channels") {
                "selected_channel"
            } else {
                "selected_conversation"
            };
            (key, convert_each(&|value| json!(room_id(value))))
        }
        Kind::Multiline if element_type == "rich_text_input" => {
            ("rich_text_value", convert_each(&rich_text))
        }
        Kind::Text | Kind::Multiline | Kind::Integer | Kind::Decimal | Kind::Email | Kind::Url => {
            ("value", convert_each(&as_string))
        }
        // A user can't fill in a control that chatty doesn't support, so its value is empty.
        Kind::Unsupported if element_type == "file_input" => ("files", json!([])),
        Kind::Unsupported if element_type.starts_with("multi_") => ("selected_options", json!([])),
        Kind::Unsupported => ("selected_option", Value::Null),
        Kind::Button => ("value", element["value"].clone()),
    };

    // For several values, Slack uses the plural of the key, such as `selected_users`.
    let key = if control.kind.takes_several() { format!("{key}s") } else { key.to_owned() };
    json!({ "type": element_type, key: value })
}

/// Slack's `state` object: the values of a layout's controls, by block ID and then by action ID.
/// `values_by_control` has one list for each control, in the layout's order.
pub(super) fn state(source: &Value, layout: &Layout, values_by_control: &[Vec<String>]) -> Value {
    let mut blocks = Map::new();
    for (control, values) in layout.controls().zip(values_by_control) {
        // Buttons and overflow menus only trigger an action. They hold no value.
        if !matches!(control.kind, Kind::Button | Kind::Overflow) {
            let block = blocks.entry(&control.block_id).or_insert_with(|| json!({}));
            block[&control.action_id] = type_and_value(source, control, values);
        }
    }
    json!({ "values": blocks })
}

/// Whether a control is in the `actions` of an attachment, the format that preceded blocks. Apps
/// expect an older payload for such a control.
pub(super) fn is_legacy(control: &Control) -> bool {
    control.path.contains("/actions/")
}

/// Describes a control that the user has just used, as an item of a payload's `actions`.
pub(super) fn action(source: &Value, control: &Control, values: &[String]) -> Value {
    let element = element(source, control);
    if is_legacy(control) {
        let mut action = json!({ "type": element["type"], "name": control.action_id });
        // A button has no values, and reports the one from its element. A menu has one.
        match values {
            [] => action["value"] = element["value"].clone(),
            [value, ..] => action["selected_options"] = json!([{ "value": value }]),
        }
        return action;
    }

    let mut action = type_and_value(source, control, values);

    // A `feedback_buttons` element has two controls, at its keys `positive_button` and
    // `negative_button`. Neither has a `type` of its own.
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
