//! The HTTP API's handlers for scheduled messages and reminders, which together are called a user's
//! *plans*.
//!
//! A scheduled message is a text that the servers send for the user at a later time. Its ID begins
//! with that time. A reminder points the user to an existing message at a later time.
//!
//! `routes` gives each handler its path. A handler takes the authenticated request, the query and
//! the body, where `()` stands for no body. The doc comments on the JSON types appear in the
//! OpenAPI description, so they address the API's user.

use std::time::Duration;

use chatty_archive::Timestamp;
use chatty_core::chat::features::AlsoAnsweredBy as _;
use chatty_core::chat::features::timeline::plans::{
    self, CONFIRMATION_PAUSES_MS, CancelScheduled, ListPlans, NotSent, Plans, ScheduleMessage,
    SetReminder,
};
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::session::Level;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ApiError;
use super::call::{Call, response_to};
use super::input::{Json, NoQuery};
use super::messages::Destination;
use super::objects::{Audience, Message};
use super::parameters::{Account, MessageId, MessageQuery, Moment};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewScheduled {
    /// Markdown. The limit is in bytes of UTF-8.
    #[schemars(length(min = 1, max = TEXT_BYTES_MAX))]
    text: String,
    /// When to send it, within a year.
    at: Moment,
    /// The ID of the message that this one replies to.
    reply_to: Option<MessageId>,
    /// That message's `account`. Needed only if several authors used its ID.
    reply_to_author: Option<Account>,
    /// Whether the web app and the terminal show the reply only in its thread.
    #[serde(default)]
    thread_only: bool,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct ScheduledReceipt {
    /// The ID that the message will have.
    mid: String,
    /// `stored` if only this server has it so far.
    #[schemars(extend("enum" = ["replicated", "stored"]))]
    level: &'static str,
    /// Present if your access ends before the message is due. It says what to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Scheduled {
    /// The room's name, or `@` and the recipient's. It is empty if you can no longer see the room.
    room: String,
    mid: String,
    #[schemars(extend("format" = "date-time"))]
    at: String,
    text: String,
    /// Why it will not be sent: `refused`, `too-many-mentions`, `logged-out` or `late`. More may be added.
    failed: Option<&'static str>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Cancelled {
    /// False while a server that could send the message lacks the cancellation. It may then appear until they reconnect.
    confirmed: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewReminder {
    /// When, within a year.
    at: Moment,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Reminder {
    #[schemars(extend("format" = "date-time"))]
    at: String,
    due: bool,
    message: Message,
}

/// Reads the caller's scheduled messages and reminders.
async fn fetch_plans(call: &mut Call) -> Result<Plans, ApiError> {
    call.query(ListPlans::default()).await
}

/// Schedules a message for the conversation in the path.
pub(super) async fn schedule(
    mut call: Call,
    _: NoQuery,
    Json(new): Json<NewScheduled>,
) -> Result<Json<ScheduledReceipt>, ApiError> {
    let Moment(due_ms) = new.at;
    let to = Destination::of(&mut call, new.reply_to, new.reply_to_author).await?;
    // This ID identifies the request, so that a retry is recognized. The message gets its own ID.
    let change_id = match to.key {
        Some(idempotency_key) => idempotency_key.mid(call.now_ms()),
        None => call.new_mid()?,
    };

    // The mark keeps a text that looks like a poll from becoming one.
    let request =
        ScheduleMessage::new(to.conversation.target, new.text, due_ms, to.reply, new.thread_only)
            .marked_as_text();
    let items = call.feature_as(change_id, request).await?;
    let scheduled = response_to::<ScheduleMessage>(&items)?;

    // If the caller's access to the chat has an end date, an extra item says when that is.
    let access_end = ScheduleMessage::extra_among(&items);
    let warning = access_end.and_then(|end| end.warning(due_ms)).map(String::from);

    // Wait until the change is replicated, or until that is overdue.
    let durability = call.level_after(items).await;
    let level = if durability == Level::Stored { "stored" } else { "replicated" };
    Ok(Json(ScheduledReceipt { mid: scheduled.message.mid.to_string(), level, warning }))
}

/// Lists the caller's scheduled messages, including those that could not be sent.
pub(super) async fn list_scheduled(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Vec<Scheduled>>, ApiError> {
    let messages = fetch_plans(&mut call).await?.scheduled;
    Ok(Json(messages.into_iter().map(describe_scheduled).collect()))
}

/// Converts the core's record of a scheduled message to its JSON.
fn describe_scheduled(scheduled: plans::Scheduled) -> Scheduled {
    // The name is the recipient's for a direct message, and otherwise the room's.
    let is_direct = scheduled.content.to.is_some();
    let room = if is_direct { format!("@{}", scheduled.name) } else { scheduled.name };
    Scheduled {
        room,
        mid: scheduled.message.mid.to_string(),
        at: Timestamp(scheduled.message.mid.unix_ms()).to_string(),
        text: scheduled.content.text,
        failed: scheduled.failure.map(NotSent::code),
    }
}

/// Cancels the scheduled message whose ID is in the path.
pub(super) async fn cancel(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Cancelled>, ApiError> {
    let MessageId(mid) = MessageId::try_from(call.path_value("mid")).map_err(ApiError::invalid)?;
    let messages = fetch_plans(&mut call).await?.scheduled;
    let found = messages.into_iter().find(|scheduled| scheduled.message.mid == mid);
    let found = found.ok_or_else(|| {
        ApiError::not_found("no-such-message", "no such message waits; it may have been sent")
    })?;

    // Repeat the request until every server that could send the message has the cancellation.
    // `site` says which group of servers that is.
    let request = CancelScheduled::new(found.message, found.content.site);
    for pause_ms in CONFIRMATION_PAUSES_MS {
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        if call.query(request.clone()).await?.is_confirmed {
            return Ok(Json(Cancelled { confirmed: true }));
        }
    }
    Ok(Json(Cancelled { confirmed: false }))
}

/// Lists the caller's reminders, each with the message that it is about.
pub(super) async fn list_reminders(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Vec<Reminder>>, ApiError> {
    let stored = fetch_plans(&mut call).await?.reminders;
    let authors = stored.iter().map(|reminder| reminder.line.event.actor).collect();
    let audience = Audience::new(&call.gateway, call.account(), authors).await?;

    let mut reminders = Vec::new();
    for reminder in stored {
        let room = reminder.room_name.as_deref().unwrap_or_default();
        let Some(message) = Message::of(&reminder.line, room, &audience) else { continue };
        reminders.push(Reminder {
            at: Timestamp(reminder.at_ms).to_string(),
            due: reminder.at_ms <= call.now_ms(),
            message,
        });
    }
    Ok(Json(reminders))
}

/// Sets the caller's reminder of the message in the path.
pub(super) async fn set_reminder(
    mut call: Call,
    query: MessageQuery,
    Json(new): Json<NewReminder>,
) -> Result<Level, ApiError> {
    let (_conversation, message, _entry) = call.message(query.author).await?;
    let Moment(due_ms) = new.at;
    call.change(SetReminder::new(message, Some(due_ms))).await
}

/// Removes the caller's reminder of the message in the path, whether or not it is due.
pub(super) async fn end_reminder(
    mut call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Level, ApiError> {
    let (_conversation, message, _entry) = call.message(query.author).await?;
    call.change(SetReminder::new(message, None)).await
}
