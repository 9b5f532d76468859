//! Webhooks while the network is partitioned.

use chatty_core::chat::features::Tell as _;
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
pub(super) fn a_webhook_is_created_and_revoked(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let host = stage.guest(a)?;
    let (room, _) = stage.create_room(&host)?;
    stage.cut_off(b);
    let (id, secret) = create(stage, (&host, a), room)?;
    let refusal = refusal_of(post(stage, b, &secret, None)?);
    stage
        .require("a server that lacks a webhook asks to retry", refusal == Some(Code::NotReady))?;
    stage.heal();
    stage.wait_for_sync(&[a, b])?;

    stage.cut_off(b);
    let revoked = stage.perform(host.id, &RevokeWebhook::new(room, id))?;
    stage.heal();
    stage.wait_for_events(b, revoked)?;
    for server in [a, b] {
        let refusal = refusal_of(post(stage, server, &secret, None)?);
        stage.require("a revoked webhook is refused", refusal == Some(Code::Forbidden))?;
    }
    Ok(())
}

/// A sender retries at another server in the next period. Then the webhook's creator is banned.
pub(super) fn a_sender_retries_elsewhere(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (creator, heir) = (stage.guest(a)?, stage.guest(a)?);
    let (room, name) = stage.create_room(&creator)?;
    stage.open_room(heir.id, &name, Mode::Join)?;
    let (_, secret) = create(stage, (&creator, a), room)?;
    let [first, second, third, fourth] = [(); 4].map(|()| stage.mid());
    for (server, ids) in [(a, [first, second, third]), (b, [second, third, fourth])] {
        stage.wait_for_sync(&[a, b])?;
        if refusal_of(post(stage, server, &secret, Some(RetryIds::new(ids)))?).is_some() {
            return Err(ScenarioStop::Inconclusive);
        }
    }
    let messages = stage.rooms(b)?.sum(room).messages;
    stage.require("a retried delivery is posted once", messages == 1)?;

    stage.perform(creator.id, &TransferRoom { room, to: UserRef::Account(heir.account) })?;
    let banned = stage.perform(heir.id, &ban(room, &creator))?;
    stage.wait_for_events(b, banned)?;
    let refusal = refusal_of(post(stage, b, &secret, None)?);
    stage.require("a banned user's webhook is refused", refusal == Some(Code::Forbidden))
}

/// A webhook's message reaches a server before a ban that the accepting server already knew.
pub(super) fn an_alert_overtakes_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (room, _, [host, guest, _]) = stage.private_room([a, b, c])?;
    let (_, secret) = create(stage, (&host, a), room)?;
    stage.cut(a, b);
    let banned = stage.perform(host.id, &ban(room, &guest))?;
    stage.wait_for_events(c, banned)?;
    if refusal_of(post(stage, c, &secret, None)?).is_some() {
        return Err(ScenarioStop::Inconclusive);
    }
    stage.wait_for_events(b, stage.log_position(c))?;
    stage.heal();
    stage.wait_for_events(b, banned)?;
    stage.advance(SHOWN_WITHIN)?;
    let is_hidden = !stage.has_received(guest.id, ALERT);
    stage.require("a banned user does not receive a webhook's message", is_hidden)
}

/// Returns the new webhook's ID and secret.
fn create(
    stage: &mut ScenarioContext<'_>,
    (creator, server): (&Guest, usize),
    room: RoomId,
) -> ScenarioResult<(String, Secret)> {
    let address = (stage.server_name(server).clone(), Some("https://chat.example".to_owned()));
    stage.world.send_input(server, Input::WebAddresses(vec![address]));
    stage.perform(creator.id, &CreateWebhook::new(room, String::new()))?;
    stage.wait_for_item(creator.id, |item| {
        let Item::Fact(fact) = item else { return None };
        let created = CreatedWebhook::read(fact)?;
        let (_, secret) = created.urls.first()?.reveal().rsplit_once('/')?;
        Some((created.info.id.clone(), Secret::new(secret)))
    })
}

fn post(
    stage: &mut ScenarioContext<'_>,
    server: usize,
    secret: &Secret,
    retry: Option<RetryIds>,
) -> ScenarioResult<Item> {
    let (sender, request, mid) = (stage.connect(server), stage.request_id(), stage.mid());
    let post = PostWebhook::new(secret.clone(), ALERT.into(), retry);
    stage.request(sender, kit::feature_request(request, mid, &post));
    stage.answer(sender, request)
}

fn refusal_of(answer: Item) -> Option<Code> {
    if let Item::Refused(refused) = answer { Some(refused.code) } else { None }
}
