//! Lets replication come before new messages.
//!
//! The messages that this server has accepted and that are not safe yet may take about [`TARGET`] to get there. Beyond
//! that, a sender with more than its share of them waits in its queue, and so stops once its own window is full. A sender
//! whose last message is safe never waits.
//!
//! *Safe* means on this disk and replicated. Without a quorum at this site that makes progress, it means on this disk, so
//! that neither a partition nor a slow site holds anyone up.

use std::time::Duration;

use crate::chat::Chat;
use crate::chat::sessions::Sessions;
use crate::node::Node;
use crate::types::id::SessionId;
use crate::types::time::{Now, Time};
use crate::wire::session::LinkState;

/// How long a message may wait for replication under overload.
const TARGET: Duration = Duration::from_millis(150);
/// The smallest window, in events. It is what one client may have in flight.
pub(crate) const WINDOW_MIN: u64 = 256;
/// The smallest share of one sender.
pub(crate) const SHARE_MIN: u64 = 4;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Backpressure {
    /// How many of this server's events may be unsafe.
    window: u64,
    /// How many of them are safe.
    safe: u64,
    /// When the current measurement began, and how many were safe then.
    measuring: (Time, u64),
    /// How many are replicated, and since when others have waited for that to grow.
    replicated: (u64, Time),
    /// Whether a sender waits.
    is_holding: bool,
}

impl Backpressure {
    pub(crate) const fn new(now: Time) -> Self {
        let measuring = (now, 0);
        let replicated = (0, now);
        Self { window: WINDOW_MIN, safe: 0, measuring, replicated, is_holding: false }
    }

    /// Returns whether more events have become safe.
    fn update(&mut self, node: &Node, now: Time) -> bool {
        let log = node.own_log();
        let before = self.safe;
        let durable = node.broadcast.durable().upto(log);
        let replicated = node.broadcast.replicated_upto(log);
        if replicated != self.replicated.0 || replicated >= durable {
            self.replicated = (replicated, now);
        }
        let is_stalled = now.since(self.replicated.1) >= node.config.timing.down_after;
        let is_awaited = replicated < durable && !is_stalled && has_local_quorum(node);
        self.safe = if is_awaited { replicated } else { durable };

        let span = now.since(self.measuring.0);
        if span >= TARGET {
            let done = u128::from(self.safe.saturating_sub(self.measuring.1));
            let carried = u64::try_from(done * TARGET.as_micros() / span.as_micros());
            // A short stall must not close the window, and the end of a backlog not open it wide.
            self.window = carried
                .unwrap_or(u64::MAX)
                .clamp(self.window / 2, self.window.saturating_mul(4))
                .max(WINDOW_MIN);
            self.measuring = (now, self.safe);
        }
        self.safe > before
    }
}

fn has_local_quorum(node: &Node) -> bool {
    let responsive =
        || node.local_links().filter(|(link, _)| node.health.link(**link).0 == LinkState::Up);
    let members = node.members();
    members
        .is_quorum(|name| *name == members.me || responsive().any(|(_, peer)| peer.slot == *name))
}

impl Sessions {
    /// Whether a session's next message has to wait. [`Chat::resume_senders`] tries it again.
    pub(crate) fn holds_message(&mut self, node: &Node, id: SessionId) -> bool {
        let Backpressure { window, safe, .. } = self.backpressure;
        if node.broadcast.next_seq().saturating_sub(safe) <= window {
            return false;
        }

        let share = (window / self.acks.sessions().max(1) as u64).max(SHARE_MIN);
        let is_held = self.all.get(&id).is_some_and(|session| session.causal.barrier > safe)
            && self.acks.count_of(id) as u64 >= share;
        self.backpressure.is_holding |= is_held;
        is_held
    }
}

impl Chat {
    /// Measures the replication's progress, and accepts the waiting messages that it has made room for.
    pub(crate) fn resume_senders(&mut self, node: &mut Node, now: Now) {
        let backpressure = &mut self.sessions.backpressure;
        if backpressure.is_holding {
            node.record_overload(now.time);
        }
        if backpressure.update(node, now.time) && std::mem::take(&mut backpressure.is_holding) {
            self.release(node, now);
        }
    }
}
