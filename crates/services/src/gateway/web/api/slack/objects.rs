//! Converts chatty's messages into the JSON objects that Slack uses for messages, for the responses
//! and events that an app receives.
//!
//! A [`Reader`] converts a stored message, with its thread, edit, reactions and file. [`written`]
//! makes the object for a message that the app has just sent, without reading it back.
//!
//! A message from an app can have a [`Layout`], which keeps the blocks and attachments in the JSON
//! that the app posted. That JSON is the layout's *source*, and the app gets it back as it was.
//! `team` is Slack's ID for the cluster, and `ts` is the timestamp by which Slack identifies a
//! message.

use chatty_archive::slack::{reaction_name, read_back, to_mrkdwn};
use chatty_core::event::{Body, Event};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::button::Button;
use chatty_core::types::file::Attachment;
use chatty_core::types::layout::Layout;
use chatty_core::types::mentioned::MentionedUsers;
use chatty_core::types::message::Reaction;
use chatty_core::types::time::Hlc;
use serde_json::{Value, json};

use super::super::call::Call;
use super::super::lookup::inspect_as;
use super::content::Content;
use super::ids::{self, ts, user_id};
use super::{Arguments, Client, SlackError};

/// Converts Markdown into Slack's markup, in which a mention is the user's ID. `mentioned` has the
/// accounts for the names that the text mentions.
pub(super) fn mrkdwn(text: &str, mentioned: &MentionedUsers) -> String {
    to_mrkdwn(text, &|name| mentioned.account(name).map(user_id))
}

/// The lowest 32 bits of the ID of a message that an app has posted under a name or an icon of its
/// choice. chatty shows neither, so it stores only this mark, which also outlasts edits. These bits
/// are otherwise random.
const BOT_MESSAGE_MARK: u32 = 0xb07b_07b0;

/// The ID for a new message if its arguments make it a `bot_message`, and otherwise `None`.
pub(super) fn bot_message_id(
    call: &Call,
    arguments: &Arguments,
) -> Result<Option<Mid>, SlackError> {
    let has_own_look =
        ["username", "icon_emoji", "icon_url"].iter().any(|name| arguments.text(name).is_some());
    if !has_own_look || arguments.flag("as_user") {
        return Ok(None);
    }

    let high_bits = call.new_mid()?.bits() & !u128::from(u32::MAX);
    Ok(Some(Mid::new(high_bits | u128::from(BOT_MESSAGE_MARK))))
}

/// Whether a message has the subtype `bot_message`. As in Slack, an app's ordinary messages don't.
const fn is_bot_message(author: AccountId, mid: Mid) -> bool {
    author.is_webhook() || (author.is_app() && mid.bits() as u32 == BOT_MESSAGE_MARK)
}

/// The timestamp of the `channel_join` message of a user who joined at the time `joined_at`.
pub(super) fn join_ts(user: AccountId, joined_at: Hlc) -> String {
    // The clock's counter follows its milliseconds, so timestamps sort like the joins' positions.
    // The hash tells apart users who joined at the same reading of the clock.
    let user_hash = xxhash_rust::xxh3::xxh3_128(&user.to_bytes()) >> 64;
    ts(Mid::new((u128::from(joined_at.bits()) << 64) | user_hash))
}

/// The `channel_join` message for a join. It has no `bot_id`, even if an app has joined.
pub(super) fn join_message(user: AccountId, joined_at: Hlc, team: &str) -> Value {
    let ts = join_ts(user, joined_at);
    let user = user_id(user);
    json!({
        "type": "message",
        "subtype": "channel_join",
        "text": format!("<@{user}> has joined the channel"),
        "user": user,
        "ts": ts,
        "team": team,
    })
}

/// Starts a message's object, with the keys that identify the message and its author. The caller
/// adds the text.
pub(super) fn message_base(author: AccountId, mid: Mid, team: &str) -> Value {
    let mut message =
        json!({ "type": "message", "user": user_id(author), "ts": ts(mid), "team": team });
    // A bot is an app or a webhook, so an app gets both IDs.
    if author.is_bot() {
        message["bot_id"] = ids::encode('B', author.bits()).into();
    }
    if author.is_app() {
        message["app_id"] = ids::encode('A', author.bits()).into();
    }
    // Slack leaves out the `user` here, but programs may rely on it to skip their own messages.
    if is_bot_message(author, mid) {
        message["subtype"] = "bot_message".into();
    }
    message
}

/// Adds the blocks and attachments from a layout's source to a message's object. If the source has
/// a `text`, that replaces the object's text.
pub(super) fn add_layout(message: &mut Value, layout: Option<&Layout>) {
    let mut source = layout.map(|layout| read_back(&layout.source)).unwrap_or_default();
    for key in ["text", "blocks", "attachments"] {
        if let Some(value) = source.get_mut(key)
            && *value != ""
        {
            message[key] = value.take();
        }
    }
}

/// The object for a message that the app has just posted or edited. It is made from the call's
/// arguments, and not read back from the store.
pub(super) fn written(call: &Call, mid: Mid, content: &Content, arguments: &Arguments) -> Value {
    let mut message = message_base(call.account(), mid, &ids::team_id(call));
    let shown_text = arguments.text("text").filter(|_| arguments.text("markdown_text").is_none());
    message["text"] = shown_text.unwrap_or_else(|| content.text.clone()).into();
    add_layout(&mut message, content.layout.as_ref());
    if is_bot_message(call.account(), mid) {
        message["username"] = json!(call.welcome.nick);
    }
    message
}

/// A button in Slack's JSON, as the payload for a click describes it.
pub(super) fn button(button: &Button) -> Value {
    let text = json!({ "type": "plain_text", "text": button.label });
    json!({
        "type": "button",
        "text": text,
        "block_id": button.block_id,
        "action_id": button.action_id,
        "value": button.value,
    })
}

/// Converts the stored messages of one conversation for one app.
pub(super) struct Reader {
    /// The scheme and host with which the URLs of files begin.
    pub(super) origin: String,
    /// Slack's ID for the cluster.
    pub(super) team: String,
    /// The conversation's name in the HTTP API, where the app can download a file.
    pub(super) room: String,
}

impl Reader {
    /// Creates a reader for the conversation `room`, as the calling app sees it.
    pub(super) async fn new(
        client: &Client,
        call: &Call,
        room: RoomId,
    ) -> Result<Self, SlackError> {
        let app = call.account();
        let name = inspect_as(&call.gateway, app, move |view| view.conversation_name(room)).await?;
        Ok(Self { origin: client.origin.clone(), team: ids::team_id(call), room: name })
    }

    /// Converts a message. Returns `None` for any other event.
    pub(super) fn message(&self, event: &Event) -> Option<Value> {
        let mut message = message_base(event.actor, event.mid, &self.team);
        if is_bot_message(event.actor, event.mid) {
            match event.body() {
                Some(Body::Msg(body)) => message["username"] = body.nick.into(),
                Some(Body::Direct(body)) => message["username"] = body.nick.into(),
                _ => {}
            }
        }
        let details = event.details();

        // The stored text of a message with a file includes a label for the file. Leave that out.
        let caption = details.caption(event.text()?);
        let text = mrkdwn(caption, &details.mentioned);

        // Slack has buttons only in blocks, so blocks are made up for them.
        if !details.buttons.is_empty() {
            message["blocks"] = blocks_with_buttons(&text, &details.buttons);
        }
        message["text"] = text.into();

        // If the blocks that the app posted are stored, they replace the made-up ones.
        if let Some(layout) = details.extensions.layout() {
            message.as_object_mut()?.remove("blocks");
            add_layout(&mut message, Some(&layout));
        }

        let annotations = details.annotations.unwrap_or_default();
        if let Some(reply) = details.reply {
            message["thread_ts"] = ts(reply.root.mid).into();
            message["parent_user_id"] = user_id(reply.root.author).into();
        } else if annotations.replies > 0 {
            message["thread_ts"] = ts(event.mid).into();
            message["reply_count"] = annotations.replies.into();
        }

        // An automatic edit, such as the next piece of a streamed answer, has no time and is not
        // shown.
        if let Some(edit) = annotations.edit.filter(|edit| edit.edited_ms().is_some()) {
            message["edited"] = json!({ "user": user_id(event.actor), "ts": ts(edit.mid) });
        }
        if !annotations.reactions.is_empty() {
            message["reactions"] = annotations.reactions.iter().map(reaction_object).collect();
        }
        if let Some(file) = details.file {
            message["subtype"] = "file_share".into();
            message["files"] = json!([self.file_object(event, &file)]);
        }
        Some(message)
    }

    /// Describes a message's file. Its URLs lead to chatty's own HTTP API, which also accepts the
    /// app's token.
    fn file_object(&self, event: &Event, file: &Attachment) -> Value {
        let origin = &self.origin;
        let escaped_room: String = form_urlencoded::byte_serialize(self.room.as_bytes()).collect();
        let url = format!(
            "{origin}/api/v1/rooms/{escaped_room}/messages/{}/file?author={}",
            event.mid, event.actor
        );
        let file_type = file.name.rsplit_once('.').map_or("binary", |(_, extension)| extension);

        json!({
            "id": ids::file_id(event.room, event.mid),
            "user": user_id(event.actor),
            "created": event.wall_ms / 1000,
            "timestamp": event.wall_ms / 1000,
            "filetype": file_type,
            "mode": "hosted",
            "is_external": false,
            "permalink": url,
            "name": file.name,
            "title": file.name,
            "mimetype": file.media_type,
            "size": file.size,
            "url_private": url,
            "url_private_download": url,
        })
    }
}

/// Makes up blocks for a message that has buttons: a section with the text, and then an `actions`
/// block for each run of buttons that have the same block ID.
fn blocks_with_buttons(text: &str, buttons: &[Button]) -> Value {
    let mut blocks = vec![json!({ "type": "section", "text": { "type": "mrkdwn", "text": text } })];
    for group in buttons.chunk_by(|a, b| a.block_id == b.block_id) {
        // Inside a block, only the block has a `block_id`. Its buttons don't.
        let mut elements: Vec<_> = group.iter().map(button).collect();
        for element in elements.iter_mut().filter_map(Value::as_object_mut) {
            element.remove("block_id");
        }
        blocks.push(
            json!({ "type": "actions", "block_id": group[0].block_id, "elements": elements }),
        );
    }
    blocks.into()
}

/// The reactions with one emoji. `users` may list only the first of those who are counted.
fn reaction_object(reaction: &Reaction) -> Value {
    let users: Vec<_> = reaction.users.iter().map(|(user, _nick)| user_id(*user)).collect();
    json!({ "name": reaction_name(&reaction.emoji), "count": reaction.count(), "users": users })
}
