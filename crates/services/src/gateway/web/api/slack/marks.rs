//! The methods for reactions and pins.

use chatty_archive::slack::reaction_named;
use chatty_core::chat::features::apps::{AppRoomChange, ChangeAppRoom};
use chatty_core::chat::features::timeline::annotations::React;
use chatty_core::chat::features::timeline::pins::ListPins;
use chatty_core::session::{Line, Target};
use serde_json::json;

use super::super::call::{Call, Conversation};
use super::chat::Subject;
use super::ids::{channel_id, find_channel};
use super::objects::Reader;
use super::{Arguments, Client, Outcome, SlackError};

/// Adds or removes a reaction.
pub(super) async fn react(call: &mut Call, arguments: &Arguments, add: bool) -> Outcome {
    let Subject { message, entry, .. } = Subject::find(call, arguments, "timestamp").await?;
    let emoji = reaction_named(arguments.required("name")?.trim_matches(':'));

    let reactions = entry.event.details().annotations.unwrap_or_default().reactions;
    let has_reacted = reactions
        .iter()
        .any(|reaction| reaction.emoji == emoji && reaction.includes(call.account()));
    if has_reacted == add {
        let code = if add { "already_reacted" } else { "no_reaction" };
        return Err(SlackError::new(code, "nothing has changed"));
    }

    call.change(React::new(message, emoji, add)).await.map_err(|error| {
        SlackError::from(error)
            .renamed("invalid_arguments", "invalid_name")
            .renamed("message_not_found", "invalid_name")
    })?;
    Ok(json!({}))
}

pub(super) async fn reactions(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let Subject { conversation, entry, .. } = Subject::find(call, arguments, "timestamp").await?;
    let message = Reader::new(client, call, conversation.id).await?.message(&entry.event);
    Ok(json!({ "type": "message", "channel": channel_id(&conversation), "message": message }))
}

/// A conversation's pinned messages. A direct conversation has none.
async fn pinned(call: &mut Call, conversation: &Conversation) -> Result<Vec<Line>, SlackError> {
    if matches!(conversation.target, Target::Account(_)) {
        return Ok(Vec::new());
    }
    Ok(call.query(ListPins { room: conversation.id }).await?.lines)
}

/// Pins or unpins a message.
pub(super) async fn pin(call: &mut Call, arguments: &Arguments, add: bool) -> Outcome {
    let Subject { conversation, message, .. } = Subject::find(call, arguments, "timestamp").await?;
    let pins = pinned(call, &conversation).await?;
    let is_pinned = pins.iter().any(|entry| entry.identity() == Some(message));
    if is_pinned == add {
        let code = if add { "already_pinned" } else { "no_pin" };
        return Err(SlackError::new(code, "nothing has changed"));
    }

    let change = if add { AppRoomChange::Pin } else { AppRoomChange::Unpin };
    call.change(ChangeAppRoom::new(message.room, change(message.into()))).await?;
    Ok(json!({}))
}

pub(super) async fn pins(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let reader = Reader::new(client, call, conversation.id).await?;

    let mut items = Vec::new();
    for entry in pinned(call, &conversation).await? {
        let created = entry.event.wall_ms / 1000;
        let message = reader.message(&entry.event);
        items.push(json!({ "type": "message", "channel": channel_id(&conversation), "created": created, "message": message }));
    }
    Ok(json!({ "items": items }))
}
