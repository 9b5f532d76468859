//! Sends a webhook's messages. The requesting session has no account, and the room's rules on who can
//! post don't apply, because a moderator created the webhook.

use std::sync::Arc;

use chatty_protocol::features::room::webhooks::{PostWebhook, RetryIds};

use super::acks::AckWaiter;
use super::attention::Draft;
use super::recent::MidLookup;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::gate::Writable;
use crate::chat::message_lookup::MessageLookup;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::chat::sessions::request::refuse::{RequestRejection, busy, refusal};
use crate::chat::state::Refusal;
use crate::store::{Query, is_before_cutoff};
use crate::text;
use crate::types::content::Kind;
use crate::types::event::{Body, Identity, Msg};
use crate::types::id::Mid;
use crate::types::message::Extras;
use crate::types::time::Key;
use crate::wire::session::{ErrorReason, Level};

/// A webhook's messages per second on one server.
const WEBHOOK_RATE: u32 = 2;
/// How many messages a webhook can post at once, as it will when many alerts fire together.
pub(crate) const WEBHOOK_BURST: u32 = 100;
/// A paging webhook's new alerts, and changes of their state, per second on one server.
const ALERT_RATE: u32 = 10;
/// How many of those a paging webhook can send at once.
const ALERT_BURST: u32 = 2000;

impl RequestContext<'_> {
    /// Charges a new alert, or a change of one, to the webhook's rate limit.
    pub(crate) fn pay_for_alert(&mut self, webhook: &StoredWebhook) -> Result<(), Refusal> {
        let now = self.now.time;
        let fresh = TokenBucket::with_burst(ALERT_RATE, ALERT_BURST);
        let bucket = self.chat.sessions.rates.account(now, webhook.account, fresh);

        // Alertmanager would give up after `Busy`.
        let reason = "this webhook is sending too many alerts; send the same request again";
        bucket.take(now, 1).map_err(|_| (ErrorReason::NotReady, reason.into()))
    }

    /// Sends a webhook's message unless it is a duplicate, and responds or refuses.
    pub(crate) fn send_as_webhook(
        &mut self,
        webhook: &StoredWebhook,
        post: &PostWebhook,
        is_urgent: bool,
    ) {
        let retry = post.retry;
        if !bug!(WebhookRetryPosted)
            && let Some(ids) = retry
            && self.handle_duplicate(webhook, ids)
        {
            return;
        }

        let mid = retry.map(|ids| ids.current);
        if let Err(rejection) = self.append_as_webhook(webhook, post, mid, is_urgent) {
            self.chat.refuse(self.node, self.id, rejection);
        }
    }

    /// Responds to a duplicate, or starts a disk read after which the request runs again. Returns
    /// false if the message is new.
    fn handle_duplicate(&mut self, webhook: &StoredWebhook, ids: RetryIds) -> bool {
        let mut uncached = Vec::new();
        for mid in ids.adjacent.into_iter().chain([ids.current]) {
            let message = Identity { room: webhook.room, account: webhook.account, mid };
            match self.chat.sessions.recent.mids.lookup(&message) {
                MidLookup::KnownMessage(known) => {
                    self.acknowledge_when_safe(message, known.key);
                    self.chat.check_acks(self.node, self.now);
                    return true;
                }
                MidLookup::TooOld => uncached.push(message),
                MidLookup::New => {}
            }
        }

        // `lookup` is `Unknown` on the first run, and has the disk's answer on the second.
        match self.lookup {
            MessageLookup::Found(_) | MessageLookup::Deleted => self.done(),
            MessageLookup::Unknown if !uncached.is_empty() => {
                self.look_up(Query::Lines(uncached));
            }
            MessageLookup::Unknown
            | MessageLookup::Missing
            | MessageLookup::Plans(_)
            | MessageLookup::Several(_) => {
                return false;
            }
        }
        true
    }

    /// Appends a webhook's new message. `mid` is the ID that was derived from the sender's idempotency key, if any.
    fn append_as_webhook(
        &mut self,
        webhook: &StoredWebhook,
        post: &PostWebhook,
        mid: Option<Mid>,
        is_urgent: bool,
    ) -> Result<(), RequestRejection> {
        let room = webhook.room;
        let account = webhook.account;
        let clock_ms = self.clock_ms();
        self.check_webhook_writable(mid)?;
        self.pay_for_webhook_message(webhook)?;

        let chat = &mut *self.chat;
        let node = &mut *self.node;
        let now = self.now;
        let request = self.request;

        // A derived ID is minutes old, so retention may have passed it. The message then gets a new ID, because a
        // duplicate is better than a lost alert.
        let mid = match mid {
            Some(mid) if !is_before_cutoff(mid, chat.state.cutoff_ms(room)) => mid,
            _ => Mid::at(clock_ms, node.rng.bits128()),
        };

        // Beyond the limit on urgent messages, an ordinary message is better than a lost alert.
        let is_urgent = is_urgent && chat.sessions.rates.check_urgent(now.time, account).is_ok();
        let mut extras = Extras::default().of_kind(Kind::Text);
        extras.is_urgent = is_urgent;
        extras.layout = post.layout.clone().map(Arc::new);

        let body = Body::Msg(Msg { nick: webhook.nick(), text: post.text.clone() });
        let to = Writable::of_webhook(webhook);
        let draft = Draft { to, author: account, body: &body, extras: &extras };
        let key = draft
            .append(chat, node, now, mid)
            .map_err(|(code, reason)| refusal(request, code, reason))?;

        if is_urgent {
            chat.sessions.rates.count_urgent(now.time, account);
        }
        self.acknowledge_when_safe(Identity { room, account, mid }, key);
        Ok(())
    }

    /// Checks that this server can take a webhook's message now, and that its ID is not in the future.
    fn check_webhook_writable(&self, mid: Option<Mid>) -> Result<(), RequestRejection> {
        let is_overloaded = match Chat::check_writable(self.node, self.request) {
            Ok(()) => self.chat.sessions.acks.is_full(),
            Err(rejection) if rejection.code == ErrorReason::Busy => true,
            Err(rejection) => return Err(rejection),
        };
        if is_overloaded {
            // `Busy` becomes a 429 response, on which senders give up. It is therefore only for rate limits.
            let reason = "this server is overloaded; try again";
            return Err(refusal(self.request, ErrorReason::NotReady, reason));
        }

        if mid.is_some_and(|mid| mid.unix_ms() > self.node.latest_id_ms(self.now)) {
            let reason = "the message id's time is in the future";
            return Err(refusal(self.request, ErrorReason::BadMid, reason));
        }
        Ok(())
    }

    /// Charges a message to the rate limits of the webhook and of its room.
    fn pay_for_webhook_message(&mut self, webhook: &StoredWebhook) -> Result<(), RequestRejection> {
        let now = self.now.time;
        let request = self.request;
        let room_rate = self.node.config.limits.room_rate;
        let rates = &mut self.chat.sessions.rates;

        let fresh = TokenBucket::with_burst(WEBHOOK_RATE, WEBHOOK_BURST);
        let webhook_bucket = rates.account(now, webhook.account, fresh);
        webhook_bucket
            .take(now, 1)
            .map_err(|ms| busy(request, "this webhook is posting too many messages", ms))?;

        let room_bucket = rates.room(now, webhook.room, room_rate);
        room_bucket.take(now, 1).map_err(|ms| {
            busy(request, text!("room-busy", "this room is receiving too many messages"), ms)
        })
    }

    /// Responds once the message is replicated, or the wait for that has timed out.
    fn acknowledge_when_safe(&mut self, message: Identity, key: Key) {
        let waiter = AckWaiter {
            session: self.id,
            request: self.request,
            mid: message.mid,
            room: message.room,
            key,
            answer_at: Some(Level::Replicated),
            late: false,
            deadline: self.now.time + self.node.config.timing.ack_timeout,
        };
        self.chat.sessions.acks.wait(key.event(), waiter);
    }
}
