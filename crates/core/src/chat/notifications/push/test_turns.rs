//! Follows a user's test from their request to its response. Real pages get through if any server
//! can send them, so the same goes for a test.
//!
//! The server that gets the request tries first. If that fails without a refusal, or takes long, it
//! asks the linked servers in turn. The first success or refusal is the result. However many servers
//! have tried in vain, the test counts as one failure of the subscription.

use std::time::Duration;

use super::destination::{Destination, Revision};
use super::notices::Notice;
use super::test_pushes::{TestId, TestOutcome};
use super::{IN_FLIGHT_MAX, Pushes, responsive_peers};
use crate::chat::notifications::{Context, Effect};
use crate::chat::state::Refusal;
use crate::node::Node;
use crate::text;
use crate::types::id::{Origin, RequestId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::frame::PUSH_RECORDS_FROM;
use crate::wire::session::ErrorReason;

/// How long a server may take before the next one tries too. Without a route, an attempt can hang
/// for almost as long as the client waits.
const TURN: Duration = Duration::from_secs(2);
/// The longest time until the request is answered. Clients give up after ten seconds.
const RESPONSE_WAIT_MAX: Duration = Duration::from_secs(9);

/// A request for a test notification.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Test {
    pub(crate) session: SessionId,
    pub(crate) request: RequestId,
    pub(crate) destination: Destination,
}

/// A test whose request waits at this server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct RunningTest {
    test: Test,
    /// The linked servers that have not been asked yet.
    untried: Vec<Origin>,
    /// How many servers have begun to try, and have not reported an outcome.
    pending: usize,
    /// The most telling outcome so far.
    outcome: TestOutcome,
    /// The subscription's last success when the test began, in Unix milliseconds.
    known_success_ms: u64,
    next_turn_at: Time,
    ends_at: Time,
}

impl RunningTest {
    /// Whether no other server can change the result.
    fn is_decided(&self) -> bool {
        let is_final = match self.outcome {
            TestOutcome::Accepted | TestOutcome::Gone | TestOutcome::Rejected => true,
            // ntfy limits each server's address, but a browser's service limits the subscription.
            TestOutcome::Busy => !self.test.destination.subscription.is_ntfy(),
            TestOutcome::Failed | TestOutcome::NotSent => false,
        };
        is_final || (self.pending == 0 && self.untried.is_empty())
    }

    fn deadline(&self) -> Time {
        let only_waits = self.untried.is_empty() && self.pending > 0;
        if only_waits { self.ends_at } else { self.next_turn_at.min(self.ends_at) }
    }
}

/// The linked servers that can be asked to send a test.
fn helpers(node: &Node) -> Vec<Origin> {
    let capable = node.links.values().filter(|peer| {
        peer.minor >= PUSH_RECORDS_FROM && responsive_peers(node).any(|name| *name == peer.slot)
    });
    capable.map(|peer| peer.origin).collect()
}

impl Pushes {
    /// Begins a test, whose result answers the request.
    pub(crate) fn start_test(
        &mut self,
        context: &Context<'_>,
        node: &Node,
        now: Now,
        test: Test,
    ) -> Result<(), Refusal> {
        let has_test = self.running_tests.values().any(|other| other.test.session == test.session);
        if has_test || self.running_tests.len() >= IN_FLIGHT_MAX {
            let reason = text!("push-test-running", "another test is in progress; try again");
            return Err((ErrorReason::Full, reason));
        }

        self.last_id += 1;
        let id = TestId { asker: node.config.me.origin, number: self.last_id };
        let is_sent = self.try_send_test(context, node, now, id, test.destination.clone());

        let running = RunningTest {
            untried: helpers(node),
            pending: usize::from(is_sent),
            outcome: TestOutcome::NotSent,
            known_success_ms: self.records.get(test.destination.revision).succeeded_ms(),
            next_turn_at: if is_sent { now.time + TURN } else { now.time },
            ends_at: now.time + RESPONSE_WAIT_MAX,
            test,
        };
        self.running_tests.insert(id, running);
        Ok(())
    }

    /// Handles what some server's attempt has come to. Tests of other servers are ignored.
    pub(super) fn on_test_outcome(
        &mut self,
        now: Time,
        id: TestId,
        outcome: TestOutcome,
    ) -> Vec<Effect> {
        let Some(running) = self.running_tests.get_mut(&id) else { return Vec::new() };
        running.pending = running.pending.saturating_sub(1);
        running.outcome = running.outcome.max(outcome);
        running.next_turn_at = now;
        self.advance_test(now, id)
    }

    /// When [`Self::advance_tests`] next has something to do.
    pub(super) fn next_test_deadline(&self) -> Option<Time> {
        self.running_tests.values().map(RunningTest::deadline).min()
    }

    pub(super) fn advance_tests(&mut self, now: Time) -> Vec<Effect> {
        let mut effects = Vec::new();
        let ids: Vec<TestId> = self.running_tests.keys().copied().collect();
        for id in ids {
            effects.extend(self.advance_test(now, id));
        }
        effects
    }

    /// Ends a test or asks the next server, if either is due.
    fn advance_test(&mut self, now: Time, id: TestId) -> Vec<Effect> {
        let Some(running) = self.running_tests.get_mut(&id) else { return Vec::new() };
        if running.is_decided() {
            return self.finish_test(id);
        }
        if now >= running.ends_at {
            running.outcome = TestOutcome::Failed;
            return self.finish_test(id);
        }
        if now < running.next_turn_at {
            return Vec::new();
        }

        let Some(helper) = running.untried.pop() else { return Vec::new() };
        running.pending += 1;
        running.next_turn_at = now + TURN;

        let Revision { account, subscription, stored_at } = running.test.destination.revision;
        let notice = Notice::TestWanted { subscription, stored_at, test: id, helper };
        vec![Effect::Broadcast(notice.to_event(account))]
    }

    /// Answers a test's request.
    fn finish_test(&mut self, id: TestId) -> Vec<Effect> {
        let Some(running) = self.running_tests.remove(&id) else { return Vec::new() };
        let RunningTest { test, outcome, known_success_ms, .. } = running;
        let Test { session, request, destination } = test;

        let result = outcome.to_response(destination.subscription.is_ntfy());
        let mut effects = vec![Effect::Respond { session, request, result }];

        // A success or a refusal has been recorded by the server that got it.
        if matches!(outcome, TestOutcome::Failed | TestOutcome::Busy) {
            let is_refused = false;
            effects.extend(self.record_failure(destination.revision, known_success_ms, is_refused));
        }
        effects
    }
}
