//! This device's Web Push subscription. The front end gets it from the browser, and the view keeps
//! the servers informed.

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::push::{
    GetPushKey, PushKey, SubscribePush, TestPush, UnsubscribePush,
};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::push::Subscription;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::strings::hex;

use crate::model::{PushState, RequestStatus};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};
use crate::translation::translate;

/// The push key or subscription that the front end has asked for, and the state of the requests.
#[derive(Clone, Debug, Default)]
pub(crate) struct Push {
    wants_key: bool,
    /// The servers' push key in hex, which the browser needs to create a subscription.
    key: Option<String>,
    subscription: Option<Subscription>,
    status: RequestStatus,
    /// The latest request. Responses to earlier ones are outdated.
    latest: Ticket,
    /// The status of the latest test notification, whose request is `test_ticket`.
    test: RequestStatus,
    test_ticket: Ticket,
    /// The `follow` and `renewals` of the last [`Self::sync`] that took effect, or `None` if there
    /// is something new to send.
    sent_for: Option<(Ticket, u64)>,
}

impl Push {
    /// Forgets the subscription, because the previous account is still notified through it.
    pub(crate) fn reset(&mut self) {
        *self = Self { wants_key: self.wants_key, key: self.key.take(), ..Self::default() };
    }

    pub(crate) fn render(&self, session: &Session) -> PushState {
        PushState {
            key: self.key.clone(),
            account: session.client().account(),
            status: self.status.clone(),
            test: self.test.clone(),
        }
    }

    pub(crate) const fn load_key(&mut self) {
        self.wants_key = true;
        self.sent_for = None;
    }

    pub(crate) fn subscribe(&mut self, endpoint: &Secret, p256dh: &Secret, auth: &Secret) {
        // A malformed key is sent as an empty one. Servers refuse it, and say what they expect.
        let decode = |key: &Secret| hex::decode(key.reveal()).unwrap_or_default();
        let new = Some(Subscription::new(endpoint.reveal().into(), decode(p256dh), decode(auth)));
        if self.subscription != new {
            self.subscription = new;
            self.status = RequestStatus::Pending;
            self.sent_for = None;
        }
    }

    pub(crate) fn send_test(&mut self, session: &mut Session) {
        let endpoint = self
            .subscription
            .as_ref()
            .map(|subscription| subscription.endpoint.clone())
            .unwrap_or_default();
        session.request_feature(NO_CONVERSATION, RequestPurpose::Push, &TestPush(endpoint));
        self.test = RequestStatus::Pending;
        self.test_ticket = session.last_ticket();
    }

    pub(crate) fn unsubscribe(&mut self, endpoint: &Secret, session: &mut Session) {
        let request = UnsubscribePush::new(endpoint.reveal().into());
        session.request_feature(NO_CONVERSATION, RequestPurpose::Background, &request);
        if self.subscription.take().is_some() {
            self.status = RequestStatus::Idle;
            self.latest = Ticket::default();
        }
    }

    /// Sends the subscription, or else asks for the key. It does so again after a new password,
    /// which ends all subscriptions, and at each new server, since the previous one may have been
    /// the only one to store it.
    pub(crate) fn sync(&mut self, follow: Ticket, renewals: u64, session: &mut Session) {
        let current = Some((follow, renewals));
        if self.sent_for == current || session.client().server().is_none() {
            return;
        }

        self.sent_for = current;
        if let Some(subscription) = self.subscription.clone() {
            let request = SubscribePush::new(subscription);
            session.request_feature(NO_CONVERSATION, RequestPurpose::Push, &request);
        } else if self.wants_key && self.key.is_none() {
            session.request_feature(NO_CONVERSATION, RequestPurpose::Push, &GetPushKey::default());
        } else {
            return;
        }
        self.latest = session.last_ticket();
    }

    pub(crate) fn on_response(&mut self, ticket: Ticket, failure: Option<&Failure>) {
        if ticket == self.test_ticket {
            self.test = match failure {
                None => RequestStatus::Done,
                Some(failure) => RequestStatus::Failed(translate(&failure)),
            };
            return;
        }
        if ticket != self.latest {
            return;
        }

        match failure {
            None if self.subscription.is_some() => self.status = RequestStatus::Done,
            None => self.status = RequestStatus::Idle,
            // The next `sync` sends the request again.
            Some(Failure::TimedOut) => self.sent_for = None,
            Some(failure) => self.status = RequestStatus::Failed(translate(&failure)),
        }
    }

    /// Stores the push key if the update carries it, and returns whether it did.
    pub(crate) fn on_update(&mut self, update: &RawUpdate) -> bool {
        let Some(PushKey { key, .. }) = PushKey::read(update) else { return false };
        self.key = Some(hex::encode(&key));
        true
    }
}
