//! Passes a user's commands and clicks (*interactions*) to an app, and the app's private replies
//! back. None of them is stored: they go to all servers at once, and each passes them to its own
//! sessions.
//!
//! Links between servers buffer through short outages, so an interaction has a deadline, which the
//! app's server checks.

use serde::{Deserialize, Serialize};

use super::own::check_buttons;
use super::*;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{Permission, Scope, check_active};
use crate::chat::features::account::api_tokens;
use crate::chat::features::account::settings::ignores;
use crate::chat::features::timeline::annotations;
use crate::chat::features::{FeatureHandler, RequestContext, TextField, cost};
use crate::chat::gate::posting_only;
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::setting_table::APPS_PRIVATE_HOSTS;
use crate::types::time::Now;
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;

/// The number of the ephemeral event whose payload is a [`Delivery`] for its account.
pub(crate) const APP_EVENT: u16 = 30;
/// The most requests to URLs that one tick can start.
const REQUESTS_MAX: usize = 256;

/// A command or a click for an app that has a request URL and no socket.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct AppRequest {
    /// The app's request URL.
    pub url: String,
    /// The value of the setting `apps.private_hosts`.
    pub private_hosts: String,
    /// The app's bot token.
    pub token: Secret,
    /// The app's signing secret.
    pub signing_secret: Secret,
    /// What to send.
    pub interaction: Interaction,
}

/// What one server sends to all servers for the sessions of an app or a user.
#[derive(Serialize, Deserialize)]
pub(super) enum Delivery {
    ToApp(Interaction),
    Handled(InteractionHandled),
    Reply(PrivateReply),
    /// An interaction went to the app's URL, and the response may arrive at any server.
    Requested {
        user: AccountId,
        room: RoomId,
    },
    View(AppView),
    Form(FormAnswered),
}

/// Sends a delivery to an account's sessions on all servers.
pub(super) fn send(context: &mut RequestContext<'_>, account: AccountId, delivery: &Delivery) {
    let event = RawEphemeral {
        account,
        room: RoomId::cluster(),
        number: APP_EVENT,
        what: to_bytes(delivery),
    };
    context.deliver_app_event(event);
}

/// Passes a [`Delivery`] to its account's sessions on this server.
pub(crate) fn deliver(chat: &mut Chat, node: &mut Node, now: Now, event: &RawEphemeral) {
    let sessions: Vec<_> = chat.sessions.taking_direct(event.account).collect();
    match postcard::from_bytes(&event.what) {
        Ok(Delivery::ToApp(interaction))
            if node.clock.client_time_ms(now) <= interaction.deadline_ms =>
        {
            chat.interactions.record(now.time, event.account, interaction.user, interaction.room);
            chat.send_update(node, sessions, &interaction);
        }
        Ok(Delivery::Requested { user, room }) => {
            chat.interactions.record(now.time, event.account, user, room)
        }
        Ok(Delivery::Handled(handled)) => chat.send_update(node, sessions, &handled),
        Ok(Delivery::Reply(reply)) => chat.send_update(node, sessions, &reply),
        Ok(Delivery::View(view)) => chat.send_update(node, sessions, &view),
        Ok(Delivery::Form(answer)) => chat.send_update(node, sessions, &answer),
        _ => {}
    }
}

/// Checks that the requester can post in the conversation in which they use an app.
pub(super) fn require_can_post(
    context: &RequestContext<'_>,
    app: AccountId,
    room: RoomId,
) -> Result<(), Refusal> {
    if context.state().is_external(context.account()) {
        context.state().check_direct(context.account(), app)?;
    }
    // A direct conversation doesn't exist before its first message.
    if room == RoomId::direct(app, context.account()) {
        return Ok(());
    }

    // `CannotWrite` tells a client to give up on a message, which this is not.
    match context.authorize_conversation(room, Permission::Say) {
        Err((ErrorReason::CannotWrite, reason)) => Err((ErrorReason::Forbidden, reason)),
        result => result,
    }
}

/// Sends an interaction to an app: over its socket if that is open, or else to its request URL.
pub(super) fn start(
    context: &mut RequestContext<'_>,
    trigger: &Trigger,
    app: AccountId,
    room: RoomId,
    input: InteractionInput,
) -> Result<(), Refusal> {
    let state = context.state();
    let now_ms = context.clock_ms();
    let (_, setup) = require(state, app)?;
    check_active(state, now_ms, app, Scope::Bot).map_err(|_| not_connected(context, app))?;
    if state.can_only_post(app) {
        return Err((ErrorReason::Conflict, posting_only()));
    }

    if trigger.server != *context.server_name() || now_ms > trigger.deadline_ms {
        let reason = text!(
            "app-interrupted",
            "the connection was interrupted; check whether it has run before you try again"
        );
        return Err((ErrorReason::Expired, reason));
    }

    // The app has already received this interaction.
    if context.interactions().is_used(context.account(), trigger.id) {
        context.done();
        return Ok(());
    }

    let socket = context.app_socket(app);
    let deadline_ms = trigger.deadline_ms.min(now_ms + INTERACTION_MS);
    let interaction =
        Interaction::new(trigger.id, deadline_ms, socket.id, context.account(), room, input);
    if socket.is_open {
        send(context, app, &Delivery::ToApp(interaction));
    } else {
        let request = url_request(context, app, setup.url, interaction)?;
        context.queue_app_request(request);
        send(context, app, &Delivery::Requested { user: context.account(), room });
    }

    let user = context.account();
    context.interactions_mut().set_used(now_ms, user, trigger);
    context.done();
    Ok(())
}

/// Builds the request for an app that has no open socket.
fn url_request(
    context: &RequestContext<'_>,
    app: AccountId,
    url: String,
    interaction: Interaction,
) -> Result<AppRequest, Refusal> {
    // Opening an App Home is an event, and events only go to a socket.
    let can_send = !url.is_empty()
        && interaction.input != InteractionInput::HomeOpened
        && context.queued_app_requests() < REQUESTS_MAX;
    if !can_send {
        return Err(not_connected(context, app));
    }

    let state = context.state();
    let newest_token = api_tokens::active(state, app).max_by_key(|token| token.created_ms);
    let id = newest_token.ok_or_else(|| not_connected(context, app))?.id;
    let key = context.token_key();
    Ok(AppRequest {
        url,
        private_hosts: state.cluster_setting(APPS_PRIVATE_HOSTS).unwrap_or_default(),
        token: api_tokens::seal(key, BOT_TOKEN_PREFIX, app, id),
        signing_secret: signing_secret(key, app, id),
        interaction,
    })
}

fn not_connected(context: &RequestContext<'_>, app: AccountId) -> Refusal {
    (
        ErrorReason::Conflict,
        text!(
            "app-not-connected",
            "{name} is not connected, so nothing was sent to it",
            name = context.nick_of(app)
        ),
    )
}

impl FeatureHandler for UseCommand {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("Can post", |request, context| {
            require_can_post(context, request.app, request.room)
        }),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        let command = TextField { what: "command", text: &self.command, max: COMMAND_BYTES_MAX };
        vec![command, TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (_, setup) = require(context.state(), self.app)?;
        if !setup.commands.contains(&self.command) {
            return Err((
                ErrorReason::Unknown,
                text!("no-such-app-command", "that app has no such command"),
            ));
        }

        let input = InteractionInput::Command(self.command.clone(), self.text.clone());
        start(context, &self.trigger, self.app, self.room, input)
    }
}

/// Checks that an app can read a room. An app that was removed from a private room must not learn
/// who is in it.
pub(super) fn require_app_reads(
    context: &RequestContext<'_>,
    app: AccountId,
    room: RoomId,
) -> Result<(), Refusal> {
    let can_read = context.check_access_of(app, room, Permission::Read).is_ok();
    if can_read || room == RoomId::direct(app, context.account()) {
        return Ok(());
    }
    Err((ErrorReason::Forbidden, text!("app-not-in-room", "that app is no longer in this room")))
}

/// The refusal for a click on something that is no longer as the user saw it.
pub(super) fn changed() -> Refusal {
    (
        ErrorReason::Conflict,
        text!("button-changed", "that message has changed; read it again before you click"),
    )
}

/// Describes the rule that [`require_may_reply`] checks.
pub(super) const MAY_REPLY: &str = "Can react there, or answers that user's command or click";

pub(super) fn require_may_reply(
    context: &RequestContext<'_>,
    user: AccountId,
    room: RoomId,
) -> Result<(), Refusal> {
    let app = context.account();
    let is_answer = context.interactions().has(context.now.time, app, user, room);
    if is_answer || bug!(AppRepliesAnywhere) || room == RoomId::direct(app, user) {
        return Ok(());
    }
    context.authorize(room, Permission::React)
}

fn app_and_room(source: &ButtonSource) -> (AccountId, RoomId) {
    match source {
        ButtonSource::Message(message, _) => (message.account, message.room),
        ButtonSource::Private(reply) => (reply.app, reply.room),
        _ => (AccountId::default(), RoomId::cluster()),
    }
}

/// Signs a private reply for its user. No server stores the reply, so a click brings it back, and
/// the seal proves that it is genuine.
fn seal(key: &TokenKey, user: AccountId, reply: &PrivateReply) -> u128 {
    key.sign(
        "chatty 1 private replies",
        &to_bytes(&(user, reply.app, reply.room, reply.id, &reply.buttons)),
    )
}

impl FeatureHandler for ClickButton {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("Can post", |request, context| {
            let (app, room) = app_and_room(&request.source);
            require_can_post(context, app, room)
        }),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (app, room) = app_and_room(&self.source);
        let index = usize::from(self.index);
        let input = match &self.source {
            ButtonSource::Message(message, seen_edit) => {
                let Some(details) = annotations::find(context, *message)? else { return Ok(()) };
                let edit = details.annotations.and_then(|state| state.edit).map(|edit| edit.mid);
                let button = details.buttons.get(index).filter(|_| edit == *seen_edit);
                require_app_reads(context, app, room)?;
                button.map(|button| InteractionInput::Click((*message).into(), button.clone()))
            }
            ButtonSource::Private(reply)
                if reply.seal == seal(context.token_key(), context.account(), reply) =>
            {
                let button = reply.buttons.get(index);
                button.map(|button| InteractionInput::PrivateClick(reply.id, button.clone()))
            }
            _ => None,
        };
        start(context, &self.trigger, app, room, input.ok_or_else(changed)?)
    }
}

impl FeatureHandler for ReplyPrivately {
    const ACCESS: Access<Self> = Access::new(
        Scopes::BOT,
        Needs::Rule(MAY_REPLY, |request, context| {
            require_may_reply(context, request.user, request.room)
        }),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_buttons(&self.buttons)?;
        let app = context.account();
        let mut reply = PrivateReply::new(
            app,
            context.nick_of(app),
            self.room,
            self.id,
            self.text.clone(),
            self.buttons.clone(),
            0,
        );

        reply.seal = seal(context.token_key(), self.user, &reply);
        if !ignores(context.state(), self.user, app) {
            send(context, self.user, &Delivery::Reply(reply));
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for AcknowledgeInteraction {
    const ACCESS: Access<Self> = Access::new(Scopes::BOT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        send(context, self.user, &Delivery::Handled(InteractionHandled::new(self.id)));
        context.done();
        Ok(())
    }
}
