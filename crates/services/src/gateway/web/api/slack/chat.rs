//! The methods that post, change and react to messages.

use chatty_archive::slack::reaction_named;
use chatty_core::chat::features::apps::{EditAsApp, ReplyPrivately};
use chatty_core::chat::features::timeline::annotations::{DeleteMessage, React};
use chatty_core::event::Identity;
use chatty_core::id::AccountId;
use chatty_core::session::Line;
use chatty_core::types::message::{Extras, Reply};
use serde_json::json;

use super::super::call::{Call, Conversation};
use super::super::messages::Destination;
use super::content::Content;
use super::ids::{self, channel_id, find_channel, find_message, ts};
use super::{Arguments, Outcome, SlackError, objects};

/// Where a message goes, given its `thread_ts`.
pub(super) async fn destination(
    call: &mut Call,
    conversation: Conversation,
    arguments: &Arguments,
) -> Result<(Destination, Extras), SlackError> {
    let mut reply = None;
    if let Some(ts) = arguments.text("thread_ts") {
        let (parent, message) = find_message(call, &conversation, &ts).await?;
        reply = Some(Reply::to(parent.into(), message.event.details().reply));
    }
    let mut extras = Extras::new(reply, None);
    extras.is_thread_only = reply.is_some() && !arguments.flag("reply_broadcast");
    Ok((Destination { conversation, reply, key: None, id: None }, extras))
}

pub(super) async fn post(
    call: &mut Call,
    conversation: Conversation,
    arguments: &Arguments,
) -> Outcome {
    let content = Content::of(call, &arguments.0).await?;
    let (to, mut extras) = destination(call, conversation, arguments).await?;
    extras.buttons = content.buttons;
    let sent = to.post(call, &content.text, &extras).await?;
    let mut message = objects::by(call.account());
    (message["ts"], message["text"]) =
        (ts(sent.mid).into(), arguments.text("text").unwrap_or(content.text).into());
    if let Some(reply) = to.reply {
        message["thread_ts"] = ts(reply.root.mid).into();
    }
    Ok(json!({ "channel": channel_id(&to.conversation), "ts": ts(sent.mid), "message": message }))
}

pub(super) async fn post_message(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    post(call, conversation, arguments).await
}

pub(super) async fn post_ephemeral(call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let user = ids::decode('U', &arguments.required("user")?).map(AccountId::new);
    let user =
        user.ok_or_else(|| SlackError::new("user_not_found", "`user` is not the ID of a user"))?;
    let (Content { text, buttons }, id) = (Content::of(call, &arguments.0).await?, call.new_mid()?);
    call.feature(ReplyPrivately::new(user, conversation.id, id, text, buttons)).await?;
    Ok(json!({ "message_ts": ts(id) }))
}

/// The message whose timestamp is in this argument, and the ID of its channel.
async fn subject(
    call: &mut Call,
    arguments: &Arguments,
    name: &str,
) -> Result<(String, Identity, Line), SlackError> {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let (message, entry) = find_message(call, &conversation, &arguments.required(name)?).await?;
    Ok((channel_id(&conversation), message, entry))
}

pub(super) async fn update(call: &mut Call, arguments: &Arguments) -> Outcome {
    let (channel, message, _) = subject(call, arguments, "ts").await?;
    if message.account != call.account() {
        return Err(SlackError::new(
            "cant_update_message",
            "an app can only change its own messages",
        ));
    }
    let Content { text, buttons } = Content::of(call, &arguments.0).await?;
    call.change(EditAsApp::new(message, text.clone(), buttons)).await?;
    Ok(
        json!({ "channel": channel, "ts": ts(message.mid), "text": arguments.text("text").unwrap_or(text) }),
    )
}

pub(super) async fn delete(call: &mut Call, arguments: &Arguments) -> Outcome {
    let (channel, message, _) = subject(call, arguments, "ts").await?;
    if message.account != call.account() {
        return Err(SlackError::new(
            "cant_delete_message",
            "an app can only delete its own messages",
        ));
    }
    call.change(DeleteMessage::new(message)).await?;
    Ok(json!({ "channel": channel, "ts": ts(message.mid) }))
}

pub(super) async fn react(call: &mut Call, arguments: &Arguments, add: bool) -> Outcome {
    let (_, message, entry) = subject(call, arguments, "timestamp").await?;
    let emoji = reaction_named(arguments.required("name")?.trim_matches(':'));
    let reactions = entry.event.details().annotations.unwrap_or_default().reactions;
    if reactions.iter().any(|it| it.emoji == emoji && it.includes(call.account())) == add {
        return Err(SlackError::new(
            if add { "already_reacted" } else { "no_reaction" },
            "nothing has changed",
        ));
    }
    match call.change(React::new(message, emoji, add)).await.map_err(SlackError::from) {
        Err(SlackError(error))
            if matches!(error.code, "invalid_arguments" | "message_not_found") =>
        {
            Err(SlackError::new("invalid_name", error.reason))
        }
        outcome => outcome.map(|_| json!({})),
    }
}
