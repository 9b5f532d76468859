//! Slack's `chat.*` methods that post, edit and delete messages, and that make links to them.
//!
//! A call names a conversation in its argument `channel`, and a message by its timestamp, or `ts`.
//! Here a `ts` is derived from the message's ID, as `ids` explains. [`Content`] is what the call
//! wants the message to show.
//!
//! Other methods share two parts of this file: [`destination`] and [`post`] send a message, and
//! [`Subject`] is an existing message that a call acts on. Every edit goes through an [`Editor`].

use std::sync::Arc;

use chatty_core::chat::features::apps::EditAsApp;
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::session::Line;
use chatty_core::types::message::{Extras, Reply};
use chatty_core::types::message_link;
use hyper::StatusCode;
use serde_json::{Value, json};

use super::super::call::{Call, Conversation};
use super::super::lookup::inspect_as;
use super::super::messages::Destination;
use super::super::parameters::{Account, MessageId};
use super::content::Content;
use super::ids::{self, channel_id, find_channel, find_message, ts};
use super::{ApiError, Arguments, Client, Outcome, SlackError, objects};
use crate::gateway::web::edit_locks::EditLock;

/// The least distance between the IDs of two edits of a message. A `ts` leaves out an ID's lowest
/// bits, so a much smaller step could give both edits the same `ts`.
const EDIT_ID_STEP: u128 = 1 << 40;
/// The mask for the random bits that are added to [`EDIT_ID_STEP`], so that concurrent edits get
/// different IDs.
const EDIT_ID_RANDOM_BITS: u128 = 0xffff_ffff;

/// Works out where a new message goes: into the thread that the argument `thread_ts` names, or else
/// into the conversation itself. Returns that destination, and the extras that make the message a
/// reply if it is one.
pub(super) async fn destination(
    call: &mut Call,
    conversation: Conversation,
    arguments: &Arguments,
) -> Result<(Destination, Extras), SlackError> {
    let mut reply = None;
    if let Some(thread_ts) = arguments.text("thread_ts") {
        let (parent, parent_entry) = ids::find_in_thread(call, &conversation, &thread_ts).await?;
        // If the parent is itself a reply, the new message joins the parent's thread.
        let parents_reply = parent_entry.and_then(|entry| entry.event.details().reply);
        reply = Some(Reply::to(parent, parents_reply));
    }

    let file = None;
    let mut extras = Extras::new(reply, file);
    extras.is_thread_only = reply.is_some() && !arguments.flag("reply_broadcast");

    // The message has neither an idempotency key nor an ID that was chosen in advance.
    Ok((Destination { conversation, reply, key: None, id: None }, extras))
}

/// Posts content to a conversation, and returns the response of `chat.postMessage`.
pub(super) async fn post(
    call: &mut Call,
    conversation: Conversation,
    content: &Content,
    arguments: &Arguments,
) -> Outcome {
    let (mut to, mut extras) = destination(call, conversation, arguments).await?;
    to.id = objects::bot_message_id(call, arguments)?;
    extras.buttons.clone_from(&content.buttons);
    extras.layout = content.layout.clone().map(Arc::new);
    let sent = to.post(call, &content.text, &extras).await?;

    let mut message = objects::written(call, sent.mid, content, arguments);
    if let Some(reply) = to.reply {
        message["thread_ts"] = ts(reply.root.mid).into();
        message["parent_user_id"] = ids::user_id(reply.root.author).into();
    }

    let channel = channel_id(&to.conversation);
    Ok(content.warn(json!({ "channel": channel, "ts": ts(sent.mid), "message": message })))
}

/// `chat.postMessage`: posts a message.
pub(super) async fn post_message(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let content = Content::of(call, &arguments.0).await?;
    post(call, conversation, &content, arguments).await
}

/// `chat.postEphemeral`: shows a message to only one user in a conversation. chatty calls this a
/// private reply, and doesn't store it.
pub(super) async fn post_ephemeral(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.required("channel")?;
    let user = ids::account(&arguments.required("user")?)?;
    let room = match find_channel(call, &channel).await {
        Ok(Conversation { id: room, .. }) => {
            let is_direct = room == RoomId::direct(call.account(), user);
            let is_member =
                inspect_as(&call.gateway, call.account(), move |view| view.is_member(room, user));
            if !is_direct && is_member.await? == Some(false) {
                return Err(SlackError::new("user_not_in_channel", "that user would not see it"));
            }
            room
        }
        // The app may be answering a command in a room that it can't see. Only the core knows
        // whether it is, so any well-formed room ID (`C…`) is passed on for the core to check.
        Err(error) => ids::decode('C', &channel).map(RoomId::new).ok_or(error)?,
    };

    let content = Content::of(call, &arguments.0).await?;
    let reply_id = call.new_mid()?;
    content.reply_privately(call, user, room, reply_id).await?;
    Ok(content.warn(json!({ "message_ts": ts(reply_id) })))
}

/// An existing message that a call acts on.
pub(super) struct Subject {
    pub(super) conversation: Conversation,
    /// The message's room, author and ID.
    pub(super) message: Identity,
    /// The message's timeline entry, with its current text, edit and reactions.
    pub(super) entry: Line,
}

impl Subject {
    /// Finds the message whose timestamp is in the argument named `ts_argument`, in the
    /// conversation that the argument `channel` names.
    pub(super) async fn find(
        call: &mut Call,
        arguments: &Arguments,
        ts_argument: &str,
    ) -> Result<Self, SlackError> {
        let conversation = find_channel(call, &arguments.required("channel")?).await?;
        let (message, entry) =
            find_message(call, &conversation, &arguments.required(ts_argument)?).await?;
        Ok(Self { conversation, message, entry })
    }

    /// Finds the message whose timestamp is in the argument `ts`. Fails with `error_code` if the
    /// message is not the app's own.
    pub(super) async fn own(
        call: &mut Call,
        arguments: &Arguments,
        error_code: &'static str,
    ) -> Result<Self, SlackError> {
        let subject = Self::find(call, arguments, "ts").await?;
        if subject.message.account != call.account() {
            return Err(SlackError::new(error_code, "an app can only change its own messages"));
        }
        Ok(subject)
    }

    /// A response with the fields that identify the message.
    pub(super) fn response(&self) -> Value {
        json!({ "channel": channel_id(&self.conversation), "ts": ts(self.message.mid) })
    }
}

/// A message that no other call on this server can edit while this value exists.
pub(super) struct Editor {
    /// The message as the previous edit has left it.
    pub(super) subject: Subject,
    _lock: EditLock,
}

impl Editor {
    /// Waits for the earlier calls that edit the message, and then reads it.
    pub(super) async fn lock(
        call: &mut Call,
        conversation: Conversation,
        message: Identity,
    ) -> Result<Self, SlackError> {
        let Some(lock) = call.gateway.0.edit_locks.lock(message).await else {
            let reason = "too many edits are waiting; send them one after another";
            return Err(ApiError::new(StatusCode::TOO_MANY_REQUESTS, "ratelimited", reason).into());
        };

        let author = Some(Account(message.account));
        let (_, entry) = call.find_message(&conversation, MessageId(message.mid), author).await?;
        Ok(Self { subject: Subject { conversation, message, entry }, _lock: lock })
    }

    /// Like [`Subject::own`], and then locks the message.
    pub(super) async fn own(
        call: &mut Call,
        arguments: &Arguments,
        error_code: &'static str,
    ) -> Result<Self, SlackError> {
        let Subject { conversation, message, .. } =
            Subject::own(call, arguments, error_code).await?;
        Self::lock(call, conversation, message).await
    }

    /// Edits the message, and returns the ID of the edit.
    pub(super) async fn edit(&self, call: &mut Call, edit: EditAsApp) -> Result<Mid, SlackError> {
        let last_edit =
            self.subject.entry.event.details().annotations.and_then(|annotations| annotations.edit);
        let mut mid = call.new_mid()?;

        // Of two edits, the one with the greater ID wins. A fresh ID may be too low, because the
        // last edit can be from the same millisecond, or from a server whose clock is ahead.
        if let Some(last_edit) = last_edit {
            let distance = EDIT_ID_STEP | (mid.bits() & EDIT_ID_RANDOM_BITS);
            let after_last_edit = Mid::new(last_edit.mid.bits().saturating_add(distance));
            mid = mid.max(after_last_edit);
        }

        let items = call.feature_as(mid, edit).await?;
        // Wait for replication. Slack's responses have no field for the result.
        call.level_after(items).await;
        Ok(mid)
    }
}

/// `chat.update`: replaces the content of one of the app's messages.
pub(super) async fn update(call: &mut Call, arguments: &Arguments) -> Outcome {
    let editor = Editor::own(call, arguments, "cant_update_message").await?;
    let subject = &editor.subject;
    if arguments.flag("reply_broadcast") && subject.entry.event.details().attention.is_thread_only {
        return Err(SlackError::invalid("set `reply_broadcast` when you post the reply"));
    }
    if !arguments.items("file_ids").is_empty() {
        return Err(SlackError::invalid("post files with `files.completeUploadExternal`"));
    }

    let content = Content::of(call, &arguments.0).await?;
    let edit_id = editor.edit(call, content.edit_of(subject.message)).await?;

    let mut message = objects::written(call, subject.message.mid, &content, arguments);
    message["edited"] = json!({ "user": ids::user_id(call.account()), "ts": ts(edit_id) });

    let mut response = subject.response();
    response["text"] = message["text"].clone();
    response["message"] = message;
    Ok(content.warn(response))
}

/// `chat.delete`: deletes one of the app's messages.
pub(super) async fn delete(call: &mut Call, arguments: &Arguments) -> Outcome {
    let subject = Subject::own(call, arguments, "cant_delete_message").await?;
    call.change(DeleteMessage::new(subject.message)).await?;
    Ok(subject.response())
}

/// `chat.getPermalink`: returns the URL that opens a message in the web app.
pub(super) async fn permalink(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let Subject { conversation, message, .. } =
        Subject::find(call, arguments, "message_ts").await?;
    let url = message_link::url(&client.origin, message);
    Ok(json!({ "channel": channel_id(&conversation), "permalink": url }))
}
