//! Sends scheduled messages and the pushes for reminders when they are due.
//!
//! A *plan* is a scheduled message or a reminder. An *alert* is a push notification that becomes
//! due: a reminder, or the news that a scheduled message failed. Plans are stored only on disk. The
//! scheduler remembers when to read the due ones next, and `scheduler/execute.rs` acts on them.
//!
//! Every server of a message's site tries to send it, each a little later than the one before. The
//! message's ID is fixed, so two copies count as one message.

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
/// A message that is overdue by more than this fails instead of being sent.
pub const LATE_MAX_MS: u64 = 3_600_000;
/// How soon a server that can't act tries again.
const RETRY: Duration = Duration::from_millis(250);
/// The longest wait for a plan, because the clock may be corrected meanwhile.
const WAIT_MAX_MS: u64 = 60_000;

/// Decides when to read the due plans from disk, and where each read starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Scheduler {
    /// When to start the next read.
    check_at: Option<Time>,
    /// The read that is in progress.
    reading: Option<ReadToken>,
    /// Where the current pass over the due messages continues.
    outgoing: Option<Key>,
    /// When a message that this pass has postponed is to be considered again.
    revisit_ms: Option<u64>,
    /// The last alert that was handled.
    alerted: Option<Key>,
    /// The earliest of the alerts that arrived since the last read began.
    arrived: Option<Key>,
    /// Holds reads back while this server is behind, as it may lack a confirmed cancellation.
    readiness: Readiness,
}

/// What became of the plans of one read.
pub(crate) struct Pass {
    has_written: bool,
    /// When a postponed message is to be considered again.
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

    /// Starts a read of the due plans, if it is time for one.
    pub(crate) fn handle_timeout(&mut self, reads: &mut PendingReads, node: &mut Node, now: Now) {
        if self.next_deadline().is_none_or(|at| now.time < at) {
            return;
        }
        if !self.readiness.is_ready(node, bug!(ScheduledWhileBehind)) {
            self.check_at = Some(now.time + RETRY);
            return;
        }

        let now_ms = node.clock.client_time_ms(now);
        let alerts = self.take_alerts_start(now_ms);
        let outgoing = self.outgoing.unwrap_or(Key::MIN);

        let token = reads.next_token();
        self.check_at = None;
        self.alerted = Some(alerts);
        self.reading = Some(token);
        node.emit(Output::Read(token, Query::Plans(PlanQuery::Due { outgoing, alerts, now_ms })));
    }

    /// The position after which the next read looks for alerts.
    fn take_alerts_start(&mut self, now_ms: u64) -> Key {
        let mut start = self.alerted.unwrap_or(Key::MIN);

        // An alert may arrive after later ones were handled, so go back to it. Push notices keep
        // the later ones from being pushed again.
        if let Some(arrived) = self.arrived.take() {
            start = start.min(first_key_at(arrived.hlc.ms()));
        }

        let oldest = first_key_at(now_ms.saturating_sub(push::AGE_MAX_MS));
        start.max(oldest)
    }

    /// Handles the result of a read, and returns the plans to execute. After `Some`, the caller
    /// must call [`Self::finish`].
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

    /// Records how far the executed plans reached, and schedules the next read.
    pub(crate) fn finish(&mut self, node: &Node, now: Now, due: &FoundPlans, pass: Pass) {
        if pass.has_written {
            self.readiness.await_writes(node);
        }

        let now_ms = node.clock.client_time_ms(now);
        let (outgoing, alerted) = due.last;
        let revisit_ms = self.revisit_ms.into_iter().chain(pass.revisit_ms).min();
        self.outgoing = outgoing;
        self.alerted = alerted.or(self.alerted);

        let next_ms = if outgoing.is_some() {
            // More messages may be due, so the pass continues at once.
            self.revisit_ms = revisit_ms;
            Some(now_ms)
        } else {
            self.revisit_ms = None;
            due.next_ms.into_iter().chain(revisit_ms).min()
        };
        if let Some(next_ms) = next_ms {
            let wait_ms = next_ms.saturating_sub(now_ms).min(WAIT_MAX_MS);
            self.check_by(now.time + Duration::from_millis(wait_ms));
        }
    }

    /// Schedules a read for `at`, unless one is scheduled earlier.
    fn check_by(&mut self, at: Time) {
        self.check_at = Some(self.check_at.map_or(at, |planned| planned.min(at)));
    }
}

/// The lowest key in a Unix millisecond.
fn first_key_at(ms: u64) -> Key {
    Key { hlc: Hlc::at_ms(ms), ..Key::MIN }
}
