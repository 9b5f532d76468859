//! Commands and clicks as Slack's payloads, and what an app responds to them.

use chatty_core::chat::features::apps::{
    AcknowledgeInteraction, EditAsApp, Interaction, InteractionInput, ReplyPrivately,
};
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::message::MessageRef;
use hyper::http::request::Parts;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::super::call::{Call, inspect};
use super::super::input::RequestBody;
use super::super::parameters::{Account, MessageId};
use super::content::Content;
use super::ids::{self, encode, ts, user_id};
use super::{
    ApiError, Arguments, Client, Link, Outcome, Purpose, SlackError, chat, note_refusal, objects,
};

/// Where a response goes.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Place {
    user: AccountId,
    room: RoomId,
    /// What had the button.
    original: Option<Original>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Original {
    Message(MessageRef),
    Private(Mid),
}

impl Place {
    fn of(interaction: &Interaction) -> Self {
        let original = match interaction.input {
            InteractionInput::Click(message, _) => Some(Original::Message(message)),
            InteractionInput::PrivateClick(id, _) => Some(Original::Private(id)),
            _ => None,
        };
        Self { user: interaction.user, room: interaction.room, original }
    }

    fn channel(self, app: AccountId) -> String {
        if self.room == RoomId::direct(app, self.user) {
            encode('D', self.user.bits())
        } else {
            encode('C', self.room.bits())
        }
    }
}

/// What an app is sent.
pub(super) async fn payload(client: &Client, interaction: &Interaction) -> Outcome {
    let (mut call, place) = (client.open().await?, Place::of(interaction));
    let (app, team, user) = (call.account(), ids::team_id(&call), user_id(place.user));
    let (nick, room) = inspect(&call.gateway, move |replica| {
        // The app learns nothing of a private room that it is not in.
        let is_known =
            !replica.is_private_room(place.room) || replica.memberships(app).contains(&place.room);
        let is_direct = place.room == RoomId::direct(app, place.user)
            || replica.correspondent(place.user, place.room).is_some();
        let name = (is_known && !is_direct).then(|| replica.conversation_name(app, place.room));
        (
            replica.user(place.user).nick,
            name.unwrap_or_else(|| if is_direct { "directmessage" } else { "privategroup" }.into()),
        )
    })
    .await?;
    let (channel, now) = (place.channel(app), ts(call.new_mid()?));
    let mut payload = json!({
        "api_app_id": encode('A', app.bits()), "trigger_id": now, "is_enterprise_install": false,
        "response_url": Link::make(client, Purpose::Response(place)).await?,
    });
    let (id, button, message) = match &interaction.input {
        InteractionInput::Command(command, text) => {
            let keys = [
                "command",
                "text",
                "team_id",
                "user_id",
                "user_name",
                "channel_id",
                "channel_name",
            ];
            let values = [format!("/{command}"), text.clone(), team, user, nick, channel, room];
            keys.into_iter().zip(values).for_each(|(key, value)| payload[key] = value.into());
            return Ok(payload);
        }
        InteractionInput::Click(message, button) => {
            let conversation = ids::find_channel(&mut call, &channel).await?;
            let (_, entry) = call
                .find_message(&conversation, MessageId(message.mid), Some(Account(app)))
                .await?;
            (message.mid, button, objects::message(&entry.event, &client.origin, &room))
        }
        InteractionInput::PrivateClick(id, button) => (*id, button, None),
        _ => return Err(ApiError::unexpected().into()),
    };
    payload["team"] = json!({ "id": team, "domain": "chatty" });
    payload["user"] = json!({ "id": user, "username": nick, "name": nick, "team_id": team });
    payload["channel"] = json!({ "id": channel, "name": room });
    payload["container"] = json!({ "type": "message", "message_ts": ts(id), "channel_id": channel, "is_ephemeral": message.is_none() });
    let (kind, key, mut action) = if button.is_legacy {
        (payload["callback_id"], payload["message_ts"]) =
            (button.block_id.clone().into(), ts(id).into());
        (
            "interactive_message",
            "original_message",
            json!({ "type": "button", "name": button.action_id, "value": button.value }),
        )
    } else {
        ("block_actions", "message", objects::button(button))
    };
    action["action_ts"] = now.into();
    (payload["type"], payload["actions"]) = (kind.into(), json!([action]));
    message.into_iter().for_each(|message| payload[key] = message);
    Ok(payload)
}

/// Tells the user that the app has it, and shows what came with the acknowledgement.
pub(super) async fn acknowledge(
    client: &Client,
    interaction: &Interaction,
    response: Value,
) -> Result<(), SlackError> {
    let mut call = client.open().await?;
    call.feature(AcknowledgeInteraction::new(interaction.user, interaction.id)).await?;
    if ["text", "markdown_text", "blocks", "attachments"]
        .iter()
        .any(|key| !response[key].is_null() && response[key] != "")
    {
        let outcome = respond(&mut call, Place::of(interaction), &Arguments(response)).await;
        note_refusal(&mut call, "acknowledgement", outcome).await?;
    }
    Ok(())
}

pub(super) async fn respond_at_url(
    client: &Client,
    head: &Parts,
    body: RequestBody,
    place: Place,
) -> Outcome {
    let (arguments, mut call) = (Arguments::read(head, body).await?, client.open().await?);
    let outcome = respond(&mut call, place, &arguments).await;
    note_refusal(&mut call, "response_url", outcome).await
}

async fn respond(call: &mut Call, place: Place, arguments: &Arguments) -> Outcome {
    let (Place { user, room, original }, is_deletion) = (place, arguments.flag("delete_original"));
    // As in Slack, the response to a click replaces its message unless it says otherwise.
    let replaces =
        arguments.text("replace_original").is_none() || arguments.flag("replace_original");
    let private_id = match original.filter(|_| replaces || is_deletion) {
        Some(Original::Message(message)) if is_deletion => {
            return Ok(call
                .change(DeleteMessage::new(message.in_room(room)))
                .await
                .map(|_| json!({}))?);
        }
        Some(Original::Message(message)) => {
            let Content { text, buttons } = Content::of(call, &arguments.0).await?;
            return Ok(call
                .change(EditAsApp::new(message.in_room(room), text, buttons))
                .await
                .map(|_| json!({}))?);
        }
        Some(Original::Private(id)) => id,
        None if arguments.0["response_type"] == "in_channel" => {
            let conversation = ids::find_channel(call, &place.channel(call.account())).await?;
            return chat::post(call, conversation, arguments).await;
        }
        None => call.new_mid()?,
    };
    let Content { text, buttons } = if is_deletion {
        Content { text: String::new(), buttons: Vec::new() }
    } else {
        Content::of(call, &arguments.0).await?
    };
    call.feature(ReplyPrivately::new(user, room, private_id, text, buttons)).await?;
    Ok(json!({}))
}
