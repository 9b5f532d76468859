//! The methods that post, change and delete messages.

use std::sync::Arc;

use chatty_core::chat::features::apps::EditAsApp;
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::replica::Replica;
use chatty_core::session::Line;
use chatty_core::types::message::{Extras, Reply};
use chatty_core::types::message_link;
use serde_json::{Value, json};

use super::super::call::{Call, Conversation, inspect};
use super::super::messages::Destination;
use super::content::Content;
use super::ids::{self, channel_id, find_channel, find_message, ts};
use super::{Arguments, Client, Outcome, SlackError, objects};

/// The least distance between the IDs of two edits. A `ts` leaves out an ID's last bits, and must differ too.
const EDIT_ID_STEP: u128 = 1 << 40;
/// The bits of that distance that are random.
const EDIT_ID_RANDOM_BITS: u128 = 0xffff_ffff;

/// Where a message goes, given its `thread_ts`. Also returns the extras that make it a reply, if it is one.
pub(super) async fn destination(
    call: &mut Call,
    conversation: Conversation,
    arguments: &Arguments,
) -> Result<(Destination, Extras), SlackError> {
    let mut reply = None;
    if let Some(ts) = arguments.text("thread_ts") {
        let (parent, message) = ids::find_in_thread(call, &conversation, &ts).await?;
        let parents_reply = message.and_then(|message| message.event.details().reply);
        reply = Some(Reply::to(parent, parents_reply));
    }

    let mut extras = Extras::new(reply, None);
    extras.is_thread_only = reply.is_some() && !arguments.flag("reply_broadcast");
    Ok((Destination { conversation, reply, key: None, id: None }, extras))
}

/// Posts content to a conversation, and returns the response of `chat.postMessage`.
pub(super) async fn post(
    call: &mut Call,
    conversation: Conversation,
    content: &Content,
    arguments: &Arguments,
) -> Outcome {
    let (to, mut extras) = destination(call, conversation, arguments).await?;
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

pub(super) async fn post_message(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let content = Content::of(call, &arguments.0).await?;
    post(call, conversation, &content, arguments).await
}

/// Shows a message to only one user in a conversation.
pub(super) async fn post_ephemeral(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.required("channel")?;
    let user = ids::account(&arguments.required("user")?)?;
    let room = match find_channel(call, &channel).await {
        Ok(Conversation { id, .. }) => {
            let is_direct = id == RoomId::direct(call.account(), user);
            let is_member = move |replica: &Replica| replica.memberships(user).contains(&id);
            if !is_direct && !inspect(&call.gateway, is_member).await? {
                return Err(SlackError::new("user_not_in_channel", "that user would not see it"));
            }
            id
        }
        // This may answer a command in a room that the app can't see. Only the core knows that, so it decides.
        Err(error) => ids::decode('C', &channel).map(RoomId::new).ok_or(error)?,
    };

    let content = Content::of(call, &arguments.0).await?;
    let id = call.new_mid()?;
    content.reply_privately(call, user, room, id).await?;
    Ok(content.warn(json!({ "message_ts": ts(id) })))
}

/// A message that a call refers to.
pub(super) struct Subject {
    pub(super) conversation: Conversation,
    pub(super) message: Identity,
    pub(super) entry: Line,
}

impl Subject {
    /// Finds the message whose timestamp is in the argument `name`, in the conversation of the argument `channel`.
    pub(super) async fn find(
        call: &mut Call,
        arguments: &Arguments,
        name: &str,
    ) -> Result<Self, SlackError> {
        let conversation = find_channel(call, &arguments.required("channel")?).await?;
        let (message, entry) =
            find_message(call, &conversation, &arguments.required(name)?).await?;
        Ok(Self { conversation, message, entry })
    }

    /// Finds the message in the argument `ts`. If it is not the app's own, this fails with the error `code`.
    pub(super) async fn own(
        call: &mut Call,
        arguments: &Arguments,
        code: &'static str,
    ) -> Result<Self, SlackError> {
        let subject = Self::find(call, arguments, "ts").await?;
        if subject.message.account != call.account() {
            return Err(SlackError::new(code, "an app can only change its own messages"));
        }
        Ok(subject)
    }

    /// Edits the message, and returns the ID of the edit.
    pub(super) async fn edit(&self, call: &mut Call, edit: EditAsApp) -> Result<Mid, SlackError> {
        let last_edit = self.entry.event.details().annotations.and_then(|state| state.edit);
        let mut mid = call.new_mid()?;

        // The ID must be above that of the last edit, which may be from the same millisecond or from a faster clock.
        if let Some(last_edit) = last_edit {
            let distance = EDIT_ID_STEP | (mid.bits() & EDIT_ID_RANDOM_BITS);
            mid = mid.max(Mid::new(last_edit.mid.bits().saturating_add(distance)));
        }

        let items = call.feature_as(mid, edit).await?;
        call.level_after(items).await;
        Ok(mid)
    }

    /// A response with the fields that identify the message.
    pub(super) fn response(&self) -> Value {
        json!({ "channel": channel_id(&self.conversation), "ts": ts(self.message.mid) })
    }
}

pub(super) async fn update(call: &mut Call, arguments: &Arguments) -> Outcome {
    let subject = Subject::own(call, arguments, "cant_update_message").await?;
    let content = Content::of(call, &arguments.0).await?;
    let edit_id = subject.edit(call, content.edit_of(subject.message)).await?;

    let mut message = objects::written(call, subject.message.mid, &content, arguments);
    message["edited"] = json!({ "user": ids::user_id(call.account()), "ts": ts(edit_id) });

    let mut response = subject.response();
    response["text"] = message["text"].clone();
    response["message"] = message;
    Ok(content.warn(response))
}

pub(super) async fn delete(call: &mut Call, arguments: &Arguments) -> Outcome {
    let subject = Subject::own(call, arguments, "cant_delete_message").await?;
    call.change(DeleteMessage::new(subject.message)).await?;
    Ok(subject.response())
}

pub(super) async fn permalink(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let Subject { conversation, message, .. } =
        Subject::find(call, arguments, "message_ts").await?;
    let url = message_link::url(&client.origin, message);
    Ok(json!({ "channel": channel_id(&conversation), "permalink": url }))
}
