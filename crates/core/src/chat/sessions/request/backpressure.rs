//! Slows down the senders of messages when they write faster than the cluster can replicate.
//!
//! An event of this server's log is *safe* once it is on this server's disk and replicated. If this
//! server's site has no quorum, or replication has stalled, the disk alone is enough, so that
//! neither a partition nor a slow site holds anyone up.
//!
//! The *window* is the number of events that may be unsafe at once. It follows the number that have
//! recently become safe within [`TARGET`]. While the window is exceeded, a sender who has used up
//! their share of it is *held*: their next message stays in the session's queue. Nothing is
//! refused, because a client stops by itself when too many of its messages are unanswered. A sender
//! whose last message is safe is never held.
//!
//! For example, if 6,000 events become safe each second, the window is 900. With three senders, the
//! share of each is 300 unacknowledged messages.

use std::time::Duration;

use crate::chat::Chat;
use crate::chat::sessions::Sessions;
use crate::node::Node;
use crate::types::id::SessionId;
use crate::types::time::{Now, Time};
use crate::wire::session::LinkState;

/// How long a message may wait for replication under overload.
const TARGET: Duration = Duration::from_millis(150);
/// The smallest window, in events. It equals the number of unanswered messages that one client may
/// have.
pub(crate) const WINDOW_MIN: u64 = 256;
/// The smallest share of one sender, in messages.
pub(crate) const SHARE_MIN: u64 = 4;

/// The window, and the measurements that determine it. All sequence numbers are those of this
/// server's own log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Backpressure {
    /// How many events may be unsafe before senders are held.
    window: u64,
    /// The sequence number up to which the log is safe.
    safe_upto: u64,
    /// When the current measurement of the throughput began.
    measuring_since: Time,
    /// The value of `safe_upto` at that time.
    safe_upto_at_start: u64,
    /// The sequence number up to which the log is replicated.
    replicated_upto: u64,
    /// When replication last advanced, or had nothing left to do.
    last_progress_at: Time,
    /// Whether a sender has been held since the senders were last resumed.
    is_holding: bool,
}

impl Backpressure {
    pub(crate) const fn new(now: Time) -> Self {
        Self {
            window: WINDOW_MIN,
            safe_upto: 0,
            measuring_since: now,
            safe_upto_at_start: 0,
            replicated_upto: 0,
            last_progress_at: now,
            is_holding: false,
        }
    }

    /// Finds out how far the log is safe now.
    fn update_safe_upto(&mut self, node: &Node, now: Time) {
        let log = node.own_log();
        let durable = node.broadcast.durable().upto(log);
        let replicated = node.broadcast.replicated_upto(log);
        let is_behind_disk = replicated < durable;
        if replicated != self.replicated_upto || !is_behind_disk {
            self.replicated_upto = replicated;
            self.last_progress_at = now;
        }

        // Replication is given as much time as a silent link gets before it is closed.
        let is_stalled = now.since(self.last_progress_at) >= node.config.timing.down_after;
        let waits_for_replication = is_behind_disk && !is_stalled && has_local_quorum(node);
        self.safe_upto = if waits_for_replication { replicated } else { durable };
    }

    /// If the current measurement has lasted for [`TARGET`], sets the window from it and begins the
    /// next one.
    fn update_window(&mut self, now: Time) {
        let elapsed = now.since(self.measuring_since);
        if elapsed < TARGET {
            return;
        }

        // The measurement may have lasted longer than `TARGET`, so scale its count to that time.
        let newly_safe = u128::from(self.safe_upto.saturating_sub(self.safe_upto_at_start));
        let safe_per_target = newly_safe * TARGET.as_micros() / elapsed.as_micros();
        let ideal_window = u64::try_from(safe_per_target).unwrap_or(u64::MAX);

        // Limit each step, so that a short stall doesn't close the window, and the end of a backlog
        // doesn't open it wide.
        let smallest = self.window / 2;
        let largest = self.window.saturating_mul(4);
        self.window = ideal_window.clamp(smallest, largest).max(WINDOW_MIN);

        self.measuring_since = now;
        self.safe_upto_at_start = self.safe_upto;
    }
}

/// Whether this server and the responsive peers at its own site make up a quorum.
fn has_local_quorum(node: &Node) -> bool {
    let members = node.members();
    members.is_quorum(|server| {
        *server == members.me
            || node.local_links().any(|(link, peer)| {
                let (state, _round_trip) = node.health.link(*link);
                // A peer's `slot` is its server name.
                state == LinkState::Up && peer.slot == *server
            })
    })
}

impl Sessions {
    /// Decides whether a session's next message must stay in its queue, and returns `true` if so.
    /// It then also notes that a sender is held, so that [`Chat::resume_senders`] tries again.
    pub(crate) fn hold_if_over_share(&mut self, node: &Node, id: SessionId) -> bool {
        let Backpressure { window, safe_upto, .. } = self.backpressure;
        let unsafe_with_next = node.broadcast.next_seq().saturating_sub(safe_upto);
        if unsafe_with_next <= window {
            return false;
        }

        // The window is divided equally among the sessions that await an acknowledgement.
        let senders = self.acks.session_count().max(1) as u64;
        let share = (window / senders).max(SHARE_MIN);

        // `causal.barrier` is the sequence number of the session's newest event.
        let has_unsafe_event =
            self.all.get(&id).is_some_and(|session| session.causal.barrier > safe_upto);
        let is_held = has_unsafe_event && self.acks.count_of(id) as u64 >= share;
        self.backpressure.is_holding |= is_held;
        is_held
    }
}

impl Chat {
    /// Updates the measurements. If more events have become safe, the held senders try again.
    pub(crate) fn resume_senders(&mut self, node: &mut Node, now: Now) {
        let backpressure = &mut self.sessions.backpressure;
        if backpressure.is_holding {
            node.record_overload(now.time);
        }

        let safe_before = backpressure.safe_upto;
        backpressure.update_safe_upto(node, now.time);
        backpressure.update_window(now.time);

        if backpressure.safe_upto > safe_before && backpressure.is_holding {
            backpressure.is_holding = false;
            // This executes the queues of all blocked sessions, and may hold some of them again.
            self.release(node, now);
        }
    }
}
