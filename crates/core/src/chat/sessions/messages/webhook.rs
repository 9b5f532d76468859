//! Sending a webhook's message. Its session has no account, and the room's rules on who can post
//! don't apply, because a moderator created the webhook.

use chatty_protocol::features::room::webhooks::{PostWebhook, RetryIds};

use super::acks::AckWaiter;
use super::attention::Draft;
use super::recent::MidLookup;
use crate::chat::gate::Writable;
use crate::types::content::Kind;

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::message_lookup::MessageLookup;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::chat::sessions::request::refuse::{RequestRejection, busy, refusal};
use crate::chat::state::Refusal;
use crate::store::{Query, is_before_cutoff};
use crate::text;
use crate::types::event::{Body, Identity, Msg};
use crate::types::id::Mid;
use crate::types::message::Extras;
use crate::types::time::Key;
use crate::wire::session::{ErrorReason, Level};

/// A webhook's messages per second on one server.
const RATE: u32 = 2;
/// How many it can post at once, as it will when many alerts fire together.
pub(crate) const WEBHOOK_BURST: u32 = 100;
/// The same for a paging webhook's new alerts and changes of their state.
const ALERT_RATE: u32 = 10;
const ALERT_BURST: u32 = 2000;

impl RequestContext<'_> {
    /// Counts a new alert or a change of one. Alertmanager would give up after `Busy`.
    pub(crate) fn pay_for_alert(&mut self, webhook: &StoredWebhook) -> Result<(), Refusal> {
        let now = self.now.time;
        let fresh = TokenBucket::with_burst(ALERT_RATE, ALERT_BURST);
        let bucket = self.chat.sessions.rates.account(now, webhook.account, fresh);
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
        if !bug!(WebhookRetryPosted) && retry.is_some_and(|ids| self.handle_duplicate(webhook, ids))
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
        let chat = &mut *self.chat;
        let node = &mut *self.node;
        let now = self.now;
        let request = self.request;
        // Senders give up on a 429 response, so `Busy` is only for rate limits.
        let overloaded =
            || refusal(request, ErrorReason::NotReady, "this server is overloaded; try again");
        match Chat::check_writable(node, request) {
            Err(rejection) if rejection.code == ErrorReason::Busy => return Err(overloaded()),
            Ok(()) if chat.sessions.acks.is_full() => return Err(overloaded()),
            writable => writable?,
        }
        if mid.is_some_and(|mid| mid.unix_ms() > node.latest_id_ms(now)) {
            return Err(refusal(
                request,
                ErrorReason::BadMid,
                "the message id's time is in the future",
            ));
        }
        let rates = &mut chat.sessions.rates;
        rates
            .account(now.time, account, TokenBucket::with_burst(RATE, WEBHOOK_BURST))
            .take(now.time, 1)
            .map_err(|ms| busy(request, "this webhook is posting too many messages", ms))?;
        rates.room(now.time, room, node.config.limits.room_rate).take(now.time, 1).map_err(
            |ms| busy(request, text!("room-busy", "this room is receiving too many messages"), ms),
        )?;
        // A derived ID is minutes old, so retention may have passed it. A duplicate is better than
        // a lost alert.
        let mid = mid.filter(|mid| !is_before_cutoff(*mid, chat.state.cutoff_ms(room)));
        let mid = mid.unwrap_or_else(|| Mid::at(clock_ms, node.rng.bits128()));

        let body = Body::Msg(Msg { nick: webhook.nick(), text: post.text.clone() });
        // Beyond the limit, an ordinary message is better than a lost alert.
        let is_urgent = is_urgent && chat.sessions.rates.check_urgent(now.time, account).is_ok();
        let mut extras = Extras::default().of_kind(Kind::Text);
        extras.is_urgent = is_urgent;
        extras.layout = post.layout.clone().map(std::sync::Arc::new);
        let draft = Draft {
            to: Writable::of_webhook(webhook),
            author: account,
            body: &body,
            extras: &extras,
        };
        let refused = |(code, reason): Refusal| refusal(request, code, reason);
        let key = draft.append(chat, node, now, mid).map_err(refused)?;
        if is_urgent {
            chat.sessions.rates.count_urgent(now.time, account);
        }
        self.acknowledge_when_safe(Identity { room, account, mid }, key);
        Ok(())
    }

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
