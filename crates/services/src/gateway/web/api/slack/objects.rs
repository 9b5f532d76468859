//! Messages as Slack's JSON.

use chatty_archive::slack::{reaction_name, to_mrkdwn, unpack};
use chatty_core::event::Event;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::button::Button;
use chatty_core::types::layout::Layout;
use chatty_core::types::mentioned::MentionedUsers;
use serde_json::{Value, json};

use super::super::call::{Call, inspect};
use super::content::Content;
use super::ids::{self, ts, user_id};
use super::{Arguments, Client, SlackError};

pub(super) fn mrkdwn(text: &str, mentioned: &MentionedUsers) -> String {
    to_mrkdwn(text, &|name| mentioned.account(name).map(user_id))
}

/// The keys that every message has, besides its text.
pub(super) fn by(author: AccountId, mid: Mid, team: &str) -> Value {
    let mut message =
        json!({ "type": "message", "user": user_id(author), "ts": ts(mid), "team": team });
    if author.is_bot() {
        message["bot_id"] = ids::encode('B', author.bits()).into();
    }
    if author.is_app() {
        message["app_id"] = ids::encode('A', author.bits()).into();
    }
    message
}

/// Adds blocks and attachments as they were posted, and their text if they had one.
pub(super) fn add_layout(message: &mut Value, layout: Option<&Layout>) {
    let mut source = layout.map(|layout| unpack(&layout.source)).unwrap_or_default();
    for key in ["text", "blocks", "attachments"] {
        if let Some(value) = source.get_mut(key).filter(|value| **value != "") {
            message[key] = value.take();
        }
    }
}

/// A message that the app has just written.
pub(super) fn written(call: &Call, mid: Mid, content: &Content, arguments: &Arguments) -> Value {
    let mut message = by(call.account(), mid, &ids::team_id(call));
    message["text"] = arguments.text("text").unwrap_or_else(|| content.text.clone()).into();
    add_layout(&mut message, content.layout.as_ref());
    message
}

pub(super) fn button(button: &Button) -> Value {
    let text = json!({ "type": "plain_text", "text": button.label });
    json!({ "type": "button", "text": text, "block_id": button.block_id, "action_id": button.action_id, "value": button.value })
}

/// What an app's copies of one conversation's messages have in common.
pub(super) struct Reader {
    pub(super) origin: String,
    pub(super) team: String,
    /// The conversation's name in the HTTP API, where the app can download a file.
    pub(super) room: String,
}

impl Reader {
    pub(super) async fn new(
        client: &Client,
        call: &Call,
        room: RoomId,
    ) -> Result<Self, SlackError> {
        let app = call.account();
        let room =
            inspect(&call.gateway, move |replica| replica.conversation_name(app, room)).await?;
        Ok(Self { origin: client.origin.clone(), team: ids::team_id(call), room })
    }

    pub(super) fn message(&self, event: &Event) -> Option<Value> {
        message(event, self)
    }
}

fn message(event: &Event, Reader { origin, team, room }: &Reader) -> Option<Value> {
    let mut message = by(event.actor, event.mid, team);
    let details = event.details();
    let text = mrkdwn(details.caption(event.text()?), &details.mentioned);
    if !details.buttons.is_empty() {
        let section = json!({ "type": "section", "text": { "type": "mrkdwn", "text": text } });
        let actions = details.buttons.chunk_by(|a, b| a.block_id == b.block_id).map(|group| {
            let mut elements: Vec<_> = group.iter().map(button).collect();
            elements
                .iter_mut()
                .filter_map(Value::as_object_mut)
                .for_each(|element| _ = element.remove("block_id"));
            json!({ "type": "actions", "block_id": group[0].block_id, "elements": elements })
        });
        message["blocks"] = [section].into_iter().chain(actions).collect();
    }

    message["text"] = text.into();
    if let Some(layout) = details.extensions.layout() {
        message.as_object_mut()?.remove("blocks");
        add_layout(&mut message, Some(&layout));
    }

    let state = details.annotations.unwrap_or_default();
    if let Some(reply) = details.reply {
        message["thread_ts"] = ts(reply.root.mid).into();
        message["parent_user_id"] = user_id(reply.root.author).into();
    } else if state.replies > 0 {
        message["thread_ts"] = ts(event.mid).into();
        message["reply_count"] = state.replies.into();
    }

    if let Some(edit) = state.edit.filter(|edit| edit.edited_ms().is_some()) {
        message["edited"] = json!({ "user": user_id(event.actor), "ts": ts(edit.mid) });
    }

    if !state.reactions.is_empty() {
        let reactions = state.reactions.iter().map(|reaction| {
            let users: Vec<_> = reaction.users.iter().map(|(user, _)| user_id(*user)).collect();
            json!({ "name": reaction_name(&reaction.emoji), "count": reaction.count(), "users": users })
        });
        message["reactions"] = reactions.collect();
    }

    if let Some(file) = details.file {
        let room: String = form_urlencoded::byte_serialize(room.as_bytes()).into_iter().collect();
        let url = format!(
            "{origin}/api/v1/rooms/{room}/messages/{}/file?author={}",
            event.mid, event.actor
        );
        message["subtype"] = "file_share".into();
        message["files"] = json!([{
            "id": ids::file_id(event.room, event.mid), "user": user_id(event.actor), "created": event.wall_ms / 1000,
            "timestamp": event.wall_ms / 1000, "filetype": file.name.rsplit_once('.').map_or("binary", |(_, end)| end),
            "mode": "hosted", "is_external": false, "permalink": url, "name": file.name, "title": file.name, "mimetype": file.media_type,
            "size": file.size, "url_private": url, "url_private_download": url,
        }]);
    }
    Some(message)
}
