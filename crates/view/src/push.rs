//! This device's Web Push subscription. The front end gets it from the browser, and the view keeps the servers informed.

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

/// What the front end has asked for, and how far it has got.
#[derive(Clone, Debug, Default)]
pub(crate) struct Push {
    wants_key: bool,
    key: Option<String>,
    subscription: Option<Subscription>,
    status: RequestStatus,
    /// The latest request. Responses to earlier ones are outdated.
    latest: Ticket,
    /// The latest test notification, and its request.
    test: RequestStatus,
    test_ticket: Ticket,
    /// The follow request and the number of renewals when it was sent, or `None` if there is something new to send.
    sent_for: Option<(Ticket, u64)>,
}

impl Push {
    /// Forgets the subscription, because the previous account is still notified through it.
    pub(crate) fn reset(&mut self) {
        *self = Self { wants_key: self.wants_key, key: self.key.take(), ..Self::default() };
    }

    pub(crate) fn render(&self, session: &Session) -> PushState {
        let Push { key, status, .. } = self;
        PushState {
            key: key.clone(),
            account: session.client().account(),
            status: status.clone(),
            test: self.test.clone(),
        }
    }

    pub(crate) const fn load_key(&mut self) {
        self.wants_key = true;
        self.sent_for = None;
    }

    pub(crate) fn subscribe(&mut self, endpoint: &Secret, p256dh: &Secret, auth: &Secret) {
        // Servers refuse an empty key, and say what they expect.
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

    /// Sends the subscription, or else asks for the key. It does so again after a new password, which ends all
    /// subscriptions, and at each new server, since the previous one may have been the only one to store it.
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
        match failure {
            _ if ticket == self.test_ticket => {
                self.test = failure.map_or(RequestStatus::Done, |failure| {
                    RequestStatus::Failed(failure.to_string())
                });
            }
            _ if ticket != self.latest => {}
            None if self.subscription.is_some() => self.status = RequestStatus::Done,
            None => self.status = RequestStatus::Idle,
            Some(Failure::TimedOut) => self.sent_for = None,
            Some(failure) => self.status = RequestStatus::Failed(translate(&failure)),
        }
    }

    /// Stores an update with the push key. Returns whether it was one.
    pub(crate) fn on_update(&mut self, update: &RawUpdate) -> bool {
        let Some(PushKey { key, .. }) = PushKey::read(update) else { return false };
        self.key = Some(hex::encode(&key));
        true
    }
}
