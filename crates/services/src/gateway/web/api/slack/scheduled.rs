//! The methods that send a message later. Its blocks become text, because a scheduled message has nothing else.

use std::time::Duration;

use chatty_core::chat::features::timeline::plans::{
    CONFIRMATION_PAUSES_MS, CancelScheduled, ListPlans, MessageScheduled, ScheduleMessage,
    Scheduled,
};
use chatty_core::id::Mid;
use serde_json::json;

use super::super::call::{Call, response_to};
use super::content::Content;
use super::conversations::page;
use super::ids::{self, encode, find_channel};
use super::{Arguments, Outcome, SlackError, chat, objects};

fn id_of(mid: Mid) -> String {
    encode('Q', mid.bits())
}

pub(super) async fn schedule(call: &mut Call, arguments: &Arguments) -> Outcome {
    let seconds = arguments.required("post_at")?.parse::<f64>();
    let at_ms = (seconds
        .map_err(|_| SlackError::new("invalid_time", "`post_at` is in Unix seconds"))?
        * 1000.0) as u64;
    if at_ms <= call.now_ms() {
        return Err(SlackError::new("time_in_past", "`post_at` must be in the future"));
    }

    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let channel = ids::channel_id(&conversation);
    let mut content = Content::of(call, &arguments.0).await?;
    if content.layout.take().is_some() {
        content.warning = Some("a scheduled message has only text".into());
    }

    let (to, extras) = chat::destination(call, conversation, arguments).await?;
    let request = ScheduleMessage::new(
        to.conversation.target,
        content.text.clone(),
        at_ms,
        to.reply,
        extras.is_thread_only,
    );
    let items = call.feature(request.marked_as_text()).await?;
    let MessageScheduled { message, .. } = response_to::<ScheduleMessage>(&items)?;
    call.level_after(items).await;
    let written = objects::written(call, message.mid, &content, arguments);
    Ok(content.warn(json!({ "channel": channel, "scheduled_message_id": id_of(message.mid), "post_at": at_ms / 1000, "message": written })))
}

async fn waiting(call: &mut Call) -> Result<Vec<Scheduled>, SlackError> {
    Ok(call.query(ListPlans::default()).await?.scheduled)
}

pub(super) async fn list(call: &mut Call, arguments: &Arguments) -> Outcome {
    let only = match arguments.text("channel") {
        Some(channel) => Some(find_channel(call, &channel).await?.id),
        None => None,
    };
    let mut all = waiting(call).await?;
    all.retain(|plan| plan.failure.is_none() && only.is_none_or(|room| room == plan.message.room));

    let describe = |Scheduled { message, content, .. }: Scheduled| {
        let channel = content
            .to
            .map_or_else(|| encode('C', message.room.bits()), |user| encode('D', user.bits()));
        json!({ "id": id_of(message.mid), "channel_id": channel, "post_at": message.mid.unix_ms() / 1000, "text": objects::mrkdwn(&content.text, &Default::default()) })
    };
    Ok(page("scheduled_messages", all.into_iter().map(describe).collect(), arguments))
}

pub(super) async fn cancel(call: &mut Call, arguments: &Arguments) -> Outcome {
    let id = arguments.required("scheduled_message_id")?;
    let room = find_channel(call, &arguments.required("channel")?).await?.id;
    let plan = waiting(call)
        .await?
        .into_iter()
        .find(|plan| id_of(plan.message.mid) == id && plan.message.room == room);
    let plan = plan.ok_or_else(|| {
        SlackError::new(
            "invalid_scheduled_message_id",
            "no such message waits; it may have been sent",
        )
    })?;

    let request = CancelScheduled::new(plan.message, plan.content.site);
    for pause_ms in CONFIRMATION_PAUSES_MS {
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        if call.query(request.clone()).await?.is_confirmed {
            return Ok(json!({}));
        }
    }
    Ok(json!({ "warning": "may_still_be_sent" }))
}
