//! Converts the arguments of a call into the content of a message.
//!
//! An app's blocks and attachments become a [`Layout`]. For clients that can't draw a layout, they also become a text in
//! Markdown and a list of buttons. If the layout can't be made, only those are stored, and the app gets a warning.

use std::collections::BTreeSet;

use chatty_archive::slack::{
    Directory, assign_ids, markdown_with, message_layout, payload_text_with,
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

use super::super::call::{Call, inspect};
use super::{SlackError, ids, users};

/// The bytes that a message needs besides its text and its buttons.
const OVERHEAD_BYTES: usize = 1024;
/// The most users and rooms whose names are looked up for one message.
const NAMES_MAX: usize = 200;

/// What an app wants a message to show.
#[derive(Default)]
pub(super) struct Content {
    pub(super) text: String,
    pub(super) buttons: Vec<Button>,
    pub(super) layout: Option<Layout>,
    /// Why the blocks are only stored as text, if they couldn't be made into a layout.
    pub(super) warning: Option<String>,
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
    let as_markdown = |key: &str| payload_text_with(&pick(arguments, &[key]), &directory.names);
    list(arguments, "blocks").next().is_none()
        && list(arguments, "attachments").next().is_some()
        && letters(&as_markdown("text")).eq(letters(&as_markdown("attachments")))
}

/// The part of a call's arguments that is shown, with IDs for its blocks.
fn shown_part(arguments: &Value, directory: &Directory) -> Value {
    // A message that has only attachments is read back with those as its text. If an app sends that text back in an
    // update, it must not be shown in addition to them.
    let mut payload = if text_repeats_attachments(arguments, directory) {
        pick(arguments, &["mrkdwn", "blocks", "attachments"])
    } else {
        pick(arguments, &["text", "mrkdwn", "blocks", "attachments"])
    };
    assign_ids(&mut payload);
    payload
}

/// A message as Markdown. Its blocks replace its `text`, unless the `text` mentions someone whom the blocks don't.
fn payload_markdown(payload: &Value, directory: &Directory) -> String {
    let shown = payload_text_with(payload, &directory.names);
    let fallback = payload["text"].as_str().unwrap_or_default();
    let as_text = |mrkdwn: &str| payload_text_with(&json!({ "text": mrkdwn }), &directory.names);

    // Slack writes a mention between angle brackets, as in `<@U123>`.
    let references =
        fallback.split_inclusive('>').filter_map(|part| Some(&part[part.rfind('<')?..]));
    let mut mentions = references.map(as_text).filter(|text| text.starts_with('@'));
    if mentions.all(|mention| shown.contains(&mention)) {
        shown
    } else {
        format!("{}\n{shown}", as_text(fallback))
    }
}

/// A message's text, from its `markdown_text` or else from its payload. If that is blank, the buttons' labels replace it.
fn message_text(
    markdown: Option<&str>,
    payload: &Value,
    buttons: &[Button],
    directory: &Directory,
) -> String {
    let text = match markdown {
        Some(markdown) => markdown_with(markdown, &directory.names),
        None => payload_markdown(payload, directory),
    };
    if !text.trim().is_empty() {
        return text.replace("\r\n", "\n");
    }

    let labels: Vec<String> = buttons.iter().map(|button| format!("[{}]", button.label)).collect();
    labels.join(" ")
}

impl Content {
    /// Converts the arguments of a call, after looking up the names of the users and rooms that they refer to.
    pub(super) async fn of(call: &mut Call, arguments: &Value) -> Result<Self, SlackError> {
        let shown = ["text", "markdown_text", "blocks", "attachments"]
            .map(|key| arguments[key].to_string())
            .concat();
        let directory = directory(call, &shown).await?;
        Self::convert(arguments, &directory)
    }

    /// Fails if there is nothing to show, or if it doesn't fit into a message.
    fn convert(arguments: &Value, directory: &Directory) -> Result<Self, SlackError> {
        let payload = shown_part(arguments, directory);
        let markdown = arguments["markdown_text"].as_str();
        let mut buttons = buttons(&payload);
        let mut text = message_text(markdown, &payload, &buttons, directory);

        // Blocks can have more buttons than the clients of 0.4.0 get.
        let has_all_buttons = button::fit(&buttons);
        buttons.truncate(BUTTONS_MAX);
        while !button::fit(&buttons) {
            buttons.pop();
        }

        let used_bytes = text.len() + to_bytes(&buttons).len();
        let converted = match markdown {
            Some(_) => Ok(None),
            None => message_layout(&payload, directory, used_bytes),
        };
        let (layout, warning) = match converted {
            Ok(layout) => (layout, None),
            Err(error) => (None, Some(error.to_string())),
        };
        if text.is_empty()
            && let Some(control) = layout.iter().flat_map(Layout::controls).next()
        {
            text = format!("[{}]", control.label);
        }

        Self { text, buttons, layout, warning }.checked(has_all_buttons, used_bytes)
    }

    /// Checks that this can be sent. `has_all_buttons` is false if buttons were dropped, and `used_bytes` is the size of
    /// the text and the buttons.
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

        if self.text.len() > TEXT_BYTES_MAX || used_bytes > BODY_BYTES_MAX + 1 - OVERHEAD_BYTES {
            let reason = format!("a text and its buttons can have {TEXT_BYTES_MAX} bytes");
            return Err(SlackError::new("msg_too_long", reason));
        }
        Ok(self)
    }

    /// Adds the warning to a response, if there is one.
    pub(super) fn warn(&self, mut response: Value) -> Value {
        if let Some(reason) = &self.warning {
            let code = "blocks_shown_as_text";
            response["warning"] = code.into();
            response["response_metadata"] = json!({ "warnings": [code], "messages": [reason] });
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

    /// Shows this content to one user, instead of any earlier reply with this ID.
    pub(super) async fn reply_privately(
        &self,
        call: &mut Call,
        user: AccountId,
        room: RoomId,
        id: Mid,
    ) -> Result<(), SlackError> {
        let reply = ReplyPrivately::new(user, room, id, self.text.clone(), self.buttons.clone());
        call.feature(reply).await?;

        if let Some(layout) = self.layout.clone() {
            let view = ViewContent::new(room, ViewPlace::Reply(id), 0, None, layout);
            call.feature(ShowView::new(user, view)).await?;
        }
        Ok(())
    }
}

/// The users, user groups and public rooms whose IDs occur in some JSON.
pub(super) async fn directory(call: &mut Call, json: &str) -> Result<Directory, SlackError> {
    let mentioned = ids_in(json);
    let mut directory = Directory::default();
    if mentioned.is_empty() {
        return Ok(directory);
    }

    // An app that can only post can't list the user groups, so an error is ignored.
    if mentioned.iter().any(|id| id.starts_with('S'))
        && let Ok(groups) = users::all_groups(call).await
    {
        for group in groups {
            directory.names.insert(ids::group_id(&group.name), group.name);
        }
    }

    let app = call.account();
    let filled = inspect(&call.gateway, move |replica| {
        for id in mentioned {
            if let Some(room) = ids::decode('C', &id).map(RoomId::new) {
                directory.ids.insert(id.clone(), room.to_string());
                if !replica.is_private_room(room) {
                    directory.names.insert(id, replica.conversation_name(app, room));
                }
            } else if let Some(user) = ids::decode('U', &id).map(AccountId::new) {
                directory.ids.insert(id.clone(), user.to_string());
                directory.names.insert(id, replica.user(user).nick);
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
fn list<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

/// A string, or the text of a text object.
fn text(value: &Value) -> String {
    value.as_str().or_else(|| value["text"].as_str()).unwrap_or_default().to_owned()
}

/// The buttons of a payload: first those in blocks, and then the attachments' `actions`, which are an older format.
fn buttons(payload: &Value) -> Vec<Button> {
    let mut buttons = Vec::new();
    let attached_blocks =
        list(payload, "attachments").flat_map(|attachment| list(attachment, "blocks"));
    for block in list(payload, "blocks").chain(attached_blocks) {
        let elements = list(block, "elements").chain([&block["accessory"]]);
        for element in elements.filter(|element| is_action_button(element)) {
            let mut button = button_of(element);
            button.block_id = text(&block["block_id"]);
            button.action_id = text(&element["action_id"]);
            buttons.push(button);
        }
    }

    for attachment in list(payload, "attachments") {
        for action in list(attachment, "actions").filter(|action| is_action_button(action)) {
            let mut button = button_of(action);
            button.block_id = text(&attachment["callback_id"]);
            button.action_id = text(&action["name"]);
            button.is_legacy = true;
            buttons.push(button);
        }
    }
    buttons
}

/// Whether an element is a button without a URL. One with a URL becomes a link in the text instead.
fn is_action_button(element: &Value) -> bool {
    element["type"] == "button" && text(&element["url"]).is_empty()
}

/// A button with the fields that both formats have in common.
fn button_of(element: &Value) -> Button {
    let mut button = Button::default();
    button.label = text(&element["text"]);
    button.value = text(&element["value"]);
    button.style = match element["style"].as_str() {
        Some("primary") => ButtonStyle::Primary,
        Some("danger") => ButtonStyle::Danger,
        _ => ButtonStyle::Plain,
    };

    let confirm = &element["confirm"];
    if confirm.is_object() {
        let question = format!("{} {}", text(&confirm["title"]), text(&confirm["text"]));
        button.question = if question.trim().is_empty() {
            format!("{}?", button.label)
        } else {
            question.trim().to_owned()
        };
    }
    button
}
