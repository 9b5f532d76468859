//! Appends and acknowledges the messages that outside programs post through a webhook.
//!
//! The requesting session has no account. The room's rules on who can post don't apply, because a
//! moderator created the webhook. The alerts of a *paging* webhook take another path, and have rate
//! limits of their own: see `features/room/paging/post.rs`.
//!
//! A sender can make its retries safe with an idempotency key. The message's ID is then derived
//! from that key and the current period of time. A retry may fall into another period, so the IDs
//! for the adjacent periods are checked too ([`RetryIds`]). If the cache of recent IDs can't tell
//! whether one of them exists, the request reads the disk, and then runs a second time.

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
use crate::store::{Query, is_before_cutoff};
use crate::text;
use crate::types::content::Kind;
use crate::types::event::{Body, Identity, Msg};
use crate::types::id::Mid;
use crate::types::message::Extras;
use crate::types::time::Key;
use crate::wire::session::{ErrorReason, Level};

/// How many messages a webhook can post per second on one server.
const WEBHOOK_RATE: u32 = 2;
/// How many messages a webhook can post at once, as it will when many alerts fire together.
pub(crate) const WEBHOOK_BURST: u32 = 100;

/// What is known about earlier attempts to post a message.
enum EarlierAttempt {
    /// The message was not posted before.
    NotFound,
    /// The cache of recent IDs has the message, with this identity and key.
    Cached(Identity, Key),
    /// The disk has the message, or the record of its deletion.
    OnDisk,
    /// Only the disk can tell whether a message with one of these identities exists.
    Unknown(Vec<Identity>),
}

impl RequestContext<'_> {
    /// Sends a webhook's message unless it is a duplicate, and responds or refuses.
    pub(crate) fn send_as_webhook(
        &mut self,
        webhook: &StoredWebhook,
        post: &PostWebhook,
        is_urgent: bool,
    ) {
        let earlier_attempt = match post.retry {
            Some(ids) if !bug!(WebhookRetryPosted) => self.find_earlier_attempt(webhook, ids),
            _ => EarlierAttempt::NotFound,
        };

        match earlier_attempt {
            EarlierAttempt::NotFound => {
                let derived_mid = post.retry.map(|ids| ids.current);
                let result = self.append_as_webhook(webhook, post, derived_mid, is_urgent);
                if let Err(rejection) = result {
                    self.chat.refuse(self.node, self.id, rejection);
                }
            }
            EarlierAttempt::Cached(message, key) => {
                self.acknowledge_when_replicated(message, key);
                // The message may be replicated already.
                self.chat.check_acks(self.node, self.now);
            }
            EarlierAttempt::OnDisk => self.done(),
            EarlierAttempt::Unknown(candidates) => {
                // The request runs again when this read ends.
                self.look_up(Query::Lines(candidates));
            }
        }
    }

    /// Looks for a message of this webhook that has one of the IDs derived from the request's
    /// idempotency key.
    fn find_earlier_attempt(&self, webhook: &StoredWebhook, ids: RetryIds) -> EarlierAttempt {
        let mut uncached = Vec::new();
        for mid in ids.adjacent.into_iter().chain([ids.current]) {
            let message = Identity { room: webhook.room, account: webhook.account, mid };
            match self.chat.sessions.recent.mids.lookup(&message) {
                MidLookup::KnownMessage(known) => {
                    return EarlierAttempt::Cached(message, known.key);
                }
                MidLookup::TooOld => uncached.push(message),
                MidLookup::New => {}
            }
        }

        // `self.lookup` is `Unknown` on the request's first run. On the second, it has the result
        // of the disk read.
        match self.lookup {
            MessageLookup::Found(_) | MessageLookup::Deleted => EarlierAttempt::OnDisk,
            MessageLookup::Unknown if !uncached.is_empty() => EarlierAttempt::Unknown(uncached),
            MessageLookup::Unknown
            | MessageLookup::Missing
            | MessageLookup::Plans(_)
            | MessageLookup::Several(_) => EarlierAttempt::NotFound,
        }
    }

    /// Appends a webhook's new message. `derived_mid` is the ID that was derived from the sender's
    /// idempotency key, if it gave one.
    fn append_as_webhook(
        &mut self,
        webhook: &StoredWebhook,
        post: &PostWebhook,
        derived_mid: Option<Mid>,
        is_urgent: bool,
    ) -> Result<(), RequestRejection> {
        let room = webhook.room;
        let account = webhook.account;
        let clock_ms = self.clock_ms();
        self.check_webhook_writable(derived_mid)?;
        self.pay_for_webhook_message(webhook)?;

        let chat = &mut *self.chat;
        let node = &mut *self.node;
        let now = self.now;
        let request = self.request;

        // The time in a derived ID can be minutes before now, and so before the room's retention
        // cutoff. The message would be erased at once. It gets a random ID instead, although a
        // retry then posts it again: a duplicate is better than a lost alert.
        let mid = match derived_mid {
            Some(mid) if !is_before_cutoff(mid, chat.state.cutoff_ms(room)) => mid,
            _ => Mid::at(clock_ms, node.rng.bits128()),
        };

        // If the webhook has sent too many urgent messages, post this as an ordinary one. That is
        // better than losing an alert.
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
        self.acknowledge_when_replicated(Identity { room, account, mid }, key);
        Ok(())
    }

    /// Checks that this server can take a webhook's message now, and that its ID is not in the
    /// future.
    fn check_webhook_writable(&self, mid: Option<Mid>) -> Result<(), RequestRejection> {
        let is_overloaded = match Chat::check_writable(self.node, self.request) {
            Ok(()) => self.chat.sessions.acks.is_full(),
            Err(rejection) if rejection.code == ErrorReason::Busy => true,
            Err(rejection) => return Err(rejection),
        };
        if is_overloaded {
            // `Busy` becomes a 429 response, on which senders give up. It is therefore only for
            // rate limits.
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

        let initial_bucket = TokenBucket::with_burst(WEBHOOK_RATE, WEBHOOK_BURST);
        let webhook_bucket = rates.account(now, webhook.account, initial_bucket);
        webhook_bucket.take(now, 1).map_err(|wait_ms| {
            busy(request, "this webhook is posting too many messages", wait_ms)
        })?;

        let room_bucket = rates.room(now, webhook.room, room_rate);
        room_bucket.take(now, 1).map_err(|wait_ms| {
            busy(request, text!("room-busy", "this room is receiving too many messages"), wait_ms)
        })
    }

    /// Arranges for the request to be answered once the message is replicated, or the wait for that
    /// has timed out.
    fn acknowledge_when_replicated(&mut self, message: Identity, key: Key) {
        let waiter = AckWaiter {
            session: self.id,
            request: self.request,
            mid: message.mid,
            room: message.room,
            key,
            answer_at: Some(Level::Replicated),
            is_overdue: false,
            deadline: self.now.time + self.node.config.timing.ack_timeout,
        };
        self.chat.sessions.acks.wait(key.event(), waiter);
    }
}
