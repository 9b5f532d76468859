//! The entries of an app's conversations as Slack's events.

use chatty_archive::slack::reaction_name;
use chatty_core::event::Event;
use chatty_core::id::AccountId;
use chatty_core::types::message::{MessageAction, MessageUpdate};
use serde_json::{Value, json};

use super::super::call::inspect;
use super::ids::{encode, ts, user_id};
use super::{Client, SlackError, objects};

/// When it happened, in Unix milliseconds, unless apps are not told of it.
pub(super) fn time_ms(event: &Event) -> Option<u64> {
    event
        .update()
        .map_or_else(|| event.text().map(|_| event.wall_ms), |update| Some(update.cause?.time_ms))
}

pub(super) async fn of(
    client: &Client,
    app: AccountId,
    event: &Event,
) -> Result<Vec<Value>, SlackError> {
    let room = event.room;
    let (user, name, is_private) = inspect(&client.gateway, move |replica| {
        (
            replica.correspondent(app, room),
            replica.conversation_name(app, room),
            replica.is_private_room(room),
        )
    })
    .await?;
    let (channel, kind) = match user {
        // Its uploads wait there.
        Some(user) if user == app => return Ok(Vec::new()),
        Some(user) => (encode('D', user.bits()), "im"),
        None if room.is_conversation() => (encode('C', room.bits()), "mpim"),
        None => (encode('C', room.bits()), if is_private { "group" } else { "channel" }),
    };
    let first = match event.update() {
        Some(update) => change(update, &channel),
        None => objects::message(event, &client.origin, &name),
    };
    let Some(mut first) = first else { return Ok(Vec::new()) };
    (first["channel"], first["channel_type"]) = (channel.into(), kind.into());
    first["event_ts"] = first["ts"].clone();
    let is_mentioned = user.is_none()
        && event.actor != app
        && event.details().mentioned.iter().any(|(_, it)| it == app);
    let mention = is_mentioned.then(|| first.clone()).map(|mut mention| {
        mention["type"] = "app_mention".into();
        mention
    });
    Ok([first].into_iter().chain(mention).collect())
}

fn change(update: MessageUpdate, channel: &str) -> Option<Value> {
    let (cause, subject) = (update.cause?, update.message);
    let mut message = objects::by(subject.account);
    message["ts"] = ts(subject.mid).into();
    let mut event = match cause.action {
        MessageAction::Deleted => {
            json!({ "type": "message", "subtype": "message_deleted", "hidden": true, "deleted_ts": ts(subject.mid), "previous_message": message })
        }
        MessageAction::Edited => {
            let edit = update.annotations.edit?;
            message["text"] = objects::mrkdwn(&edit.text, &edit.mentioned).into();
            message["edited"] = json!({ "user": user_id(cause.account), "ts": ts(cause.mid) });
            json!({ "type": "message", "subtype": "message_changed", "hidden": true, "message": message })
        }
        MessageAction::Reacted { emoji, added } => json!({
            "type": if added { "reaction_added" } else { "reaction_removed" }, "user": user_id(cause.account),
            "reaction": reaction_name(&emoji), "item_user": user_id(subject.account),
            "item": { "type": "message", "channel": channel, "ts": ts(subject.mid) },
        }),
        _ => return None,
    };
    event["ts"] = ts(cause.mid).into();
    Some(event)
}
