//! What an app responds to a command, a click or a submission: with its acknowledgement, or later at its `response_url`.

use chatty_core::chat::features::apps::{
    AcknowledgeInteraction, AnswerForm, ControlOrigin, FormOutcome, Gesture, Interaction,
    InteractionInput, MODALS_MAX, ViewPlace,
};
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::message::MessageRef;
use hyper::http::request::Parts;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::super::call::Call;
use super::super::input::RequestBody;
use super::content::Content;
use super::views::{Step, View};
use super::{Arguments, Client, Outcome, SlackError, chat, ids, interactions, note_refusal};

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
    pub(super) const fn new(user: AccountId, room: RoomId) -> Self {
        Self { user, room, original: None }
    }

    pub(super) fn of(interaction: &Interaction) -> Self {
        let original = match &interaction.input {
            InteractionInput::Click(message, _) => Some(Original::Message(*message)),
            InteractionInput::PrivateClick(id, _) => Some(Original::Private(*id)),
            InteractionInput::Control(input) => match input.origin {
                ControlOrigin::Message(message) => Some(Original::Message(message)),
                ControlOrigin::View(ViewPlace::Reply(id), _) => Some(Original::Private(id)),
                _ => None,
            },
            _ => None,
        };
        Self { user: interaction.user, room: interaction.room, original }
    }
}

/// Tells the user that the app has it, and shows what came with the acknowledgement.
pub(super) async fn acknowledge(
    client: &Client,
    interaction: &Interaction,
    response: Value,
) -> Result<(), SlackError> {
    let mut call = client.open().await?;
    let Interaction { user, id, .. } = *interaction;
    if matches!(&interaction.input, InteractionInput::Control(input) if input.gesture == Gesture::Submit)
    {
        let answered = answer_form(&mut call, interaction, response).await;
        let outcome = answered.as_ref().map_or(FormOutcome::Unreadable, Clone::clone);
        call.feature(AnswerForm::new(user, id, outcome)).await?;
        return note_refusal(&mut call, "view_submission", answered.map(|_| Value::Null))
            .await
            .map(drop);
    }

    call.feature(AcknowledgeInteraction::new(user, id)).await?;
    let keys = ["text", "markdown_text", "blocks", "attachments"];
    if keys.iter().any(|key| !response[key].is_null() && response[key] != "") {
        let outcome = respond(&mut call, Place::of(interaction), &Arguments(response)).await;
        note_refusal(&mut call, "acknowledgement", outcome).await?;
    }
    Ok(())
}

async fn answer_form(
    call: &mut Call,
    interaction: &Interaction,
    response: Value,
) -> Result<FormOutcome, SlackError> {
    let mut stack = interactions::open_modals(interaction);
    let step = match response["response_action"].as_str() {
        None => return Ok(FormOutcome::Close),
        Some("clear") => return Ok(FormOutcome::CloseAll),
        Some("errors") => {
            let errors = response["errors"]
                .as_object()
                .ok_or_else(|| SlackError::invalid("`errors` must be an object"))?;
            let errors = errors
                .iter()
                .map(|(block, text)| (block.clone(), chatty_archive::slack::plain_label(text)));
            return Ok(FormOutcome::Stay(errors.collect()));
        }
        Some("update") => Step::Update(None),
        Some("push") if stack.len() >= MODALS_MAX => {
            return Err(SlackError::new("push_limit_reached", ""));
        }
        Some("push") => {
            stack.push(call.new_mid()?);
            Step::Push(interaction.id)
        }
        Some(_) => return Err(SlackError::invalid("unknown `response_action`")),
    };

    let view = View::check(call, Arguments(response).object("view")?, true).await?;
    let ticket = interactions::trigger(call, interaction);
    view.show(call, &ticket, &stack, step).await?;
    Ok(FormOutcome::Stay(Vec::new()))
}

pub(super) async fn respond_at_url(
    client: &Client,
    head: &Parts,
    body: RequestBody,
    place: Place,
) -> Outcome {
    let arguments = Arguments::read(head, body).await?;
    let mut call = client.open().await?;
    let outcome = respond(&mut call, place, &arguments).await;
    note_refusal(&mut call, "response_url", outcome).await
}

async fn respond(
    call: &mut Call,
    Place { user, room, original }: Place,
    arguments: &Arguments,
) -> Outcome {
    let is_deletion = arguments.flag("delete_original");
    if is_deletion && original.is_none() {
        return Ok(json!({}));
    }

    // As in Slack, the response to a click replaces its message unless it says otherwise.
    let replaces =
        arguments.text("replace_original").is_none() || arguments.flag("replace_original");
    let content =
        if is_deletion { Content::default() } else { Content::of(call, &arguments.0).await? };
    match original.filter(|_| replaces || is_deletion) {
        Some(Original::Message(message)) if is_deletion => {
            _ = call.change(DeleteMessage::new(message.in_room(room))).await?
        }
        Some(Original::Message(message)) => {
            _ = call.change(content.edit_of(message.in_room(room))).await?
        }
        Some(Original::Private(id)) => content.reply_privately(call, user, room, id).await?,
        None => {
            if arguments.0["response_type"] == "in_channel" {
                match post(call, user, room, &content, arguments).await {
                    // The app can't post there. The user still gets their answer.
                    Err(SlackError(error))
                        if matches!(
                            error.code,
                            "channel_not_found" | "not_in_channel" | "restricted_action"
                        ) => {}
                    posted => return posted,
                }
            }
            let id = call.new_mid()?;
            content.reply_privately(call, user, room, id).await?;
        }
    }
    Ok(content.warn(json!({})))
}

async fn post(
    call: &mut Call,
    user: AccountId,
    room: RoomId,
    content: &Content,
    arguments: &Arguments,
) -> Outcome {
    let conversation =
        ids::find_channel(call, &ids::channel_with(call.account(), user, room)).await?;
    chat::post(call, conversation, content, arguments).await
}
