//! Slack's methods for reactions and pins, which together are called *marks* here.
//!
//! A call names its message by the arguments `channel` and `timestamp`, which [`Subject::find`]
//! resolves. In Slack it is an error to add a mark that is already there, or to remove one that
//! isn't. So these methods check the current state before they change it.

use chatty_archive::slack::reaction_named;
use chatty_core::chat::features::apps::{AppRoomChange, ChangeAppRoom};
use chatty_core::chat::features::timeline::annotations::React;
use chatty_core::chat::features::timeline::pins::ListPins;
use chatty_core::session::{Line, Target};
use serde_json::{Value, json};

use super::super::call::{Call, Conversation};
use super::chat::Subject;
use super::ids::{channel_id, find_channel};
use super::objects::Reader;
use super::{Arguments, Client, Outcome, SlackError};

/// What a call does with a reaction or a pin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MarkChange {
    Add,
    Remove,
}

/// `reactions.add` and `reactions.remove`: changes the app's reaction with the emoji in `name`.
pub(super) async fn react(call: &mut Call, arguments: &Arguments, change: MarkChange) -> Outcome {
    let is_adding = change == MarkChange::Add;
    let Subject { message, entry, .. } = Subject::find(call, arguments, "timestamp").await?;
    let emoji = reaction_named(arguments.required("name")?.trim_matches(':'));

    let reactions = entry.event.details().annotations.unwrap_or_default().reactions;
    let has_reacted = reactions
        .iter()
        .any(|reaction| reaction.emoji == emoji && reaction.includes(call.account()));
    if has_reacted == is_adding {
        let code = if is_adding { "already_reacted" } else { "no_reaction" };
        return Err(SlackError::new(code, "nothing has changed"));
    }

    // The message was just found, so both of these errors are about the emoji.
    call.change(React::new(message, emoji, is_adding)).await.map_err(|error| {
        SlackError::from(error)
            .renamed("invalid_arguments", "invalid_name")
            .renamed("message_not_found", "invalid_name")
    })?;
    Ok(json!({}))
}

/// `reactions.get`: returns a message, which includes its reactions.
pub(super) async fn get_reactions(
    client: &Client,
    call: &mut Call,
    arguments: &Arguments,
) -> Outcome {
    let Subject { conversation, entry, .. } = Subject::find(call, arguments, "timestamp").await?;
    let message = Reader::new(client, call, conversation.id).await?.message(&entry.event);
    if arguments.flag("full") && message.as_ref().is_some_and(omits_reactors) {
        return Err(SlackError::invalid(
            "too many users have reacted to list all; leave out `full`",
        ));
    }
    Ok(json!({ "type": "message", "channel": channel_id(&conversation), "message": message }))
}

/// Whether a message's object has a reaction that counts more users than it lists.
fn omits_reactors(message: &Value) -> bool {
    let mut reactions = message["reactions"].as_array().into_iter().flatten();
    reactions.any(|reaction| reaction["count"] != reaction["users"].as_array().map_or(0, Vec::len))
}

/// A conversation's pinned messages. A direct conversation has none.
async fn pinned(call: &mut Call, conversation: &Conversation) -> Result<Vec<Line>, SlackError> {
    if matches!(conversation.target, Target::Account(_)) {
        return Ok(Vec::new());
    }
    Ok(call.query(ListPins { room: conversation.id }).await?.lines)
}

/// `pins.add` and `pins.remove`: pins or unpins a message, in a room that the app has created.
pub(super) async fn pin(call: &mut Call, arguments: &Arguments, change: MarkChange) -> Outcome {
    let is_adding = change == MarkChange::Add;
    let Subject { conversation, message, .. } = Subject::find(call, arguments, "timestamp").await?;
    let pins = pinned(call, &conversation).await?;
    let is_pinned = pins.iter().any(|entry| entry.identity() == Some(message));
    if is_pinned == is_adding {
        let code = if is_adding { "already_pinned" } else { "no_pin" };
        return Err(SlackError::new(code, "nothing has changed"));
    }

    let room_change = match change {
        MarkChange::Add => AppRoomChange::Pin(message.into()),
        MarkChange::Remove => AppRoomChange::Unpin(message.into()),
    };
    call.change(ChangeAppRoom::new(message.room, room_change)).await?;
    Ok(json!({}))
}

/// `pins.list`: lists a conversation's pinned messages.
pub(super) async fn list_pins(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let reader = Reader::new(client, call, conversation.id).await?;

    let mut items = Vec::new();
    for entry in pinned(call, &conversation).await? {
        let message = reader.message(&entry.event);
        items.push(json!({
            "type": "message",
            "channel": channel_id(&conversation),
            // The list doesn't say when a message was pinned.
            "created": 0,
            "message": message,
        }));
    }
    Ok(json!({ "items": items }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortened_list_of_reactors_is_not_full() {
        let message = |count: u32| json!({ "reactions": [{ "count": count, "users": ["U1"] }] });
        assert!(omits_reactors(&message(2)));
        assert!(!omits_reactors(&message(1)));
        assert!(!omits_reactors(&json!({})));
    }
}
