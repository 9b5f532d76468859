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

/// Where a message goes, given its `thread_ts`.
pub(super) async fn destination(
    call: &mut Call,
    conversation: Conversation,
    arguments: &Arguments,
) -> Result<(Destination, Extras), SlackError> {
    let mut reply = None;
    if let Some(ts) = arguments.text("thread_ts") {
        let (parent, message) = ids::find_in_thread(call, &conversation, &ts).await?;
        reply = Some(Reply::to(parent, message.and_then(|message| message.event.details().reply)));
    }
    let mut extras = Extras::new(reply, None);
    extras.is_thread_only = reply.is_some() && !arguments.flag("reply_broadcast");
    Ok((Destination { conversation, reply, key: None, id: None }, extras))
}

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

    Ok(content.warn(
        json!({ "channel": channel_id(&to.conversation), "ts": ts(sent.mid), "message": message }),
    ))
}

pub(super) async fn post_message(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let content = Content::of(call, &arguments.0).await?;
    post(call, conversation, &content, arguments).await
}

pub(super) async fn post_ephemeral(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.required("channel")?;
    let user = ids::account(&arguments.required("user")?)?;
    let room = match find_channel(call, &channel).await {
        Ok(Conversation { id, .. }) => {
            let is_in = move |replica: &Replica| replica.memberships(user).contains(&id);
            if id != RoomId::direct(call.account(), user) && !inspect(&call.gateway, is_in).await? {
                return Err(SlackError::new("user_not_in_channel", "that user would not see it"));
            }
            id
        }
        // The core knows whether this answers a command in a room that the app can't see.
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
    /// The message whose timestamp is in this argument.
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

    /// The app's own message in the argument `ts`.
    pub(super) async fn own(
        call: &mut Call,
        arguments: &Arguments,
        code: &'static str,
    ) -> Result<Self, SlackError> {
        let subject = Self::find(call, arguments, "ts").await?;
        let is_own = subject.message.account == call.account();
        is_own
            .then_some(subject)
            .ok_or_else(|| SlackError::new(code, "an app can only change its own messages"))
    }

    /// Edits it with an ID above that of its last edit, which may be of the same millisecond or of a faster clock.
    pub(super) async fn edit(&self, call: &mut Call, edit: EditAsApp) -> Result<Mid, SlackError> {
        let last = self.entry.event.details().annotations.and_then(|state| state.edit);
        let random = call.new_mid()?;

        // A `ts` leaves out an ID's last bits, and must differ too.
        let next = last.map_or(0, |edit| {
            edit.mid.bits().saturating_add(1 << 40 | random.bits() & 0xffff_ffff)
        });
        let mid = random.max(Mid::new(next));
        let items = call.feature_as(mid, edit).await?;
        call.level_after(items).await;
        Ok(mid)
    }

    /// The keys of a response that name it.
    pub(super) fn response(&self) -> Value {
        json!({ "channel": channel_id(&self.conversation), "ts": ts(self.message.mid) })
    }
}

pub(super) async fn update(call: &mut Call, arguments: &Arguments) -> Outcome {
    let subject = Subject::own(call, arguments, "cant_update_message").await?;
    let content = Content::of(call, &arguments.0).await?;
    let edit = subject.edit(call, content.edit_of(subject.message)).await?;
    let mut message = objects::written(call, subject.message.mid, &content, arguments);
    message["edited"] = json!({ "user": ids::user_id(call.account()), "ts": ts(edit) });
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
    Ok(
        json!({ "channel": channel_id(&conversation), "permalink": message_link::url(&client.origin, message) }),
    )
}
