//! Sends the pushes with which users try their subscriptions. The server that gets the request
//! sends the push at once, and answers with its outcome.

use chatty_protocol::types::push::PushFields;

use super::attempts::Purpose;
use super::destination::{Destination, Revision};
use super::links::web_address_for;
use super::notices::Notice;
use super::{IN_FLIGHT_MAX, Pushes};
use crate::chat::notifications::Effect;
use crate::chat::servers::listeners::Listeners;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::node::Node;
use crate::text;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid, RequestId, SessionId};
use crate::types::push::{PushId, PushOutcome, Urgency};
use crate::types::time::Now;
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

/// A test notification, and the request that waits for its outcome.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Test {
    pub(crate) session: SessionId,
    pub(crate) request: RequestId,
    pub(crate) destination: Destination,
}

fn service_is_busy() -> Text {
    text!("push-busy", "the push service is busy; try again later")
}

impl Test {
    /// The response to the request: success, or an error that tells the user what to do.
    fn result(&self, outcome: PushOutcome) -> Result<(), Text> {
        let is_ntfy = self.destination.subscription.is_ntfy();
        let error = match outcome {
            PushOutcome::Accepted => return Ok(()),
            PushOutcome::Gone => text!(
                "push-gone",
                "the push service no longer knows this browser; turn notifications off and on"
            ),
            PushOutcome::RetryAfter(_) => service_is_busy(),
            PushOutcome::Failed if is_ntfy => text!(
                "ntfy-unreachable",
                "the server can't reach ntfy, or doesn't trust its certificate; ask the operator to read its log"
            ),
            PushOutcome::Failed => text!(
                "push-unreachable",
                "the server can't reach the push service; ask the operator to read its log"
            ),
            _ if is_ntfy => {
                text!("ntfy-rejected", "ntfy has rejected it; check the topic and the access token")
            }
            _ => text!(
                "push-rejected",
                "the push service rejected it; ask the operator to read the server's log"
            ),
        };
        Err(error)
    }

    /// Answers the request, now that the test's outcome is known.
    pub(super) fn on_sent(&self, outcome: PushOutcome) -> Vec<Effect> {
        let Self { session, request, .. } = *self;
        let mut effects = vec![Effect::Respond { session, request, result: self.result(outcome) }];

        // Servers of 0.5.0 can't read the subscription's record, and need this notice instead.
        if outcome == PushOutcome::Accepted {
            let Revision { account, subscription, .. } = self.destination.revision;
            effects.push(Effect::Broadcast(Notice::Working { subscription }.to_event(account)));
        }
        effects
    }
}

impl Pushes {
    /// Queues a test notification, whose outcome answers the request. The subscription's own delay
    /// doesn't apply, because a test is how its user shows that it works again.
    pub(crate) fn send_test(
        &mut self,
        state: &ReplicatedState,
        listeners: &Listeners,
        node: &Node,
        now: Now,
        test: Test,
    ) -> Result<(), Refusal> {
        if self.backoffs.host_paused_until(&test.destination, now.time).is_some() {
            return Err((ErrorReason::Conflict, service_is_busy()));
        }

        let has_test = self.tests.values().any(|other| other.session == test.session);
        if has_test || self.tests.len() >= IN_FLIGHT_MAX {
            let reason = text!("push-test-running", "another test is in progress; try again");
            return Err((ErrorReason::Full, reason));
        }

        self.last_id += 1;
        let id = PushId(self.last_id);
        let push = PushFields {
            id,
            subscription: test.destination.subscription.clone(),
            // A test is about no message, so this is an ID that no message can have.
            message: Identity::of_change(AccountId::new(0), Mid::default()),
            room: None,
            author: "chatty".into(),
            text: "This is a test notification.".into(),
            file: None,
            time_ms: node.clock.client_time_ms(now),
            urgency: Urgency::High,
            urgent_round: None,
            is_test: true,
            occasion: None,
            author_label: Text::default(),
            summary: Text::default(),
            is_call: false,
            web_address: web_address_for(state, listeners, node, test.destination.revision.account),
        };
        self.start_attempt(now.time, push.build(), test.destination.clone(), Purpose::Test);
        self.tests.insert(id, test);
        Ok(())
    }
}
