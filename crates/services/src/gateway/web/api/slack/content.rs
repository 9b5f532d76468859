//! What an app wants to show: its blocks, and for clients that can't draw those, a text in Markdown and its buttons.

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

/// What a message needs besides its text and its buttons.
const OVERHEAD_BYTES: usize = 1024;
/// The most users and rooms whose names are looked up for one message.
const NAMES_MAX: usize = 200;

#[derive(Default)]
pub(super) struct Content {
    pub(super) text: String,
    pub(super) buttons: Vec<Button>,
    pub(super) layout: Option<Layout>,
    /// Why its blocks are only stored as text.
    pub(super) warning: Option<String>,
}

fn letters(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|character| character.is_alphanumeric())
}

/// The part of a call's arguments that is shown, with IDs for its blocks.
fn shown_part(arguments: &Value, directory: &Directory) -> Value {
    let part = |keys: &[&str]| {
        let given = keys.iter().filter(|key| !arguments[**key].is_null());
        Value::from_iter(given.map(|key| (*key, arguments[*key].clone())))
    };
    let flattened = |keys: &[&str]| payload_text_with(&part(keys), &directory.names);

    // A message that has only attachments is read back with those as its text, which an update must not add to them.
    let is_repeated = list(arguments, "blocks").next().is_none()
        && list(arguments, "attachments").next().is_some()
        && letters(&flattened(&["text"])).eq(letters(&flattened(&["attachments"])));
    let keys = ["text", "mrkdwn", "blocks", "attachments"];
    let mut payload = part(&keys[usize::from(is_repeated)..]);
    assign_ids(&mut payload);
    payload
}

/// A message as Markdown. Blocks replace its `text`, unless that mentions someone whom they don't.
fn flattened(payload: &Value, directory: &Directory) -> String {
    let shown = payload_text_with(payload, &directory.names);
    let fallback = payload["text"].as_str().unwrap_or_default();
    let as_text = |mrkdwn: &str| payload_text_with(&json!({ "text": mrkdwn }), &directory.names);
    let references =
        fallback.split_inclusive('>').filter_map(|part| Some(&part[part.rfind('<')?..]));
    let mut mentions = references.map(as_text).filter(|text| text.starts_with('@'));
    if mentions.all(|mention| shown.contains(&mention)) {
        shown
    } else {
        format!("{}\n{shown}", as_text(fallback))
    }
}

impl Content {
    pub(super) async fn of(call: &mut Call, arguments: &Value) -> Result<Self, SlackError> {
        let shown = ["text", "markdown_text", "blocks", "attachments"]
            .map(|key| arguments[key].to_string())
            .concat();
        let directory = directory(call, &shown).await?;
        let payload = shown_part(arguments, &directory);
        let mut buttons = buttons(&payload);
        let markdown = arguments["markdown_text"].as_str();
        let mut text = markdown
            .map_or_else(
                || flattened(&payload, &directory),
                |markdown| markdown_with(markdown, &directory.names),
            )
            .replace("\r\n", "\n");

        if text.trim().is_empty() {
            text = buttons
                .iter()
                .map(|button| format!("[{}]", button.label))
                .collect::<Vec<_>>()
                .join(" ");
        }

        // Blocks can have more buttons than the clients of 0.4.0 get.
        let have_fitted = button::fit(&buttons);
        buttons.truncate(BUTTONS_MAX);
        while !button::fit(&buttons) {
            buttons.pop();
        }

        let used = text.len() + to_bytes(&buttons).len();
        let layout =
            markdown.map_or_else(|| message_layout(&payload, &directory, used), |_| Ok(None));
        let warning = layout.as_ref().err().map(ToString::to_string);
        let layout = layout.unwrap_or_default();
        if text.is_empty()
            && let Some(control) = layout.iter().flat_map(Layout::controls).next()
        {
            text = format!("[{}]", control.label);
        }

        if text.is_empty() {
            let reason = "send `text`, `blocks` or `attachments` with something to show";
            Err(warning.map_or_else(
                || SlackError::new("no_text", reason),
                |reason| SlackError::new("invalid_blocks", reason),
            ))
        } else if !have_fitted && layout.is_none() {
            let reason = format!(
                "a message can have {BUTTONS_MAX} buttons, of {BUTTONS_BYTES_MAX} bytes together"
            );
            Err(SlackError::new("invalid_blocks", warning.unwrap_or(reason)))
        } else if text.len() > TEXT_BYTES_MAX || used > BODY_BYTES_MAX + 1 - OVERHEAD_BYTES {
            Err(SlackError::new(
                "msg_too_long",
                format!("a text and its buttons can have {TEXT_BYTES_MAX} bytes"),
            ))
        } else {
            Ok(Self { text, buttons, layout, warning })
        }
    }

    /// Adds its warning to a response.
    pub(super) fn warn(&self, mut response: Value) -> Value {
        if let Some(reason) = &self.warning {
            let code = "blocks_shown_as_text";
            response["warning"] = code.into();
            response["response_metadata"] = json!({ "warnings": [code], "messages": [reason] });
        }
        response
    }

    /// The request that makes it the content of a message.
    pub(super) fn edit_of(&self, message: Identity) -> EditAsApp {
        let mut edit = EditAsApp::new(message, self.text.clone(), self.buttons.clone());
        self.layout.iter().for_each(|layout| edit.extensions.set_layout(layout));
        edit
    }

    /// Shows it to one user, instead of any earlier reply with this ID.
    pub(super) async fn reply_privately(
        &self,
        call: &mut Call,
        user: AccountId,
        room: RoomId,
        id: Mid,
    ) -> Result<(), SlackError> {
        call.feature(ReplyPrivately::new(user, room, id, self.text.clone(), self.buttons.clone()))
            .await?;
        if let Some(layout) = self.layout.clone() {
            call.feature(ShowView::new(
                user,
                ViewContent::new(room, ViewPlace::Reply(id), 0, None, layout),
            ))
            .await?;
        }
        Ok(())
    }
}

/// The users, user groups and public rooms whose IDs occur in some JSON.
pub(super) async fn directory(call: &mut Call, json: &str) -> Result<Directory, SlackError> {
    let is_id =
        |word: &&str| ['U', 'C', 'S'].into_iter().any(|kind| ids::decode(kind, word).is_some());
    let words = json.split(|character: char| !character.is_ascii_alphanumeric()).filter(is_id);
    let found: BTreeSet<_> = words.take(NAMES_MAX).map(str::to_owned).collect();
    let mut directory = Directory::default();
    if found.is_empty() {
        return Ok(directory);
    }

    // An app that can only post can't list them.
    if found.iter().any(|id| id.starts_with('S'))
        && let Ok(groups) = users::all_groups(call).await
    {
        directory
            .names
            .extend(groups.into_iter().map(|group| (ids::group_id(&group.name), group.name)));
    }

    let app = call.account();
    let filled = inspect(&call.gateway, move |replica| {
        for id in found {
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

fn list<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

/// A string, or the text of a text object.
fn text(value: &Value) -> String {
    value.as_str().or_else(|| value["text"].as_str()).unwrap_or_default().to_owned()
}

fn buttons(payload: &Value) -> Vec<Button> {
    let blocks = list(payload, "blocks")
        .chain(list(payload, "attachments").flat_map(|attachment| list(attachment, "blocks")));
    let current = blocks.flat_map(|block| {
        list(block, "elements")
            .chain([&block["accessory"]])
            .map(move |element| (element, &block["block_id"], false))
    });
    let legacy = list(payload, "attachments")
        .flat_map(|of| list(of, "actions").map(move |action| (action, &of["callback_id"], true)));

    // One with a URL is a link in the text.
    let all = current
        .chain(legacy)
        .filter(|(element, ..)| element["type"] == "button" && text(&element["url"]).is_empty());

    all.map(|(element, group, is_legacy)| {
        let mut button = Button::default();
        let confirm = &element["confirm"];
        button.label = text(&element["text"]);
        button.style = match element["style"].as_str() {
            Some("primary") => ButtonStyle::Primary,
            Some("danger") => ButtonStyle::Danger,
            _ => ButtonStyle::Plain,
        };

        if confirm.is_object() {
            let question = format!("{} {}", text(&confirm["title"]), text(&confirm["text"]));
            button.question = if question.trim().is_empty() {
                format!("{}?", button.label)
            } else {
                question.trim().to_owned()
            };
        }

        button.block_id = text(group);
        button.action_id = text(&element[if is_legacy { "name" } else { "action_id" }]);
        button.value = text(&element["value"]);
        button.is_legacy = is_legacy;
        button
    })
    .collect()
}
