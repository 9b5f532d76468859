//! Messages as Slack's JSON.

use chatty_archive::slack::{reaction_name, to_mrkdwn};
use chatty_core::event::Event;
use chatty_core::id::AccountId;
use chatty_core::types::button::Button;
use chatty_core::types::mentioned::MentionedUsers;
use serde_json::{Value, json};

use super::ids::{self, ts, user_id};

pub(super) fn mrkdwn(text: &str, mentioned: &MentionedUsers) -> String {
    to_mrkdwn(text, &|name| mentioned.account(name).map(user_id))
}

/// The keys that say who wrote a message.
pub(super) fn by(author: AccountId) -> Value {
    let mut message = json!({ "type": "message", "user": user_id(author) });
    if author.is_bot() {
        message["bot_id"] = ids::encode('B', author.bits()).into();
    }
    message
}

pub(super) fn button(button: &Button) -> Value {
    let text = json!({ "type": "plain_text", "text": button.label });
    json!({ "type": "button", "text": text, "block_id": button.block_id, "action_id": button.action_id, "value": button.value })
}

/// `room` is the conversation's name in the HTTP API, where the app can download a file.
pub(super) fn message(event: &Event, origin: &str, room: &str) -> Option<Value> {
    let (mut message, details) = (by(event.actor), event.details());
    let text = mrkdwn(details.caption(event.text()?), &details.mentioned);
    if !details.buttons.is_empty() {
        let section = json!({ "type": "section", "text": { "type": "mrkdwn", "text": text } });
        let actions = details.buttons.chunk_by(|a, b| a.block_id == b.block_id).map(|group| {
            let mut elements = Vec::from_iter(group.iter().map(button));
            elements
                .iter_mut()
                .filter_map(Value::as_object_mut)
                .for_each(|it| _ = it.remove("block_id"));
            json!({ "type": "actions", "block_id": group[0].block_id, "elements": elements })
        });
        message["blocks"] = [section].into_iter().chain(actions).collect();
    }
    (message["text"], message["ts"]) = (text.into(), ts(event.mid).into());
    let state = details.annotations.unwrap_or_default();
    if let Some(reply) = details.reply {
        (message["thread_ts"], message["parent_user_id"]) =
            (ts(reply.root.mid).into(), user_id(reply.root.author).into());
    } else if state.replies > 0 {
        (message["thread_ts"], message["reply_count"]) =
            (ts(event.mid).into(), state.replies.into());
    }
    if let Some(edit) = state.edit {
        message["edited"] = json!({ "user": user_id(event.actor), "ts": ts(edit.mid) });
    }
    if !state.reactions.is_empty() {
        let reactions = state.reactions.iter().map(|it| {
            let users = Vec::from_iter(it.users.iter().map(|(user, _)| user_id(*user)));
            json!({ "name": reaction_name(&it.emoji), "count": it.count(), "users": users })
        });
        message["reactions"] = reactions.collect();
    }
    if let Some(file) = details.file {
        let room = String::from_iter(form_urlencoded::byte_serialize(room.as_bytes()));
        let url = format!(
            "{origin}/api/v1/rooms/{room}/messages/{}/file?author={}",
            event.mid, event.actor
        );
        message["subtype"] = "file_share".into();
        message["files"] = json!([{
            "id": ids::encode('F', event.mid.bits()), "name": file.name, "title": file.name, "mimetype": file.media_type,
            "size": file.size, "url_private": url, "url_private_download": url,
        }]);
    }
    Some(message)
}
