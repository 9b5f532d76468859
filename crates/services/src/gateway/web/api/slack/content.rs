//! What an app wants to show: its text and blocks as Markdown, and its buttons.

use std::collections::{BTreeMap, BTreeSet};

use chatty_archive::slack::payload_text_with;
use chatty_core::event::{BODY_BYTES_MAX, TEXT_BYTES_MAX};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::types::button::{self, BUTTONS_BYTES_MAX, BUTTONS_MAX, Button, ButtonStyle};
use chatty_core::types::to_bytes;
use serde_json::Value;

use super::super::call::{Call, inspect};
use super::{SlackError, ids};

/// What a message needs besides its text and its buttons.
const OVERHEAD_BYTES: usize = 1024;
/// The most users and rooms whose names are looked up for one message.
const NAMES_MAX: usize = 200;

pub(super) struct Content {
    pub(super) text: String,
    pub(super) buttons: Vec<Button>,
}

impl Content {
    pub(super) async fn of(call: &Call, payload: &Value) -> Result<Self, SlackError> {
        let buttons = buttons(payload);
        let mut text = match payload["markdown_text"].as_str() {
            Some(markdown) => markdown.to_owned(),
            None => payload_text_with(payload, &names(call, payload).await?),
        }
        .replace("\r\n", "\n");
        if text.trim().is_empty() {
            text = Vec::from_iter(buttons.iter().map(|button| format!("[{}]", button.label)))
                .join(" ");
        }
        if text.is_empty() {
            Err(SlackError::new(
                "no_text",
                "send `text`, `blocks` or `attachments` with something to show",
            ))
        } else if !button::fit(&buttons) {
            Err(SlackError::new(
                "invalid_blocks",
                format!(
                    "a message can have {BUTTONS_MAX} buttons, of {BUTTONS_BYTES_MAX} bytes together"
                ),
            ))
        } else if text.len()
            > TEXT_BYTES_MAX.min(BODY_BYTES_MAX + 1 - OVERHEAD_BYTES - to_bytes(&buttons).len())
        {
            Err(SlackError::new(
                "msg_too_long",
                format!("a text and its buttons can have {TEXT_BYTES_MAX} bytes"),
            ))
        } else {
            Ok(Self { text, buttons })
        }
    }
}

/// The names of the users and of the public rooms whose IDs occur in a payload.
async fn names(call: &Call, payload: &Value) -> Result<BTreeMap<String, String>, SlackError> {
    let shown = format!("{} {} {}", payload["text"], payload["blocks"], payload["attachments"]);
    let is_id = |word: &&str| ids::decode('U', word).or_else(|| ids::decode('C', word)).is_some();
    let words = shown.split(|c: char| !c.is_ascii_alphanumeric()).filter(is_id).take(NAMES_MAX);
    let (found, app) = (BTreeSet::from_iter(words.map(str::to_owned)), call.account());
    let names = inspect(&call.gateway, move |replica| {
        let name = |id: &str| match ids::decode('C', id).map(RoomId::new) {
            Some(room) => {
                (!replica.is_private_room(room)).then(|| replica.conversation_name(app, room))
            }
            None => Some(replica.user(AccountId::new(ids::decode('U', id)?)).nick),
        };
        found.into_iter().filter_map(|id| Some((id.clone(), name(&id)?))).collect()
    });
    Ok(names.await?)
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
        .chain(list(payload, "attachments").flat_map(|it| list(it, "blocks")));
    let current = blocks.flat_map(|block| {
        list(block, "elements")
            .chain([&block["accessory"]])
            .map(move |it| (it, &block["block_id"], false))
    });
    let legacy = list(payload, "attachments")
        .flat_map(|of| list(of, "actions").map(move |it| (it, &of["callback_id"], true)));
    // One with a URL is a link in the text.
    let all = current
        .chain(legacy)
        .filter(|(element, ..)| element["type"] == "button" && text(&element["url"]).is_empty());
    all.map(|(element, group, is_legacy)| {
        let (mut button, confirm) = (Button::default(), &element["confirm"]);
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
        (button.block_id, button.action_id) =
            (text(group), text(&element[if is_legacy { "name" } else { "action_id" }]));
        (button.value, button.is_legacy) = (text(&element["value"]), is_legacy);
        button
    })
    .collect()
}
