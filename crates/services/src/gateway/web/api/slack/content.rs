//! Converts the arguments of an app's call into the [`Content`] of a message.
//!
//! An app describes a message with a `text` in *mrkdwn* (Slack's own markup), with `blocks`
//! (sections, buttons, menus and so on), and with `attachments` (the format that preceded blocks).
//! Those arguments together are the *payload*. Instead of a payload, an app can send a
//! `markdown_text`.
//!
//! Blocks and attachments become a [`Layout`]. For clients that can't draw a layout, a text in
//! Markdown is derived from it, and the buttons are listed. If the layout is invalid or too large,
//! only the text and the buttons are stored, and the app gets a warning.
//!
//! Apps refer to users and rooms by Slack's IDs, as in `<@U123>`. So the conversion starts by
//! looking up the names for those IDs, which it keeps in a [`Directory`].

use std::collections::BTreeSet;

use chatty_archive::slack::{
    Directory, OverBudget, assign_ids, check_budget, markdown_with, message_layout, message_text,
};
use chatty_core::chat::features::apps::{
    EditAsApp, ReplyPrivately, ShowView, ViewContent, ViewPlace,
};
use chatty_core::event::{BODY_BYTES_MAX, Identity, TEXT_BYTES_MAX};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::button::{self, BUTTONS_BYTES_MAX, BUTTONS_MAX, Button, ButtonStyle};
use chatty_core::types::layout::Layout;
use chatty_core::types::to_bytes;
use serde_json::{Value, json};

use super::super::call::Call;
use super::super::lookup::inspect_as;
use super::{SlackError, ids, link_names, users};

/// The bytes that a message needs besides its text and its buttons.
const OVERHEAD_BYTES: usize = 1024;
/// The most IDs whose names are looked up for one message.
const NAMES_MAX: usize = 200;

/// What an app wants a message to show.
#[derive(Default)]
pub(super) struct Content {
    /// The whole message as Markdown, including the words of its blocks.
    pub(super) text: String,
    /// The buttons for clients that can't draw the layout.
    pub(super) buttons: Vec<Button>,
    /// The blocks and attachments. `None` if there are none, or if they are only stored as text.
    pub(super) layout: Option<Layout>,
    /// Why the blocks are only stored as text, if they are.
    pub(super) warning: Option<String>,
    /// Whether a `markdown_text` has displaced a payload. Slack refuses it beside `text` or
    /// `blocks`, but 0.5.0 accepted that, so the app only gets a warning.
    has_displaced_payload: bool,
}

/// The letters and digits of a text, to compare texts regardless of their markup.
fn letters(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|character| character.is_alphanumeric())
}

/// An object with only those of `keys` for which the arguments have a value.
fn pick(arguments: &Value, keys: &[&str]) -> Value {
    let given = keys.iter().filter(|key| !arguments[**key].is_null());
    Value::from_iter(given.map(|key| (*key, arguments[*key].clone())))
}

/// Whether a message has attachments and no blocks, and its `text` only repeats those attachments.
fn text_repeats_attachments(arguments: &Value, directory: &Directory) -> bool {
    let as_markdown =
        |key: &str| message_text(&pick(arguments, &[key]), directory).unwrap_or_default();
    array_items(arguments, "blocks").next().is_none()
        && array_items(arguments, "attachments").next().is_some()
        && letters(&as_markdown("text")).eq(letters(&as_markdown("attachments")))
}

/// Extracts the payload from a call's arguments, and gives an ID to each block and control that has
/// none. The argument `mrkdwn` says whether `text` has markup.
fn payload_of(arguments: &Value, directory: &Directory) -> Value {
    // When an app reads a message that has only attachments, it gets their words as the `text`. If
    // it sends that text back in an update, the words must not be shown twice.
    let mut payload = if text_repeats_attachments(arguments, directory) {
        pick(arguments, &["mrkdwn", "blocks", "attachments"])
    } else {
        pick(arguments, &["text", "mrkdwn", "blocks", "attachments"])
    };
    if link_names::is_off(arguments)
        && let Some(Value::String(text)) = payload.get_mut("text")
    {
        *text = link_names::names_as_code(text);
    }
    assign_ids(&mut payload);
    payload
}

/// Whether the arguments have a text, a block or an attachment.
fn has_payload(arguments: &Value) -> bool {
    arguments["text"].as_str().is_some_and(|text| !text.trim().is_empty())
        || ["blocks", "attachments"].iter().any(|key| array_items(arguments, key).next().is_some())
}

/// The error for content that would take too much work to convert.
fn over_budget(excess: OverBudget) -> SlackError {
    SlackError::new("invalid_blocks", excess.to_string())
}

/// A message's text: the call's `markdown_text` if it has one, or else the payload as Markdown. If
/// the result is blank, the buttons' labels replace it.
fn text_or_labels(
    markdown_text: Option<&str>,
    payload: &Value,
    buttons: &[Button],
    directory: &Directory,
) -> Result<String, SlackError> {
    let text = match markdown_text {
        Some(markdown) => markdown_with(markdown, &directory.names),
        None => message_text(payload, directory).map_err(over_budget)?,
    };
    if !text.trim().is_empty() {
        return Ok(text.replace("\r\n", "\n"));
    }

    let labels: Vec<String> = buttons.iter().map(|button| format!("[{}]", button.label)).collect();
    Ok(labels.join(" "))
}

impl Content {
    /// Converts the arguments of a call, after looking up the names of the users and rooms that
    /// they refer to.
    pub(super) async fn of(call: &mut Call, arguments: &Value) -> Result<Self, SlackError> {
        let json_with_ids = ["text", "markdown_text", "blocks", "attachments"]
            .map(|key| arguments[key].to_string())
            .concat();
        let directory = directory(call, &json_with_ids).await?;
        Self::convert(arguments, &directory)
    }

    /// Converts the arguments with the names in `directory`. Fails if there is nothing to show, or
    /// if the content doesn't fit into a message.
    fn convert(arguments: &Value, directory: &Directory) -> Result<Self, SlackError> {
        check_budget(arguments).map_err(over_budget)?;
        let payload = payload_of(arguments, directory);
        let markdown_text = arguments["markdown_text"].as_str().filter(|text| !text.is_empty());
        let has_displaced_payload = markdown_text.is_some() && has_payload(arguments);
        let mut buttons = buttons_in(&payload);
        let mut text = text_or_labels(markdown_text, &payload, &buttons, directory)?;

        // A layout can have more buttons than the separate list can hold. That list is for clients
        // that can't draw layouts, so drop buttons from its end until it fits.
        let has_all_buttons = button::fit(&buttons);
        buttons.truncate(BUTTONS_MAX);
        while !button::fit(&buttons) {
            buttons.pop();
        }

        let used_bytes = text.len() + to_bytes(&buttons).len();
        let layout_result = match markdown_text {
            Some(_) => Ok(None),
            None => message_layout(&payload, directory, used_bytes),
        };
        let (layout, warning) = match layout_result {
            Ok(layout) => (layout, None),
            Err(error) => (None, Some(error.to_string())),
        };

        // A message needs some text. If it has only controls, use the first one's label.
        if text.is_empty()
            && let Some(control) = layout.iter().flat_map(Layout::controls).next()
        {
            text = format!("[{}]", control.label);
        }

        Self { text, buttons, layout, warning, has_displaced_payload }
            .checked(has_all_buttons, used_bytes)
    }

    /// Returns this content if it can be sent. `has_all_buttons` is false if buttons were dropped
    /// from the list, and `used_bytes` is the size of the text and the buttons.
    fn checked(self, has_all_buttons: bool, used_bytes: usize) -> Result<Self, SlackError> {
        if self.text.is_empty() {
            let advice = "send `text`, `blocks` or `attachments` with something to show";
            return Err(match self.warning {
                Some(warning) => SlackError::new("invalid_blocks", warning),
                None => SlackError::new("no_text", advice),
            });
        }

        // Without a layout, no client would get the buttons that were dropped.
        if !has_all_buttons && self.layout.is_none() {
            let reason = format!(
                "a message can have {BUTTONS_MAX} buttons, of {BUTTONS_BYTES_MAX} bytes together"
            );
            return Err(SlackError::new("invalid_blocks", self.warning.unwrap_or(reason)));
        }

        // `used_bytes` includes the byte that even an empty list of buttons takes, hence the 1.
        let used_bytes_max = BODY_BYTES_MAX + 1 - OVERHEAD_BYTES;
        if self.text.len() > TEXT_BYTES_MAX || used_bytes > used_bytes_max {
            let reason = format!("a text and its buttons can have {TEXT_BYTES_MAX} bytes");
            return Err(SlackError::new("msg_too_long", reason));
        }
        Ok(self)
    }

    /// Returns a method's response with this content's warning added, if it has one.
    pub(super) fn warn(&self, mut response: Value) -> Value {
        if self.has_displaced_payload {
            let reason = "`markdown_text` is shown in place of `text`, `blocks` and `attachments`; \
                          to combine them, use a `markdown` block";
            add_warning(&mut response, "markdown_text_conflict", reason);
        } else if let Some(reason) = &self.warning {
            add_warning(&mut response, "blocks_shown_as_text", reason);
        }
        response
    }

    /// The request that replaces a message's content with this one.
    pub(super) fn edit_of(&self, message: Identity) -> EditAsApp {
        let mut edit = EditAsApp::new(message, self.text.clone(), self.buttons.clone());
        if let Some(layout) = &self.layout {
            edit.extensions.set_layout(layout);
        }
        edit
    }

    /// Shows this content to one user, in place of any earlier private reply with this ID. Empty
    /// content only removes the earlier reply.
    pub(super) async fn reply_privately(
        &self,
        call: &mut Call,
        user: AccountId,
        room: RoomId,
        id: Mid,
    ) -> Result<(), SlackError> {
        let reply = ReplyPrivately::new(user, room, id, self.text.clone(), self.buttons.clone());
        call.feature(reply).await?;

        // A private reply has no field for a layout, so the layout follows as a view.
        if let Some(layout) = self.layout.clone() {
            let version = 0;
            let replaces_version = None;
            let view =
                ViewContent::new(room, ViewPlace::Reply(id), version, replaces_version, layout);
            call.feature(ShowView::new(user, view)).await?;
        }
        Ok(())
    }
}

/// Adds a warning to a method's response. As in Slack, `warning` joins several codes with commas.
pub(super) fn add_warning(response: &mut Value, code: &str, reason: &str) {
    let codes = match response["warning"].as_str() {
        Some(earlier) => format!("{earlier},{code}"),
        None => code.to_owned(),
    };
    response["warning"] = codes.into();

    for (key, item) in [("warnings", code), ("messages", reason)] {
        match &mut response["response_metadata"][key] {
            Value::Array(items) => items.push(item.into()),
            missing => *missing = json!([item]),
        }
    }
}

/// Looks up the users, user groups and rooms whose Slack IDs occur in some JSON. A private room
/// gets no name, so that a message doesn't reveal it.
pub(super) async fn directory(call: &mut Call, json: &str) -> Result<Directory, SlackError> {
    let slack_ids = ids_in(json);
    let mut directory = Directory::default();
    if slack_ids.is_empty() {
        return Ok(directory);
    }

    // A user group's ID (`S…`) is a hash of its name, so all groups have to be listed. An app that
    // may only post can't list them, so an error is ignored.
    if slack_ids.iter().any(|id| id.starts_with('S'))
        && let Ok(groups) = users::all_groups(call).await
    {
        for group in groups {
            directory.names.insert(ids::group_id(&group.name), group.name);
        }
    }

    let app = call.account();
    let filled = inspect_as(&call.gateway, app, move |view| {
        for id in slack_ids {
            if let Some(room) = ids::decode('C', &id).map(RoomId::new) {
                directory.ids.insert(id.clone(), room.to_string());
                if let Some(name) = view.public_room_name(room) {
                    directory.names.insert(id, name);
                }
            } else if let Some(user) = ids::decode('U', &id).map(AccountId::new) {
                directory.ids.insert(id.clone(), user.to_string());
                if let Some(nick) = view.nick(user) {
                    directory.names.insert(id, nick);
                }
            }
        }
        directory
    });
    Ok(filled.await?)
}

/// The words in some JSON that are Slack IDs of users (`U`), rooms (`C`) or user groups (`S`).
fn ids_in(json: &str) -> BTreeSet<String> {
    json.split(|character: char| !character.is_ascii_alphanumeric())
        .filter(|word| ['U', 'C', 'S'].into_iter().any(|kind| ids::decode(kind, word).is_some()))
        .take(NAMES_MAX)
        .map(str::to_owned)
        .collect()
}

/// The items of the array at `key`, or nothing if there is no such array.
fn array_items<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

/// The text of a value that is either a string or an object with a `text`. It is empty for any
/// other value.
fn text_of(value: &Value) -> String {
    value.as_str().or_else(|| value["text"].as_str()).unwrap_or_default().to_owned()
}

/// The buttons of a payload: first those in blocks, and then those in the attachments' `actions`,
/// which are an older format.
fn buttons_in(payload: &Value) -> Vec<Button> {
    let mut buttons = Vec::new();
    let attached_blocks = array_items(payload, "attachments")
        .flat_map(|attachment| array_items(attachment, "blocks"));
    for block in array_items(payload, "blocks").chain(attached_blocks) {
        // A block has its buttons in a row of `elements`, or has one beside its text as the
        // `accessory`.
        let elements = array_items(block, "elements").chain([&block["accessory"]]);
        for element in elements.filter(|element| is_action_button(element)) {
            let mut button = button_of(element);
            button.block_id = shared_id(&block["block_id"], buttons.len());
            button.action_id = text_of(&element["action_id"]);
            buttons.push(button);
        }
    }

    for attachment in array_items(payload, "attachments") {
        for action in array_items(attachment, "actions").filter(|action| is_action_button(action)) {
            let mut button = button_of(action);
            button.block_id = shared_id(&attachment["callback_id"], buttons.len());
            button.action_id = text_of(&action["name"]);
            button.is_legacy = true;
            buttons.push(button);
        }
    }
    buttons
}

/// Copies the ID of a block for the message's button at `index`. Many buttons can share a long ID,
/// so this copies only enough to tell whether they fit into a message.
fn shared_id(id: &Value, index: usize) -> String {
    let id = id.as_str().filter(|_| index < BUTTONS_MAX).unwrap_or_default();
    id.chars().take(BUTTONS_BYTES_MAX).collect()
}

/// Whether an element is a button without a URL. A button with a URL becomes a link in the text
/// instead.
fn is_action_button(element: &Value) -> bool {
    element["type"] == "button" && text_of(&element["url"]).is_empty()
}

/// Converts an element to a button, with the fields that blocks and attachments have in common.
fn button_of(element: &Value) -> Button {
    let mut button = Button::default();
    button.label = text_of(&element["text"]);
    button.value = text_of(&element["value"]);
    button.style = match element["style"].as_str() {
        Some("primary") => ButtonStyle::Primary,
        Some("danger") => ButtonStyle::Danger,
        _ => ButtonStyle::Plain,
    };

    // `confirm` describes a dialog that the user must accept before the click counts.
    let confirm = &element["confirm"];
    if confirm.is_object() {
        let question = format!("{} {}", text_of(&confirm["title"]), text_of(&confirm["text"]));
        button.question = if question.trim().is_empty() {
            format!("{}?", button.label)
        } else {
            question.trim().to_owned()
        };
    }
    button
}
