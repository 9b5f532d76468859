//! Converts the timeline entries of an app's conversations into Slack's events, which `socket`
//! sends to the app.
//!
//! [`Event`] is chatty's type. An event of Slack's is a JSON object, and is called a `slack_event`
//! here. Three kinds of entry are converted:
//!
//! - a new message
//! - an *update*, which says that a message was edited, deleted or reacted to
//! - a change to a room: a join, a leave, a kick or a new topic
//!
//! `encode` writes one of Slack's IDs, whose letter gives its kind: `A` for an app, `C` for a room,
//! and `D` for a direct conversation. `team` is Slack's ID for the cluster.

use chatty_archive::slack::reaction_name;
use chatty_core::event::{Body, Event, Join, Kick, Leave, Topic};
use chatty_core::id::AccountId;
use chatty_core::types::message::{MessageAction, MessageUpdate};
use serde_json::{Value, json};

use super::super::lookup::inspect_as;
use super::ids::{encode, posted_ts, ts, user_id};
use super::objects::{self, Reader};
use super::{Client, SlackError};

/// When an event happened, in Unix milliseconds, or `None` if apps don't receive such events.
pub(super) fn time_ms(event: &Event) -> Option<u64> {
    if let Some(update) = event.update() {
        // An update without a cause reports no new action. It may only change a count of replies.
        return Some(update.cause?.time_ms);
    }
    let is_room_change = matches!(event.kind, Join::KIND | Leave::KIND | Kick::KIND | Topic::KIND);
    (is_room_change || event.text().is_some()).then_some(event.wall_ms)
}

/// Wraps one of Slack's events in the `event_callback` payload that an app receives. `id` must
/// identify the event, because it becomes the `event_id`.
pub(super) fn callback(
    app: AccountId,
    team: &str,
    id: &str,
    time_ms: u64,
    slack_event: Value,
) -> Value {
    let authorization = json!({
        "enterprise_id": null,
        "team_id": team,
        "user_id": user_id(app),
        "is_bot": true,
        "is_enterprise_install": false,
    });
    let mut payload = json!({
        "type": "event_callback",
        "token": "",
        "team_id": team,
        "api_app_id": encode('A', app.bits()),
        "event_id": format!("Ev{id}"),
        "event_time": time_ms / 1000,
        "authorizations": [authorization],
        "is_ext_shared_channel": false,
    });
    payload["event"] = slack_event;
    payload
}

/// Converts one of chatty's events. A message that mentions the app outside a direct conversation
/// yields two of Slack's events, `message` and `app_mention`. A join yields `member_joined_channel`
/// and a `channel_join` message. Anything else yields at most one.
pub(super) async fn to_slack_events(
    client: &Client,
    app: AccountId,
    team: &str,
    event: &Event,
) -> Result<Vec<Value>, SlackError> {
    let room = event.room;
    let ConversationInfo { correspondent, name, is_private } =
        inspect_as(&client.gateway, app, move |view| ConversationInfo {
            correspondent: view.correspondent(room),
            name: view.conversation_name(room),
            is_private: view.public_room_name(room).is_none(),
        })
        .await?;

    let (channel, channel_type) = match correspondent {
        // The app's conversation with itself is where its unfinished uploads wait.
        Some(user) if user == app => return Ok(Vec::new()),
        Some(user) => (encode('D', user.bits()), "im"),
        // A group conversation, which Slack calls a multi-party instant message.
        None if room.is_conversation() => (encode('C', room.bits()), "mpim"),
        // Slack calls a private room a group.
        None => (encode('C', room.bits()), if is_private { "group" } else { "channel" }),
    };

    let converted = match event.update() {
        Some(update) => message_change(update, &channel, team),
        None if event.text().is_none() => room_change(event, team),
        None => {
            let reader = Reader { origin: client.origin.clone(), team: team.into(), room: name };
            reader.message(event)
        }
    };
    let Some(mut slack_event) = converted else { return Ok(Vec::new()) };

    let is_room_join = event.kind == Join::KIND && !room.is_conversation();
    let join_message = is_room_join.then(|| {
        let mut message = objects::join_message(event.actor, event.hlc, team);
        message["channel"] = channel.as_str().into();
        message["channel_type"] = channel_type.into();
        message["event_ts"] = message["ts"].clone();
        message
    });

    // Membership events use other values for `channel_type`: `C` if public, and `G` if private.
    let is_membership =
        slack_event["type"].as_str().is_some_and(|kind| kind.starts_with("member_"));
    let channel_type = match (is_membership, is_private) {
        (false, _) => channel_type,
        (true, false) => "C",
        (true, true) => "G",
    };
    slack_event["channel"] = channel.into();
    slack_event["channel_type"] = channel_type.into();
    // An alert's `ts` comes from its start, which can be long before this event.
    slack_event["event_ts"] = if event.is_alert() {
        posted_ts(event.mid, event.hlc).into()
    } else {
        slack_event["ts"].clone()
    };

    if correspondent.is_none() && mentions_app(event, app) {
        let mut mention = slack_event.clone();
        mention["type"] = "app_mention".into();
        return Ok(vec![slack_event, mention]);
    }
    Ok(std::iter::once(slack_event).chain(join_message).collect())
}

/// What the replica knows about the conversation of an event.
struct ConversationInfo {
    /// The other user, if it is one of the app's direct conversations.
    correspondent: Option<AccountId>,
    /// The room's name, or `@` and the other user's.
    name: String,
    is_private: bool,
}

/// Whether an event is someone else's message that mentions the app.
fn mentions_app(event: &Event, app: AccountId) -> bool {
    if event.actor == app {
        return false;
    }
    let details = event.details();
    details.mentioned.iter().any(|(_name, mentioned)| mentioned == app)
}

/// Slack's event for a join, a leave, a kick or a new topic. `None` for any other event.
fn room_change(event: &Event, team: &str) -> Option<Value> {
    let membership = |event_type, user| {
        json!({
            "type": event_type,
            "user": user_id(user),
            "team": team,
            "ts": ts(event.mid),
        })
    };
    Some(match event.body()? {
        Body::Join(_) => membership("member_joined_channel", event.actor),
        Body::Leave(_) => membership("member_left_channel", event.actor),
        Body::Kick(kick) => membership("member_left_channel", kick.account),
        Body::Topic(topic) => {
            let mut message = objects::message_base(event.actor, event.mid, team);
            let no_mentions = Default::default();
            let topic = objects::mrkdwn(&topic.text, &no_mentions);
            message["subtype"] = "channel_topic".into();
            message["text"] = format!("set the channel topic: {topic}").into();
            message["topic"] = topic.into();
            message
        }
        _ => return None,
    })
}

/// Slack's event for a deletion, an edit or a reaction. `None` if the update reports none of those.
fn message_change(update: MessageUpdate, channel: &str, team: &str) -> Option<Value> {
    // The cause says who did what, and the subject is the message to which they did it.
    let cause = update.cause?;
    let subject = update.message;

    // Slack includes the message as it was before, but chatty no longer has its text.
    let mut previous = objects::message_base(subject.account, subject.mid, team);
    previous["text"] = "".into();

    let mut slack_event = match cause.action {
        MessageAction::Deleted => {
            json!({
                "type": "message",
                "subtype": "message_deleted",
                "hidden": true,
                "deleted_ts": ts(subject.mid),
                "previous_message": previous,
            })
        }
        MessageAction::Edited => {
            let edit = update.annotations.edit?;
            let mut message = previous.clone();
            message["text"] = objects::mrkdwn(&edit.text, &edit.mentioned).into();
            objects::add_layout(&mut message, edit.extensions.layout().as_ref());
            message["edited"] = json!({ "user": user_id(cause.account), "ts": ts(cause.mid) });
            json!({
                "type": "message",
                "subtype": "message_changed",
                "hidden": true,
                "message": message,
                "previous_message": previous,
            })
        }
        MessageAction::Reacted { emoji, added } => json!({
            "type": if added { "reaction_added" } else { "reaction_removed" },
            "user": user_id(cause.account),
            "reaction": reaction_name(&emoji),
            "item_user": user_id(subject.account),
            "item": { "type": "message", "channel": channel, "ts": ts(subject.mid) },
        }),
        _ => return None,
    };
    slack_event["ts"] = ts(cause.mid).into();
    Some(slack_event)
}
