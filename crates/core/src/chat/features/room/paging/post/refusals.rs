//! Has another server post the loss alert for an alert that this server refused.
//!
//! A server refuses alerts when it can't write, which also keeps it from posting the loss alert.
//! So it offers the loss to its peers, and repeats that until one confirms it or it can post the
//! alert itself. A peer that can't write either passes the offer on in the same way.
//!
//! A peer only confirms once its disk has an open alert for the loss, or its own health check fails
//! for it. A peer that dies before that therefore loses nothing.
//!
//! A server also refuses requests to a webhook that it hasn't received yet. It offers those too, and
//! remembers them until it knows whether the webhook pages.
//!
//! A key's refused resolution is offered in the same way, for the check in `resolutions.rs`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::AlertPosts;
use super::losses::{LOSSES_MAX, Loss};
use super::resolutions::RefusedKey;
use crate::bugs::bug;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::{Now, Time};
use crate::wire::frame::RawEphemeral;
use crate::wire::session::ErrorReason;

/// The number of the [`RawEphemeral`] whose account is a webhook, and whose payload is a [`Step`].
pub(crate) const LOSS_EVENT: u16 = 36;
/// How often a loss is offered.
const OFFER_INTERVAL: Duration = Duration::from_secs(1);
/// The most refused resolutions that are offered at a time.
const RESOLUTIONS_PER_OFFER: usize = 64;
/// How long a refusal waits for its webhook, which may have been lost in a restore.
const WEBHOOK_WAIT: Duration = Duration::from_hours(24);

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Step {
    /// A report of the webhook was refused, and the sender has told nobody about that.
    Offer,
    /// The webhook has an open alert about that or can't page, or the sender's health check fails.
    Confirm,
    /// The resolution of a key was refused `age` ago, and has not been checked.
    OfferResolution { fingerprint: u64, age: Duration },
    /// That key needs no further loss alert.
    ConfirmResolution { fingerprint: u64 },
}

impl Step {
    fn event(self, webhook: AccountId) -> RawEphemeral {
        RawEphemeral {
            account: webhook,
            room: RoomId::new(0),
            number: LOSS_EVENT,
            what: crate::types::to_bytes(&self),
        }
    }
}

/// What a server knows of a webhook.
pub(crate) enum WebhookRole {
    /// It can post alerts, and has this name.
    Pages(String),
    /// It is an ordinary webhook, or can't post.
    PagesNobody,
    NotReceived,
}

impl WebhookRole {
    pub(crate) fn of(state: &ReplicatedState, now_ms: u64, account: AccountId) -> Self {
        match StoredWebhook::find_usable(state, now_ms, account) {
            Ok(webhook) if state.has(registers::paged_group(account)) => {
                Self::Pages(webhook.nick())
            }
            Err((ErrorReason::NotReady, _)) => Self::NotReceived,
            Ok(_) | Err(_) => Self::PagesNobody,
        }
    }
}

/// A server's state for offering losses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Refusals {
    /// The webhooks that had a request refused before this server had received them, and until when
    /// it waits for each.
    not_received: BTreeMap<AccountId, Time>,
    /// The earliest time for the next offers.
    not_before: Time,
}

impl AlertPosts {
    /// When [`offer_due`] next has something to do.
    pub(crate) fn next_offer(&self) -> Option<Time> {
        let has_offer = self.webhooks_to_offer().next().is_some() || self.resolutions.has_offer();
        has_offer.then_some(self.refusals.not_before)
    }

    fn webhooks_to_offer(&self) -> impl Iterator<Item = AccountId> {
        self.losses.pending_refusals().chain(self.refusals.not_received.keys().copied())
    }
}

/// Records that this server has refused what may be an alert. If this is a new loss of a
/// webhook that may page, returns what the log should call that webhook.
pub(crate) fn on_refused(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    webhook: AccountId,
) -> Option<String> {
    let posts = &mut chat.alert_posts;
    let is_new = posts.webhooks_to_offer().all(|offered| offered != webhook);

    let name = match WebhookRole::of(&chat.state, node.clock.client_time_ms(now), webhook) {
        WebhookRole::Pages(name) => {
            // An earlier loss alert may only seem to be open, because this disk lacks its
            // acknowledgement.
            posts.losses.add_pending(Loss::refusal(webhook));
            name
        }
        WebhookRole::NotReceived if posts.refusals.not_received.len() < LOSSES_MAX => {
            posts.refusals.not_received.insert(webhook, now.time + WEBHOOK_WAIT);
            "(too new for this server to know its name)".to_owned()
        }
        WebhookRole::NotReceived | WebhookRole::PagesNobody => return None,
    };

    // This server may stop at any moment, so a new loss doesn't wait for the next offers.
    if is_new {
        posts.refusals.not_before = now.time;
    }
    offer_due(chat, node, now);
    chat.start_alert_batch(node, now);
    is_new.then_some(name)
}

/// Records that this server has refused the resolution of a key.
pub(crate) fn on_resolution_refused(
    chat: &mut Chat,
    now: Now,
    webhook: AccountId,
    fingerprint: u64,
) {
    let age = Duration::ZERO;
    let is_offered = true;
    chat.alert_posts.resolutions.add(
        now.time,
        RefusedKey { webhook, fingerprint },
        age,
        is_offered,
    );

    // This server may stop at any moment, so the key doesn't wait for the next offers.
    chat.ephemeral_outbox.push(Step::OfferResolution { fingerprint, age }.event(webhook));
}

/// Ends the check of a refused resolution, here and at the peers.
pub(super) fn confirm_resolution(chat: &mut Chat, key: RefusedKey) {
    chat.alert_posts.resolutions.remove(key);
    let step = Step::ConfirmResolution { fingerprint: key.fingerprint };
    chat.ephemeral_outbox.push(step.event(key.webhook));
}

/// Offers the refusals to the peers, if it is time to.
pub(crate) fn offer_due(chat: &mut Chat, node: &Node, now: Now) {
    let posts = &mut chat.alert_posts;
    if posts.next_offer().is_none_or(|at| now.time < at) {
        return;
    }
    posts.refusals.not_before = now.time + OFFER_INTERVAL;

    let now_ms = node.clock.client_time_ms(now);
    for (webhook, until) in std::mem::take(&mut posts.refusals.not_received) {
        match WebhookRole::of(&chat.state, now_ms, webhook) {
            WebhookRole::Pages(_) => posts.losses.add_pending(Loss::refusal(webhook)),
            WebhookRole::NotReceived if now.time < until => {
                posts.refusals.not_received.insert(webhook, until);
            }
            WebhookRole::NotReceived | WebhookRole::PagesNobody => {}
        }
    }

    if !bug!(RefusalNotShared) {
        let offers = posts.webhooks_to_offer().map(|webhook| Step::Offer.event(webhook));
        chat.ephemeral_outbox.extend(offers);
    }

    for (key, age) in posts.resolutions.offered(now.time).take(RESOLUTIONS_PER_OFFER) {
        let step = Step::OfferResolution { fingerprint: key.fingerprint, age };
        chat.ephemeral_outbox.push(step.event(key.webhook));
    }
}

/// Handles a peer's [`LOSS_EVENT`].
pub(crate) fn on_remote(chat: &mut Chat, node: &mut Node, now: Now, event: &RawEphemeral) {
    let loss = Loss::refusal(event.account);
    match postcard::from_bytes(&event.what) {
        Ok(Step::Offer) => on_offer(chat, node, now, loss),
        Ok(Step::Confirm) => {
            chat.alert_posts.losses.pending.remove(&loss);
            chat.alert_posts.refusals.not_received.remove(&loss.webhook);
        }
        Ok(Step::OfferResolution { fingerprint, age }) => {
            let key = RefusedKey { webhook: event.account, fingerprint };
            let is_offered = !chat.can_write_alerts(node, now);
            chat.alert_posts.resolutions.add(now.time, key, age, is_offered);
        }
        Ok(Step::ConfirmResolution { fingerprint }) => {
            chat.alert_posts.resolutions.remove(RefusedKey { webhook: event.account, fingerprint });
        }
        Err(_) => {
            // A step from a newer server.
        }
    }
}

fn on_offer(chat: &mut Chat, node: &mut Node, now: Now, loss: Loss) {
    let now_ms = node.clock.client_time_ms(now);
    let role = WebhookRole::of(&chat.state, now_ms, loss.webhook);

    // What such a server knows may be outdated, so it confirms nothing.
    if !chat.can_write_alerts(node, now) {
        if matches!(role, WebhookRole::Pages(_)) {
            chat.alert_posts.losses.add_pending(loss);
        }
        return;
    }

    let is_settled = match role {
        WebhookRole::Pages(_) => {
            chat.pushes.open_alerts.is_known_open(loss.webhook, loss.cause.fingerprint())
                || chat.alert_posts.losses.prolong_silence(loss, now_ms)
        }
        WebhookRole::PagesNobody => true,
        WebhookRole::NotReceived => return,
    };
    if is_settled {
        chat.ephemeral_outbox.push(Step::Confirm.event(loss.webhook));
    } else {
        chat.report_lost_alerts(node, now, loss.webhook, loss.cause);
    }
}
