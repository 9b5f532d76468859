//! The HTTP API's handlers for scheduled messages and reminders, which together are called a
//! user's plans.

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
use super::objects::Message;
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

async fn list(call: &mut Call) -> Result<Plans, ApiError> {
    call.query(ListPlans::default()).await
}

pub(super) async fn schedule(
    mut call: Call,
    _: NoQuery,
    Json(new): Json<NewScheduled>,
) -> Result<Json<ScheduledReceipt>, ApiError> {
    let to = Destination::of(&mut call, new.reply_to, new.reply_to_author).await?;
    let mid = match to.key {
        Some(idempotency_key) => idempotency_key.mid(call.now_ms()),
        None => call.new_mid()?,
    };

    let request =
        ScheduleMessage::new(to.conversation.target, new.text, new.at.0, to.reply, new.thread_only)
            .marked_as_text();
    let items = call.feature_as(mid, request).await?;
    let scheduled = response_to::<ScheduleMessage>(&items)?;

    let access_end = ScheduleMessage::extra_among(&items);
    let warning = access_end.and_then(|end| end.warning(new.at.0)).map(String::from);
    let level =
        if call.level_after(items).await == Level::Stored { "stored" } else { "replicated" };
    Ok(Json(ScheduledReceipt { mid: scheduled.message.mid.to_string(), level, warning }))
}

pub(super) async fn scheduled(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Vec<Scheduled>>, ApiError> {
    let describe = |scheduled: plans::Scheduled| Scheduled {
        room: if scheduled.content.to.is_some() {
            format!("@{}", scheduled.name)
        } else {
            scheduled.name
        },
        mid: scheduled.message.mid.to_string(),
        at: Timestamp(scheduled.message.mid.unix_ms()).to_string(),
        text: scheduled.content.text,
        failed: scheduled.failure.map(NotSent::code),
    };
    Ok(Json(list(&mut call).await?.scheduled.into_iter().map(describe).collect()))
}

pub(super) async fn cancel(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Cancelled>, ApiError> {
    let MessageId(mid) = MessageId::try_from(call.path_value("mid")).map_err(ApiError::invalid)?;
    let waiting = list(&mut call).await?.scheduled;
    let found = waiting.into_iter().find(|scheduled| scheduled.message.mid == mid);
    let found = found.ok_or_else(|| {
        ApiError::not_found("no-such-message", "no such message waits; it may have been sent")
    })?;

    // Repeat the request until every server that could send the message has the cancellation.
    let request = CancelScheduled::new(found.message, found.content.site);
    for pause_ms in CONFIRMATION_PAUSES_MS {
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        if call.query(request.clone()).await?.is_confirmed {
            return Ok(Json(Cancelled { confirmed: true }));
        }
    }
    Ok(Json(Cancelled { confirmed: false }))
}

pub(super) async fn reminders(
    mut call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<Vec<Reminder>>, ApiError> {
    let mut reminders = Vec::new();
    for reminder in list(&mut call).await?.reminders {
        let room = reminder.room_name.as_deref().unwrap_or_default();
        let Some(message) = Message::of(&reminder.line, room, call.account()) else { continue };
        reminders.push(Reminder {
            at: Timestamp(reminder.at_ms).to_string(),
            due: reminder.at_ms <= call.now_ms(),
            message,
        });
    }
    Ok(Json(reminders))
}

pub(super) async fn remind(
    mut call: Call,
    query: MessageQuery,
    Json(new): Json<NewReminder>,
) -> Result<Level, ApiError> {
    let (_, message, _) = call.message(query.author).await?;
    call.change(SetReminder::new(message, Some(new.at.0))).await
}

pub(super) async fn end_reminder(
    mut call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Level, ApiError> {
    let (_, message, _) = call.message(query.author).await?;
    call.change(SetReminder::new(message, None)).await
}
