//! Sends scheduled messages and the pushes for reminders when they are due.
//!
//! Plans are only on disk, and this holds just the time of the next. Every server of a message's site would send it, each
//! a little later than the one before. Its ID is fixed, so two copies are one message.

pub(super) mod execute;

use std::time::Duration;

use super::state::ReplicatedState;
use crate::bugs::bug;
use crate::chat::notifications::push;
use crate::chat::registers;
use crate::chat::servers::readiness::Readiness;
use crate::chat::sessions::request::disk_reads::PendingReads;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::scheduled::{FoundPlans, PlanQuery};
use crate::store::{Committed, Query, Rows};
use crate::types::id::ReadToken;
use crate::types::time::{Hlc, Key, Now, Time};

/// How much longer each server waits than the one ranked before it.
pub const TURN_MS: u64 = 2000;
/// A message that is later than this fails.
pub const LATE_MAX_MS: u64 = 3_600_000;
/// How soon a server that can't act tries again.
const RETRY: Duration = Duration::from_millis(250);
/// The longest wait for a plan, because the clock may be corrected meanwhile.
const WAIT_MAX_MS: u64 = 60_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Scheduler {
    check_at: Option<Time>,
    reading: Option<ReadToken>,
    /// Where the current pass over the due messages continues.
    outgoing: Option<Key>,
    /// When a message that this pass has left is to be considered again.
    revisit_ms: Option<u64>,
    /// The last alert that was handled.
    alerted: Option<Key>,
    /// The first of those that arrived since the last read began.
    arrived: Option<Key>,
    /// A server that is behind may lack a confirmed cancellation.
    readiness: Readiness,
}

/// What became of the plans of one read.
pub(crate) struct Pass {
    has_written: bool,
    /// When a message that was left is to be considered again.
    revisit_ms: Option<u64>,
}

impl Scheduler {
    pub(crate) fn new(state: &ReplicatedState, now: Time) -> Self {
        Self { check_at: state.has(registers::plans_used()).then_some(now), ..Self::default() }
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.check_at.filter(|_| self.reading.is_none())
    }

    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reading == Some(token)
    }

    pub(crate) fn on_persisted(&mut self, now: Time, committed: &Committed) {
        if !committed.plans.is_empty() {
            self.check_by(now + RETRY);
        }
        self.arrived = self.arrived.into_iter().chain(committed.first_alert).min();
    }

    pub(crate) fn handle_timeout(&mut self, reads: &mut PendingReads, node: &mut Node, now: Now) {
        if self.next_deadline().is_none_or(|at| now.time < at) {
            return;
        }
        if !self.readiness.is_ready(node, bug!(ScheduledWhileBehind)) {
            self.check_at = Some(now.time + RETRY);
            return;
        }
        let now_ms = node.clock.client_time_ms(now);

        // An alert may arrive after later ones were handled. Notices keep those from being pushed again.
        let at = |ms: u64| Key { hlc: Hlc::at_ms(ms), ..Key::MIN };
        let late = self.arrived.take().map_or(Key::MAX, |key| at(key.hlc.ms()));
        let oldest = at(now_ms.saturating_sub(push::AGE_MAX_MS));
        let alerts = self.alerted.unwrap_or(Key::MIN).min(late).max(oldest);
        let outgoing = self.outgoing.unwrap_or(Key::MIN);
        let token = reads.next_token();
        self.check_at = None;
        self.alerted = Some(alerts);
        self.reading = Some(token);
        node.emit(Output::Read(token, Query::Plans(PlanQuery::Due { outgoing, alerts, now_ms })));
    }

    /// Returns the plans to execute. [`Self::finish`] must follow.
    pub(crate) fn on_read(&mut self, node: &mut Node, now: Now, rows: Rows) -> Option<FoundPlans> {
        self.reading = None;
        let wait = match rows {
            Rows::Plans(found) if node.writable().is_ok() => return Some(*found),
            Rows::Failed(error) => {
                node.log(
                    Severity::Error,
                    format!("could not read the scheduled messages: {error}"),
                );
                Duration::from_millis(WAIT_MAX_MS)
            }
            _ => RETRY,
        };
        self.check_by(now.time + wait);
        None
    }

    /// Plans the next read.
    pub(crate) fn finish(&mut self, node: &Node, now: Now, due: &FoundPlans, pass: Pass) {
        if pass.has_written {
            self.readiness.await_writes(node);
        }

        let now_ms = node.clock.client_time_ms(now);
        let (outgoing, alerted) = due.last;
        let revisit_ms = self.revisit_ms.into_iter().chain(pass.revisit_ms).min();
        self.outgoing = outgoing;
        self.alerted = alerted.or(self.alerted);
        self.revisit_ms = outgoing.and(revisit_ms);

        let next_ms = match outgoing {
            Some(_) => Some(now_ms),
            None => due.next_ms.into_iter().chain(revisit_ms).min(),
        };
        if let Some(next_ms) = next_ms {
            let wait_ms = next_ms.saturating_sub(now_ms).min(WAIT_MAX_MS);
            self.check_by(now.time + Duration::from_millis(wait_ms));
        }
    }

    fn check_by(&mut self, at: Time) {
        self.check_at = Some(self.check_at.map_or(at, |planned| planned.min(at)));
    }
}
