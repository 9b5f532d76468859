//! This device's Web Push subscription. The front end gets it from the browser, and the view keeps the servers informed.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::account::push::{
    GetPushKey, NotifyAllRooms, PushKey, SubscribePush, UnsubscribePush,
};
use chatty_core::client::{Failure, Ticket};
use chatty_core::session::Fact;
use chatty_core::types::push::Subscription;
use chatty_core::types::secret::Secret;
use chatty_core::types::strings::hex;

use crate::account::NO_CONVERSATION;
use crate::model::{PushState, RequestStatus};
use crate::requests::RequestPurpose;
use crate::view::View;

/// What the front end has asked for, and how far it has got.
#[derive(Clone, Debug, Default)]
pub(crate) struct Push {
    wants_key: bool,
    key: Option<String>,
    subscription: Option<Subscription>,
    status: RequestStatus,
    /// The latest request. Responses to earlier ones are outdated.
    latest: Ticket,
    /// [`View::follow`] and [`View::renewals`] when it was sent, or `None` if there is something new to send.
    sent_for: Option<(Ticket, u64)>,
}

impl Push {
    /// Forgets the subscription, because the previous account is still notified through it.
    pub(crate) fn reset_for_new_account(&mut self) {
        *self = Self { wants_key: self.wants_key, key: self.key.take(), ..Self::default() };
    }
}

impl View {
    pub(crate) fn push_state(&self) -> PushState {
        let Push { key, status, .. } = &self.push;
        PushState { key: key.clone(), account: self.client.account(), status: status.clone() }
    }

    pub(crate) const fn load_push_key(&mut self) {
        (self.push.wants_key, self.push.sent_for) = (true, None);
    }

    pub(crate) fn subscribe_push(&mut self, endpoint: &Secret, p256dh: &Secret, auth: &Secret) {
        // Servers refuse an empty key, and say what they expect.
        let decode = |key: &Secret| hex::decode(key.reveal()).unwrap_or_default();
        let new = Some(Subscription::new(endpoint.reveal().into(), decode(p256dh), decode(auth)));
        if self.push.subscription != new {
            let push = &mut self.push;
            (push.subscription, push.status, push.sent_for) = (new, RequestStatus::Pending, None);
        }
    }

    pub(crate) fn unsubscribe_push(&mut self, endpoint: &Secret) {
        let request = UnsubscribePush::new(endpoint.reveal().into());
        self.request_feature(NO_CONVERSATION, RequestPurpose::Background, &request);
        if self.push.subscription.take().is_some() {
            (self.push.status, self.push.latest) = (RequestStatus::Idle, Ticket::default());
        }
    }

    /// Sends the subscription, or else asks for the key. It does so again after a new password, which ends all
    /// subscriptions, and at each new server, since the previous one may have been the only one to store it.
    pub(crate) fn sync_push(&mut self) {
        let current = Some((self.follow, self.renewals));
        if self.push.sent_for == current || self.client.server().is_none() {
            return;
        }
        self.push.sent_for = current;
        if let Some(subscription) = self.push.subscription.clone() {
            let request = SubscribePush::new(subscription);
            self.request_feature(NO_CONVERSATION, RequestPurpose::Push, &request);
        } else if self.push.wants_key && self.push.key.is_none() {
            self.request_feature(NO_CONVERSATION, RequestPurpose::Push, &GetPushKey::default());
        } else {
            return;
        }
        self.push.latest = self.last_ticket();
    }

    pub(crate) fn on_push_response(&mut self, ticket: Ticket, failure: Option<&Failure>) {
        let push = &mut self.push;
        match failure {
            _ if ticket != push.latest => {}
            None if push.subscription.is_some() => push.status = RequestStatus::Done,
            None => push.status = RequestStatus::Idle,
            Some(Failure::TimedOut) => push.sent_for = None,
            Some(failure) => push.status = RequestStatus::Failed(failure.to_string()),
        }
    }

    /// Stores an update about notifications. Returns whether it was one.
    pub(crate) fn on_push_fact(&mut self, fact: &Fact) -> bool {
        if let Some(PushKey { key, .. }) = PushKey::read(fact) {
            self.push.key = Some(hex::encode(&key));
        } else if let Some(NotifyAllRooms { rooms, .. }) = NotifyAllRooms::read(fact) {
            self.notify_all = rooms;
        } else {
            return false;
        }
        true
    }
}
