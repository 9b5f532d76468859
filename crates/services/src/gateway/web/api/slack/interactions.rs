//! Builds the payloads that tell an app about an interaction: a command, a click, a shortcut or a submitted form.
//! `socket` or `request_url` then delivers them.

use chatty_archive::slack::unpack;
use chatty_core::chat::features::apps::{
    ControlInput, ControlOrigin, Gesture, Interaction, InteractionInput, ViewPlace,
};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::replica::Replica;
use chatty_core::types::button::Button;
use chatty_core::types::layout::Control;
use chatty_core::types::message::MessageRef;
use serde_json::{Value, json};

use super::super::call::{Call, inspect};
use super::super::parameters::{Account, MessageId};
use super::ids::{self, encode, ts, user_id};
use super::objects::{self, Reader};
use super::responses::Place;
use super::tickets::{Target, Ticket};
use super::{ApiError, Client, Link, Outcome, Purpose, SlackError, actions, events, views};

/// The IDs of the modals that are open, from the bottom. Empty unless the interaction happened in a modal.
pub(super) fn open_modals(interaction: &Interaction) -> Vec<Mid> {
    if let InteractionInput::Control(input) = &interaction.input
        && let ControlOrigin::View(ViewPlace::Modal(modal), _) = &input.origin
    {
        return [&input.below[..], &[modal.id]].concat();
    }
    Vec::new()
}

/// The ticket behind an interaction's `trigger_id`, with which the app can open a modal for the user.
pub(super) fn trigger(call: &Call, interaction: &Interaction) -> Ticket {
    let target = Target::Trigger {
        id: interaction.id,
        made_ms: call.now_ms(),
        modals: open_modals(interaction),
    };
    Ticket { user: interaction.user, room: interaction.room, target }
}

/// The payload that an app receives for an interaction.
pub(super) async fn payload(client: &Client, interaction: &Interaction) -> Outcome {
    let mut builder = Builder::new(client, interaction).await?;
    match &interaction.input {
        InteractionInput::Command(command, text) => builder.command(command, text).await,
        InteractionInput::Click(message, button) => {
            builder.click(message.mid, Some(*message), button).await
        }
        InteractionInput::PrivateClick(id, button) => builder.click(*id, None, button).await,
        InteractionInput::Control(input) => builder.control(input).await,
        InteractionInput::Shortcut(callback_id, message) => {
            builder.shortcut(callback_id, *message).await
        }
        InteractionInput::HomeOpened => Ok(builder.home_opened()),
        _ => Err(ApiError::unexpected().into()),
    }
}

/// The values that the different payloads share.
struct Builder<'a> {
    client: &'a Client,
    call: Call,
    interaction: &'a Interaction,
    team: String,
    /// The name of the user who acted.
    nick: String,
    /// Slack's ID for the conversation in which they acted.
    channel: String,
    channel_name: String,
    /// The current time, as a `ts`.
    now: String,
}

impl<'a> Builder<'a> {
    async fn new(client: &'a Client, interaction: &'a Interaction) -> Result<Self, SlackError> {
        let call = client.open().await?;
        let app = call.account();
        let Interaction { user, room, .. } = *interaction;
        let (nick, channel_name) = inspect(&call.gateway, move |replica| {
            (replica.user(user).nick, channel_name(replica, app, user, room))
        })
        .await?;

        Ok(Self {
            client,
            interaction,
            team: ids::team_id(&call),
            nick,
            channel: ids::channel_with(app, user, room),
            channel_name,
            now: ts(call.new_mid()?),
            call,
        })
    }

    fn app_id(&self) -> String {
        encode('A', self.call.account().bits())
    }

    async fn trigger_id(&self) -> Result<String, SlackError> {
        trigger(&self.call, self.interaction).seal(&self.call).await
    }

    async fn response_url(&self, place: Place) -> Result<String, SlackError> {
        Link::make(self.client, Purpose::Response(place)).await
    }

    /// Slack sends a command as a form, so every value is a string.
    async fn command(&self, command: &str, text: &str) -> Outcome {
        Ok(json!({
            "token": "", "api_app_id": self.app_id(), "is_enterprise_install": "false", "team_id": self.team, "team_domain": "chatty",
            "user_id": user_id(self.interaction.user), "user_name": self.nick, "channel_id": self.channel, "channel_name": self.channel_name,
            "command": format!("/{command}"), "text": text, "trigger_id": self.trigger_id().await?,
            "response_url": self.response_url(Place::of(self.interaction)).await?,
        }))
    }

    fn home_opened(&self) -> Value {
        let event = json!({
            "type": "app_home_opened", "user": user_id(self.interaction.user), "channel": self.channel, "tab": "home", "event_ts": self.now,
        });
        events::callback(
            self.call.account(),
            &self.team,
            &format!("H{}", self.interaction.id),
            self.call.now_ms(),
            event,
        )
    }

    /// A payload of the type `kind`, with the keys that all have except those of commands and events.
    async fn interactive(&self, kind: &str) -> Outcome {
        Ok(json!({
            "type": kind, "token": "", "api_app_id": self.app_id(), "is_enterprise_install": false, "enterprise": null,
            "team": { "id": self.team, "domain": "chatty" }, "trigger_id": self.trigger_id().await?, "action_ts": self.now,
            "user": { "id": user_id(self.interaction.user), "username": self.nick, "name": self.nick, "team_id": self.team },
        }))
    }

    /// Like [`Self::interactive`], for something that was done with the message that has this ID. `message` is `None` if
    /// that is a private reply, which only one user sees.
    async fn with_message(&mut self, kind: &str, id: Mid, message: Option<MessageRef>) -> Outcome {
        let mut payload = self.interactive(kind).await?;
        payload["response_url"] = self.response_url(Place::of(self.interaction)).await?.into();
        payload["channel"] = json!({ "id": self.channel, "name": self.channel_name });
        payload["message_ts"] = ts(id).into();
        payload["container"] = json!({ "type": "message", "message_ts": ts(id), "channel_id": self.channel, "is_ephemeral": message.is_none() });

        if let Some(message) = message {
            let conversation = ids::find_channel(&mut self.call, &self.channel).await?;
            let (_, entry) = self
                .call
                .find_message(&conversation, MessageId(id), Some(Account(message.author)))
                .await?;
            let key = if kind == "interactive_message" { "original_message" } else { "message" };
            let reader = Reader::new(self.client, &self.call, conversation.id).await?;
            payload[key] = json!(reader.message(&entry.event));
        }
        Ok(payload)
    }

    /// The payload for an action in a message. An action of an attachment has the attachment's `callback_id`, and apps
    /// expect the older `interactive_message` payload for it.
    async fn action(
        &mut self,
        id: Mid,
        message: Option<MessageRef>,
        callback_id: Option<&str>,
        mut action: Value,
    ) -> Outcome {
        let kind = if callback_id.is_some() { "interactive_message" } else { "block_actions" };
        let mut payload = self.with_message(kind, id, message).await?;
        if let Some(callback_id) = callback_id {
            payload["callback_id"] = callback_id.into();
        }

        action["action_ts"] = self.now.as_str().into();
        payload["actions"] = json!([action]);
        Ok(payload)
    }

    /// A click by a client that doesn't draw blocks, or on a message that has only buttons.
    async fn click(&mut self, id: Mid, message: Option<MessageRef>, button: &Button) -> Outcome {
        if !button.is_legacy {
            return self.action(id, message, None, objects::button(button)).await;
        }
        let action = json!({ "type": "button", "name": button.action_id, "value": button.value });
        self.action(id, message, Some(&button.block_id), action).await
    }

    /// A shortcut from a message's menu, or a global one if there is no message.
    async fn shortcut(&mut self, callback_id: &str, message: Option<MessageRef>) -> Outcome {
        let mut payload = match message {
            Some(message) => {
                self.with_message("message_action", message.mid, Some(message)).await?
            }
            None => self.interactive("shortcut").await?,
        };
        payload["callback_id"] = callback_id.into();
        Ok(payload)
    }

    /// Input to the blocks of a message, a private reply or a view.
    async fn control(&mut self, input: &ControlInput) -> Outcome {
        let (id, message) = match input.origin {
            ControlOrigin::Message(message) => (message.mid, Some(message)),
            ControlOrigin::View(ViewPlace::Reply(id), _) => (id, None),
            ControlOrigin::View(_, version) => return self.in_view(input, version).await,
            _ => return Err(ApiError::unexpected().into()),
        };

        let source = unpack(&input.layout.source);
        let (control, values) = used_control(input).ok_or_else(ApiError::unexpected)?;
        let callback_id = actions::is_legacy(control).then_some(control.block_id.as_str());
        let action = actions::action(&source, control, values);

        let mut payload = self.action(id, message, callback_id, action).await?;
        payload["state"] = actions::state(&source, &input.layout, &input.values);
        Ok(payload)
    }

    /// Input to a modal or an App Home.
    async fn in_view(&self, input: &ControlInput, version: u64) -> Outcome {
        // No server stores a view. The user's tab holds its JSON, encrypted, and has sent it with the input.
        let sealed = input.layout.source.clone();
        let source =
            inspect(&self.call.gateway, move |replica| replica.open_app_view(&sealed)).await?;
        let source = unpack(&source.ok_or_else(ApiError::unexpected)?);

        let mut payload = match input.gesture {
            Gesture::Submit => self.submission(input, &source).await?,
            Gesture::Close | Gesture::CloseAll => {
                let mut payload = self.interactive("view_closed").await?;
                payload["is_cleared"] = (input.gesture == Gesture::CloseAll).into();
                payload
            }
            _ => self.interactive("block_actions").await?,
        };

        let action =
            used_control(input).map(|(control, values)| actions::action(&source, control, values));
        let state = actions::state(&source, &input.layout, &input.values);
        let ticket = trigger(&self.call, self.interaction);
        let stack = open_modals(self.interaction);
        let view = views::object(&self.call, &ticket, source, &stack, version, state).await?;

        if let Some(mut action) = action {
            action["action_ts"] = self.now.as_str().into();
            payload["actions"] = json!([action]);
            payload["container"] = json!({ "type": "view", "view_id": view["id"] });
        }
        payload["view"] = view;
        Ok(payload)
    }

    /// A submitted form. It has a `response_url` for each room that was chosen in a control with `response_url_enabled`.
    async fn submission(&self, input: &ControlInput, source: &Value) -> Outcome {
        let mut urls = Vec::new();
        for (control, values) in input.layout.controls().zip(&input.values) {
            let Some(value) = values.first() else { continue };
            if let Ok(room) = value.parse()
                && actions::element(source, control)["response_url_enabled"] == true
            {
                urls.push(json!({
                    "block_id": control.block_id, "action_id": control.action_id, "channel_id": actions::room_id(value),
                    "response_url": self.response_url(Place::new(self.interaction.user, room)).await?,
                }));
            }
        }

        let mut payload = self.interactive("view_submission").await?;
        payload["response_urls"] = urls.into();
        Ok(payload)
    }
}

/// The name under which an app sees the conversation in which a user has acted.
fn channel_name(replica: &Replica, app: AccountId, user: AccountId, room: RoomId) -> String {
    let is_direct =
        room == RoomId::direct(app, user) || replica.correspondent(user, room).is_some();
    if is_direct {
        return "directmessage".into();
    }

    // The app learns nothing of a private room that it is not in.
    let is_hidden = replica.is_private_room(room) && !replica.memberships(app).contains(&room);
    if is_hidden { "privategroup".into() } else { replica.conversation_name(app, room) }
}

/// The control that was used, and its values. `None` if the user did something else, such as submit or close a form.
fn used_control(input: &ControlInput) -> Option<(&Control, &Vec<String>)> {
    let Gesture::Control(index) = input.gesture else { return None };
    input.layout.controls().zip(&input.values).nth(index.into())
}
