//! The entries of an app's conversations as Slack's events.

use chatty_archive::slack::reaction_name;
use chatty_core::event::{Body, Event, Join, Kick, Leave, Topic};
use chatty_core::id::AccountId;
use chatty_core::types::message::{MessageAction, MessageUpdate};
use serde_json::{Value, json};

use super::super::call::inspect;
use super::ids::{encode, ts, user_id};
use super::objects::{self, Reader};
use super::{Client, SlackError};

/// When it happened, in Unix milliseconds, unless apps are not told of it.
pub(super) fn time_ms(event: &Event) -> Option<u64> {
    if let Some(update) = event.update() {
        return Some(update.cause?.time_ms);
    }
    let is_of_room = matches!(event.kind, Join::KIND | Leave::KIND | Kick::KIND | Topic::KIND);
    (is_of_room || event.text().is_some()).then_some(event.wall_ms)
}

/// What surrounds an event.
pub(super) fn callback(app: AccountId, team: &str, id: &str, time_ms: u64, event: Value) -> Value {
    let authorization = json!({ "enterprise_id": null, "team_id": team, "user_id": user_id(app), "is_bot": true, "is_enterprise_install": false });
    let mut payload = json!({
        "type": "event_callback", "token": "", "team_id": team, "api_app_id": encode('A', app.bits()), "event_id": format!("Ev{id}"),
        "event_time": time_ms / 1000, "authorizations": [authorization], "is_ext_shared_channel": false,
    });
    payload["event"] = event;
    payload
}

pub(super) async fn of(
    client: &Client,
    app: AccountId,
    team: &str,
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
        Some(update) => change(update, &channel, team),
        None if event.text().is_none() => of_room(event, team),
        None => {
            Reader { origin: client.origin.clone(), team: team.into(), room: name }.message(event)
        }
    };
    let Some(mut first) = first else { return Ok(Vec::new()) };
    let is_membership = first["type"].as_str().is_some_and(|name| name.starts_with("member_"));

    first["channel"] = channel.into();
    first["channel_type"] = match (is_membership, is_private) {
        (false, _) => kind,
        (true, false) => "C",
        (true, true) => "G",
    }
    .into();
    first["event_ts"] = first["ts"].clone();

    let is_mentioned = user.is_none()
        && event.actor != app
        && event.details().mentioned.iter().any(|(_, mentioned)| mentioned == app);
    let mention = is_mentioned.then(|| first.clone()).map(|mut mention| {
        mention["type"] = "app_mention".into();
        mention
    });
    Ok([first].into_iter().chain(mention).collect())
}

/// Someone has joined or left, or has set the topic.
fn of_room(event: &Event, team: &str) -> Option<Value> {
    let membership = |name, user| json!({ "type": name, "user": user_id(user), "team": team, "ts": ts(event.mid) });
    Some(match event.body()? {
        Body::Join(_) => membership("member_joined_channel", event.actor),
        Body::Leave(_) => membership("member_left_channel", event.actor),
        Body::Kick(kick) => membership("member_left_channel", kick.account),
        Body::Topic(topic) => {
            let mut message = objects::by(event.actor, event.mid, team);
            let topic = objects::mrkdwn(&topic.text, &Default::default());
            message["subtype"] = "channel_topic".into();
            message["text"] = format!("set the channel topic: {topic}").into();
            message["topic"] = topic.into();
            message
        }
        _ => return None,
    })
}

fn change(update: MessageUpdate, channel: &str, team: &str) -> Option<Value> {
    let cause = update.cause?;
    let subject = update.message;

    // What a message said before is no longer stored.
    let mut previous = objects::by(subject.account, subject.mid, team);
    previous["text"] = "".into();

    let mut event = match cause.action {
        MessageAction::Deleted => {
            json!({ "type": "message", "subtype": "message_deleted", "hidden": true, "deleted_ts": ts(subject.mid), "previous_message": previous })
        }
        MessageAction::Edited => {
            let edit = update.annotations.edit?;
            let mut message = previous.clone();
            message["text"] = objects::mrkdwn(&edit.text, &edit.mentioned).into();
            objects::add_layout(&mut message, edit.extensions.layout().as_ref());
            message["edited"] = json!({ "user": user_id(cause.account), "ts": ts(cause.mid) });
            json!({ "type": "message", "subtype": "message_changed", "hidden": true, "message": message, "previous_message": previous })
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
