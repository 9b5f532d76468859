//! Webhooks while the network is partitioned.

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::moderation::transfer::TransferRoom;
use chatty_core::chat::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, PostWebhook, RetryIds, RevokeWebhook,
};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::id::RoomId;
use chatty_core::io::Input;
use chatty_core::kit;
use chatty_core::session::{Code, Item, Mode};
use chatty_core::types::secret::Secret;

use super::context::ScenarioContext;
use super::room_access::{SHOWN_WITHIN, ban};
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

const ALERT: &str = "the disk is full";

/// A webhook is created while a server is cut off. That server must not make the sender give up. A
/// revocation during a second partition then holds everywhere.
pub(super) fn a_webhook_is_created_and_revoked(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let (room, _) = context.create_room(&host)?;
    context.cut_off(b);
    let (id, secret) = create(context, &host, a, room)?;
    let refusal = refusal_of(post(context, b, &secret, None)?);
    context
        .require("a server that lacks a webhook asks to retry", refusal == Some(Code::NotReady))?;
    context.heal();
    context.wait_for_sync(&[a, b])?;

    context.cut_off(b);
    let revoked = context.perform(host.id, &RevokeWebhook::new(room, id))?;
    context.heal();
    context.wait_for_events(b, revoked)?;
    for server in [a, b] {
        let refusal = refusal_of(post(context, server, &secret, None)?);
        context.require("a revoked webhook is refused", refusal == Some(Code::Forbidden))?;
    }
    Ok(())
}

/// A sender retries at another server in the next period. Then the webhook's creator is banned.
pub(super) fn a_sender_retries_elsewhere(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let creator = context.guest(a)?;
    let heir = context.guest(a)?;
    let (room, name) = context.create_room(&creator)?;
    context.open_room(heir.id, &name, Mode::Join)?;
    let (_, secret) = create(context, &creator, a, room)?;
    let [first, second, third, fourth] = [(); 4].map(|()| context.mid());
    for (server, ids) in [(a, [first, second, third]), (b, [second, third, fourth])] {
        context.wait_for_sync(&[a, b])?;
        if refusal_of(post(context, server, &secret, Some(RetryIds::new(ids)))?).is_some() {
            return Err(ScenarioStop::Inconclusive);
        }
    }
    let messages = context.state(b)?.sum(room).messages;
    context.require("a retried delivery is posted once", messages == 1)?;

    context.perform(creator.id, &TransferRoom { room, to: UserRef::Account(heir.account) })?;
    let banned = context.perform(heir.id, &ban(room, &creator))?;
    context.wait_for_events(b, banned)?;
    let refusal = refusal_of(post(context, b, &secret, None)?);
    context.require("a banned user's webhook is refused", refusal == Some(Code::Forbidden))
}

/// A webhook's message reaches a server before a ban that the accepting server already knew.
pub(super) fn an_alert_overtakes_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (room, _, [host, guest, _]) = context.private_room([a, b, c])?;
    let (_, secret) = create(context, &host, a, room)?;
    context.cut(a, b);
    let banned = context.perform(host.id, &ban(room, &guest))?;
    context.wait_for_events(c, banned)?;
    if refusal_of(post(context, c, &secret, None)?).is_some() {
        return Err(ScenarioStop::Inconclusive);
    }

    context.wait_for_events(b, context.log_position(c))?;
    context.heal();
    context.wait_for_events(b, banned)?;
    context.advance(SHOWN_WITHIN)?;
    let is_hidden = !context.has_received(guest.id, ALERT);
    context.require("a banned user does not receive a webhook's message", is_hidden)
}

/// Returns the new webhook's ID and secret.
fn create(
    context: &mut ScenarioContext<'_>,
    creator: &Guest,
    server: usize,
    room: RoomId,
) -> ScenarioResult<(String, Secret)> {
    let address = (context.server_name(server).clone(), Some("https://chat.example".to_owned()));
    context.world.send_input(server, Input::WebAddresses(vec![address]));
    context.perform(creator.id, &CreateWebhook::new(room, String::new()))?;
    context.wait_for_item(creator.id, |item| {
        let Item::Fact(update) = item else { return None };
        let created = CreatedWebhook::read(update)?;
        let (_, secret) = created.urls.first()?.reveal().rsplit_once('/')?;
        Some((created.info.id.clone(), Secret::new(secret)))
    })
}

fn post(
    context: &mut ScenarioContext<'_>,
    server: usize,
    secret: &Secret,
    retry: Option<RetryIds>,
) -> ScenarioResult<Item> {
    let sender = context.connect(server);
    let request = context.request_id();
    let mid = context.mid();
    let post = PostWebhook::new(secret.clone(), ALERT.into(), retry);
    context.request(sender, kit::feature_request(request, mid, &post));
    context.answer(sender, request)
}

fn refusal_of(answer: Item) -> Option<Code> {
    if let Item::Refused(refused) = answer { Some(refused.code) } else { None }
}
