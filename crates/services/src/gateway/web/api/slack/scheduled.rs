//! Slack's methods that schedule a message for later, and that list and cancel scheduled messages.
//!
//! A scheduled message can only hold text, so its blocks become text and the app gets a warning.
//! The message already has the ID under which it will be sent, and the time in that ID is when it
//! is due. Slack's `scheduled_message_id` is made from that ID.

use std::time::Duration;

use chatty_core::chat::features::timeline::plans::{
    CONFIRMATION_PAUSES_MS, CancelScheduled, ListPlans, MessageScheduled, ScheduleMessage,
    Scheduled,
};
use chatty_core::id::Mid;
use serde_json::{Value, json};

use super::super::call::{Call, response_to};
use super::content::Content;
use super::conversations::page;
use super::ids::{self, encode, find_channel};
use super::{Arguments, Outcome, SlackError, chat, objects};

/// Slack's ID for the scheduled message that has this ID in chatty.
fn scheduled_message_id(mid: Mid) -> String {
    encode('Q', mid.bits())
}

/// `chat.scheduleMessage`: schedules a message for the time in the argument `post_at`.
pub(super) async fn schedule(call: &mut Call, arguments: &Arguments) -> Outcome {
    let seconds: f64 = arguments
        .required("post_at")?
        .parse()
        .map_err(|_| SlackError::new("invalid_time", "`post_at` is in Unix seconds"))?;
    let at_ms = (seconds * 1000.0) as u64;
    if at_ms <= call.now_ms() {
        return Err(SlackError::new("time_in_past", "`post_at` must be in the future"));
    }

    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let channel = ids::channel_id(&conversation);
    let mut content = Content::of(call, &arguments.0).await?;
    let has_blocks =
        ["blocks", "attachments"].into_iter().any(|key| !arguments.0[key][0].is_null());
    if has_blocks {
        content.layout = None;
        let reason = "a scheduled message has only text, and no buttons or other controls";
        content.warning = Some(reason.into());
    }

    let (to, extras) = chat::destination(call, conversation, arguments).await?;
    let request = ScheduleMessage::new(
        to.conversation.target,
        content.text.clone(),
        at_ms,
        to.reply,
        extras.is_thread_only,
    );
    // The mark keeps a text that looks like a poll from becoming one.
    let items = call.feature(request.marked_as_text()).await?;
    let MessageScheduled { message, .. } = response_to::<ScheduleMessage>(&items)?;
    // Wait for replication. Slack's responses have no field for the result.
    call.level_after(items).await;

    let mut written = objects::written(call, message.mid, &content, arguments);
    if has_blocks {
        // What will be sent is the text of the blocks, and not the argument `text`.
        written["text"] = objects::mrkdwn(&content.text, &Default::default()).into();
    }
    let response = json!({
        "channel": channel,
        "scheduled_message_id": scheduled_message_id(message.mid),
        "post_at": at_ms / 1000,
        "message": written,
    });
    Ok(content.warn(response))
}

/// The app's scheduled messages, including those that have failed.
async fn scheduled_messages(call: &mut Call) -> Result<Vec<Scheduled>, SlackError> {
    Ok(call.query(ListPlans::default()).await?.scheduled)
}

/// `chat.scheduledMessages.list`: lists a page of the messages that are still waiting, in one
/// channel or in all.
pub(super) async fn list(call: &mut Call, arguments: &Arguments) -> Outcome {
    let wanted_room = match arguments.text("channel") {
        Some(channel) => Some(find_channel(call, &channel).await?.id),
        None => None,
    };

    let oldest_ms = bound_ms(arguments, "oldest")?.unwrap_or(0);
    let latest_ms = bound_ms(arguments, "latest")?.unwrap_or(u64::MAX);

    let mut messages = scheduled_messages(call).await?;
    messages.retain(|Scheduled { message, failure, .. }| {
        let is_in_range = (oldest_ms..=latest_ms).contains(&message.mid.unix_ms());
        failure.is_none() && is_in_range && wanted_room.is_none_or(|room| room == message.room)
    });
    Ok(page("scheduled_messages", messages.into_iter().map(describe).collect(), arguments))
}

/// The time in the argument `oldest` or `latest`, in Unix milliseconds, if the call has it.
fn bound_ms(arguments: &Arguments, name: &str) -> Result<Option<u64>, SlackError> {
    let Some(text) = arguments.text(name) else { return Ok(None) };
    let malformed = || SlackError::invalid(format!("`{name}` is in Unix seconds"));
    ids::unix_ms(&text).map(Some).ok_or_else(malformed)
}

/// A scheduled message as an item of Slack's list.
fn describe(Scheduled { message, content, .. }: Scheduled) -> Value {
    // `to` is the recipient of a direct message.
    let channel = match content.to {
        Some(user) => encode('D', user.bits()),
        None => encode('C', message.room.bits()),
    };
    let no_mentions = Default::default();
    let text = objects::mrkdwn(&content.text, &no_mentions);
    // A scheduled message's ID holds the time at which it is due.
    let post_at = message.mid.unix_ms() / 1000;
    json!({
        "id": scheduled_message_id(message.mid),
        "channel_id": channel,
        "post_at": post_at,
        "text": text,
    })
}

/// `chat.deleteScheduledMessage`: cancels a scheduled message. The response has a warning if a
/// server might still send the message.
pub(super) async fn cancel(call: &mut Call, arguments: &Arguments) -> Outcome {
    let id = arguments.required("scheduled_message_id")?;
    let room = find_channel(call, &arguments.required("channel")?).await?.id;
    let scheduled =
        scheduled_messages(call).await?.into_iter().find(|Scheduled { message, .. }| {
            scheduled_message_id(message.mid) == id && message.room == room
        });
    let Some(scheduled) = scheduled else {
        return Err(SlackError::new(
            "invalid_scheduled_message_id",
            "no such message waits; it may have been sent",
        ));
    };

    // A cancellation is confirmed once every server that could send the message has it. `site` says
    // which group of servers that is. Repeating the request asks whether they all have it.
    let request = CancelScheduled::new(scheduled.message, scheduled.content.site);
    for pause_ms in CONFIRMATION_PAUSES_MS {
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        if call.query(request.clone()).await?.is_confirmed {
            return Ok(json!({}));
        }
    }
    Ok(json!({ "warning": "may_still_be_sent" }))
}
