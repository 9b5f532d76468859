//! Converts Slack's buttons, menus and input fields to the [`Control`]s that chatty's clients draw.
//!
//! An app sends a message or a form as a JSON *payload*, in which each control is an *element*.
//! `blocks.rs` walks the payload with a [`Drawing`], and calls the methods here for its elements.
//! Elements occur in blocks and in the older attachments, which name some fields differently.
//!
//! A `path` is a JSON pointer into the payload, such as `/blocks/1/element`. Each control keeps its
//! path, and an error names the path of the element that is invalid.

use std::collections::BTreeMap;

use chatty_protocol::types::layout::{Choice, Control, ControlKind as Kind, VALUES_MAX};
use serde_json::Value;

use super::blocks::{Drawing, InvalidBlocks, require};
use super::mrkdwn::{Converter, Names, unescape};
use super::{first_text, list, text};

/// The most options that a control can have. Slack allows 100 groups of 100, but that many wouldn't
/// fit.
const OPTIONS_MAX: usize = 1000;
/// The most characters of a group's label that each of its options repeats. Slack allows 75.
const GROUP_LABEL_CHARS_MAX: usize = 150;
/// The fields in which an element can have its initial values. Each type of element uses its own.
const INITIAL_KEYS: [&str; 12] = [
    "initial_option",
    "initial_options",
    "initial_value",
    "initial_date",
    "initial_time",
    "initial_date_time",
    "initial_user",
    "initial_users",
    "initial_conversation",
    "initial_conversations",
    "initial_channel",
    "initial_channels",
];

/// The users, groups and rooms that a payload refers to, by Slack's IDs.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Directory {
    /// The name for each Slack ID.
    pub names: BTreeMap<String, String>,
    /// chatty's ID, as text, for each Slack ID of a user or a room.
    pub ids: BTreeMap<String, String>,
}

/// Converts a label, which is a string or an object with a `text`, to plain text. Only `:name:`
/// codes of emoji and escapes such as `&amp;` are replaced.
pub fn plain_label(value: &Value) -> String {
    let label = value.as_str().unwrap_or_else(|| text(value, "text"));
    unescape(&Converter::new(&Names::default()).with_emoji(label))
}

/// The kind of control that an element becomes.
fn kind_of(element: &Value) -> Kind {
    match text(element, "type") {
        "button" | "icon_button" => Kind::Button,
        "static_select" => Kind::Select,
        "select" if matches!(text(element, "data_source"), "" | "static") => Kind::Select,
        "multi_static_select" => Kind::MultiSelect,
        "overflow" => Kind::Overflow,
        "radio_buttons" => Kind::Radio,
        "checkboxes" => Kind::Checkboxes,
        "datepicker" => Kind::Date,
        "timepicker" => Kind::Time,
        "datetimepicker" => Kind::DateTime,
        "plain_text_input" if element["multiline"] != true => Kind::Text,
        "plain_text_input" | "rich_text_input" => Kind::Multiline,
        "number_input" if element["is_decimal_allowed"] == true => Kind::Decimal,
        "number_input" => Kind::Integer,
        "email_text_input" => Kind::Email,
        "url_text_input" => Kind::Url,
        "users_select" => Kind::User,
        "multi_users_select" => Kind::Users,
        "conversations_select" | "channels_select" => Kind::Room,
        "multi_conversations_select" | "multi_channels_select" => Kind::Rooms,
        _ => Kind::Unsupported,
    }
}

/// An object's `url`, if that is a web or mail address. Otherwise empty.
fn safe_url(object: &Value) -> String {
    let url = text(object, "url").trim();
    let starts_with = |scheme: &str| {
        url.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme))
    };
    let is_safe = ["https://", "http://", "mailto:"].into_iter().any(starts_with);
    if is_safe { url.to_owned() } else { String::new() }
}

/// A string or a number as text. `None` for any other JSON value.
fn scalar_text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or_else(|| value.as_number().map(ToString::to_string))
}

/// The field that blocks call `key` and attachments call `attachment_key`. Null if both are
/// missing.
fn either_field<'a>(object: &'a Value, key: &str, attachment_key: &str) -> &'a Value {
    object.get(key).unwrap_or(&object[attachment_key])
}

/// The first of these limits that an element has, as text. Empty if it has none.
fn first_limit(element: &Value, keys: &[&str]) -> String {
    keys.iter().find_map(|key| scalar_text(&element[*key])).unwrap_or_default()
}

impl Drawing<'_> {
    /// Like [`plain_label`], for a label in which Slack allows its markup, such as a checkbox's.
    /// Mentions and dates are converted. Clients don't format labels, so the marks for bold and
    /// code are removed.
    fn label_without_marks(&mut self, value: &Value) -> String {
        if value["type"] != "mrkdwn" {
            return plain_label(value);
        }
        self.converter.mrkdwn(text(value, "text")).replace(['*', '`'], "").replace("~~", "~")
    }

    /// Converts an element's options, which chatty calls choices. An option in a group gets the
    /// group's label as its description.
    fn choices(&mut self, element: &Value) -> Vec<Choice> {
        let mut choices = Vec::new();
        for option in list(element, "options") {
            let description = self.label_without_marks(&option["description"]);
            choices.push(self.choice(option, description));
        }

        for group in list(element, "option_groups") {
            let label = self.label_without_marks(&group["label"]);
            let label: String = label.chars().take(GROUP_LABEL_CHARS_MAX).collect();
            for option in list(group, "options") {
                choices.push(self.choice(option, label.clone()));
            }
        }
        choices
    }

    fn choice(&mut self, option: &Value, description: String) -> Choice {
        Choice {
            label: self.label_without_marks(&option["text"]),
            value: scalar_text(&option["value"]).unwrap_or_default(),
            description,
            url: safe_url(option),
        }
    }

    /// The question that a user must confirm before the control acts. Empty if there is none.
    fn question(&mut self, element: &Value) -> String {
        let confirm = &element["confirm"];
        let title = plain_label(&confirm["title"]);
        let question = format!("{title}\n{}", self.label_without_marks(&confirm["text"]));
        match question.trim() {
            // A confirmation without a text repeats the control's label, as in "Delete?".
            "" if confirm.is_object() => format!("{}?", plain_label(&element["text"])),
            question => question.to_owned(),
        }
    }

    /// Converts the list of elements at `path`, which belong to the block with the ID `block_id`.
    pub(super) fn controls(
        &mut self,
        elements: &[Value],
        block_id: &str,
        path: &str,
    ) -> Result<Vec<Control>, InvalidBlocks> {
        let mut controls = Vec::new();
        for (index, element) in elements.iter().enumerate() {
            // Each control gets a copy of the block's ID.
            self.converter.output.spend(block_id.len());
            self.converter.output.check()?;

            let path = format!("{path}/{index}");
            if element["type"] != "feedback_buttons" {
                controls.push(self.control(element, block_id, path)?);
                continue;
            }

            // One `feedback_buttons` element becomes two buttons.
            for key in ["positive_button", "negative_button"] {
                require(
                    element[key].is_object(),
                    &format!("missing required field: {key}"),
                    &path,
                )?;
                controls.push(Control {
                    path: format!("{path}/{key}"),
                    block_id: block_id.to_owned(),
                    action_id: text(element, "action_id").to_owned(),
                    label: plain_label(&element[key]["text"]),
                    is_reported: true,
                    ..Control::default()
                });
            }
        }
        Ok(controls)
    }

    /// Converts the element at `path`. Fails if the element has no type, is a button without a
    /// label, or is a menu or a group of options with none or too many.
    pub(super) fn control(
        &mut self,
        element: &Value,
        block_id: &str,
        path: String,
    ) -> Result<Control, InvalidBlocks> {
        require(!text(element, "type").is_empty(), "missing required field: type", &path)?;
        let kind = kind_of(element);

        // The label is the placeholder if there is one. An unsupported control names its type.
        let label = match kind {
            Kind::Unsupported => text(element, "type").to_owned(),
            _ if element["placeholder"].is_null() => plain_label(&element["text"]),
            _ => plain_label(&element["placeholder"]),
        };
        require(
            kind != Kind::Button || !label.trim().is_empty(),
            "missing required field: text",
            &path,
        )?;

        let choices = self.choices(element);
        let needs_choices = matches!(
            kind,
            Kind::Select | Kind::MultiSelect | Kind::Overflow | Kind::Radio | Kind::Checkboxes
        );
        let is_count_allowed = (1..=OPTIONS_MAX).contains(&choices.len());
        require(
            !needs_choices || is_count_allowed,
            &format!("must have 1 to {OPTIONS_MAX} options"),
            &path,
        )?;

        let confirm = &element["confirm"];
        let mut control = Control {
            kind,
            path,
            block_id: block_id.to_owned(),
            // Attachments call this ID `name`.
            action_id: first_text(element, &["name", "action_id"]).to_owned(),
            label,
            choices,
            initial: Vec::new(),
            min: first_limit(element, &["min_length", "min_value"]),
            max: first_limit(element, &["max_length", "max_value", "max_selected_items"]),
            is_primary: element["style"] == "primary",
            is_dangerous: element["style"] == "danger",
            question: self.question(element),
            accept_label: plain_label(either_field(confirm, "confirm", "ok_text")),
            decline_label: plain_label(either_field(confirm, "deny", "dismiss_text")),
            url: safe_url(element),
            // For the control of an input block, the caller overwrites these two. A control is
            // "reported" if its app is notified of each use.
            is_required: false,
            is_reported: true,
            starts_here: element["default_to_current_conversation"] == true,
        };
        self.set_initial(&mut control, element);
        Ok(control)
    }

    /// Sets a control's initial values, leaving out those that the control doesn't allow.
    fn set_initial(&mut self, control: &mut Control, element: &Value) {
        let given = INITIAL_KEYS.iter().map(|key| &element[*key]).filter(|value| !value.is_null());
        // Each key holds either one value or an array of them.
        let values = given.flat_map(|value| match value.as_array() {
            Some(array) => array.as_slice(),
            None => std::slice::from_ref(value),
        });

        for value in values.take(VALUES_MAX) {
            // A value is a string or a number, an option with its `value`, or else rich text.
            let scalar = scalar_text(value).or_else(|| scalar_text(&value["value"]));
            let mut initial = match scalar {
                Some(initial) => initial,
                None => self.converter.element(value),
            };

            // For a user or a room, chatty's ID replaces Slack's, and a choice supplies the name.
            if matches!(control.kind, Kind::User | Kind::Users | Kind::Room | Kind::Rooms) {
                let label = self.directory.names.get(&initial).cloned().unwrap_or_default();
                let Some(id) = self.directory.ids.get(&initial) else { continue };
                initial.clone_from(id);
                control.choices.push(Choice { label, value: id.clone(), ..Choice::default() });
            }

            let has_space = control.kind.takes_several() || control.initial.is_empty();
            if has_space && control.allows(std::slice::from_ref(&initial)) {
                control.initial.push(initial);
            }
        }
    }
}
