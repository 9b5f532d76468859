//! Counts the bytes in clients' send queues, and disconnects clients if all queues together use too
//! much memory. The queued items themselves are outside the core.
//!
//! A session's own limit tolerates a client that is slow for a while, but thousands of stalled
//! clients could still exhaust memory. So there are two server-wide limits:
//!
//! - *Exclusive* bytes, such as responses, are queued for one session, so they add up across
//!   sessions. Near `Limits::answers_bytes`, clients above their fair share are disconnected,
//!   longest stalled first. Clients that read are therefore served whatever others do.
//! - *Shared* bytes, such as timeline entries, are in memory once, however many sessions they are
//!   queued for. A queue's *lag* is the number of shared bytes that the server has queued for
//!   anyone since that queue's oldest item. The largest lag bounds the memory that shared items
//!   use. A client whose lag is near `Limits::lines_bytes` is disconnected.
//!
//! Checking the limits takes a *scan* of all queues. Scans are infrequent, so each enforces a *low
//! water mark* below the limit, which leaves space for the traffic until the next scan.

use super::pending::PendingOutput;
use crate::chat::Chat;
use crate::chat::sessions::Sessions;
use crate::config::Limits;
use crate::io::Severity;
use crate::node::Node;
use crate::types::id::SessionId;

/// Running totals of the bytes that this server has queued, counting each item once. The totals
/// only grow, so queues use them as clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct TrafficCounters {
    /// The exclusive and shared bytes queued so far.
    total: u64,
    /// The shared bytes queued so far.
    shared: u64,
    /// The value of `total` at the last scan.
    total_at_scan: u64,
    /// An upper bound on the shared bytes that the last scan left in the queues.
    unsent_at_scan: u64,
}

/// Whether an item goes to one session, which makes its bytes exclusive, or is shared by several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recipients {
    One,
    Several,
}

impl Recipients {
    pub(crate) const fn of(sessions: &[SessionId]) -> Self {
        if sessions.len() == 1 { Self::One } else { Self::Several }
    }
}

impl TrafficCounters {
    /// Counts an item of `cost` bytes, after it was added to its recipients' queues.
    pub(crate) const fn add(&mut self, cost: usize, to: Recipients) {
        self.total += cost as u64;
        if matches!(to, Recipients::Several) {
            self.shared += cost as u64;
        }
    }
}

/// The byte counts of one session's send queue.
///
/// The lag needs the age of the oldest item, but no age is stored per item. Instead, a *mark* is
/// set at the end of the queue. Once everything before the mark has been sent, all remaining items
/// are newer than the mark, and a new mark is set. So the lag may be overestimated, but stays
/// bounded for a client that keeps up, even if its queue is never empty.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct SessionQueue {
    /// The size of all items in the queue.
    bytes: usize,
    /// An upper bound on the exclusive part of `bytes`.
    exclusive: usize,
    /// The value of `TrafficCounters::total` when bytes were last sent, or when the queue stopped
    /// being empty. The lower it is, the longer the client has been stalled.
    total_at_progress: u64,
    /// A value that `TrafficCounters::shared` had before the oldest item was added.
    shared_at_oldest: u64,
    /// The value of `TrafficCounters::shared` when the mark was set.
    shared_at_mark: u64,
    /// The unsent bytes that precede the mark.
    bytes_before_mark: usize,
}

impl SessionQueue {
    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Counts an item of `cost` bytes that is added to the queue. `traffic` doesn't include it yet.
    pub(crate) fn add(&mut self, traffic: TrafficCounters, cost: usize, to: Recipients) {
        if self.bytes == 0 {
            // An empty queue was neither stalled nor lagging, so both are measured from now on.
            *self = Self {
                total_at_progress: traffic.total,
                shared_at_oldest: traffic.shared,
                shared_at_mark: traffic.shared,
                ..Self::default()
            };
        }

        self.bytes += cost;
        if to == Recipients::One {
            self.exclusive += cost;
        }
    }

    /// Records that the queue's oldest `sent_bytes` have been sent.
    pub(crate) fn take(&mut self, traffic: TrafficCounters, sent_bytes: usize) {
        self.bytes = self.bytes.saturating_sub(sent_bytes);
        // It is unknown which kind of bytes was sent, so assume that the exclusive ones remain.
        self.exclusive = self.exclusive.min(self.bytes);
        self.total_at_progress = traffic.total;

        self.bytes_before_mark = self.bytes_before_mark.saturating_sub(sent_bytes);
        if self.bytes_before_mark == 0 {
            self.shared_at_oldest = self.shared_at_mark;
            self.shared_at_mark = traffic.shared;
            self.bytes_before_mark = self.bytes;
        }
    }

    /// An upper bound on the shared bytes that were queued for anyone since this queue's oldest
    /// item.
    const fn lag(&self, traffic: TrafficCounters) -> u64 {
        if self.bytes == 0 { 0 } else { traffic.shared - self.shared_at_oldest }
    }
}

impl PendingOutput {
    /// An upper bound on a session's exclusive bytes, including those that are held back before
    /// they enter its queue.
    const fn exclusive_bytes(&self) -> usize {
        self.queue.exclusive + self.held_bytes
    }
}

/// A session that has exclusive bytes, and so may be disconnected to free them.
struct Candidate {
    exclusive_bytes: usize,
    /// A copy of its queue's field. The lowest value belongs to the longest stalled client.
    total_at_progress: u64,
    id: SessionId,
}

/// The low water mark of a server-wide limit: three quarters of it.
const fn low_water(limit: usize) -> usize {
    limit / 4 * 3
}

/// Chooses the sessions to disconnect so that at most `allowed_bytes` exclusive bytes remain, and
/// appends them to `to_drop`.
fn choose_stalled(
    mut candidates: Vec<Candidate>,
    allowed_bytes: usize,
    to_drop: &mut Vec<SessionId>,
) {
    let mut remaining_bytes: usize =
        candidates.iter().map(|candidate| candidate.exclusive_bytes).sum();
    if remaining_bytes <= allowed_bytes {
        return;
    }

    // `false` sorts first, so clients above their fair share come first. Within both groups, the
    // longest stalled come first.
    let fair_share = allowed_bytes / candidates.len();
    candidates.sort_unstable_by_key(|candidate| {
        let is_within_share = candidate.exclusive_bytes <= fair_share;
        (is_within_share, candidate.total_at_progress, candidate.id)
    });

    for candidate in candidates {
        if remaining_bytes <= allowed_bytes {
            break;
        }
        remaining_bytes -= candidate.exclusive_bytes;
        to_drop.push(candidate.id);
    }
}

impl Sessions {
    /// Scans all queues if a scan is due. Returns the sessions that have to be disconnected for the
    /// server-wide limits to hold.
    fn scan_queues(&mut self, limits: &Limits) -> Vec<SessionId> {
        // A scan is due when the traffic since the last one reaches an eighth of the smaller limit.
        // That keeps the cost per item low.
        let traffic = self.traffic;
        let scan_interval_bytes = limits.answers_bytes.min(limits.lines_bytes) as u64 / 8;
        if traffic.total - traffic.total_at_scan < scan_interval_bytes {
            return Vec::new();
        }

        let lag_max = low_water(limits.lines_bytes) as u64;
        let queued_bytes: u64 =
            self.all.values().map(|session| session.pending.queue.bytes as u64).sum();
        self.traffic.total_at_scan = traffic.total;
        self.traffic.unsent_at_scan = queued_bytes.min(lag_max);

        // Short queues use little memory, however old their contents are.
        let does_lag_matter = queued_bytes > lag_max;

        let mut to_drop = Vec::new();
        let mut candidates = Vec::new();
        for (&id, session) in &self.all {
            let queue = &session.pending.queue;
            if does_lag_matter && queue.lag(traffic) > lag_max {
                to_drop.push(id);
                continue;
            }

            let exclusive_bytes = session.pending.exclusive_bytes();
            if exclusive_bytes > 0 {
                let total_at_progress = queue.total_at_progress;
                candidates.push(Candidate { exclusive_bytes, total_at_progress, id });
            }
        }

        choose_stalled(candidates, low_water(limits.answers_bytes), &mut to_drop);
        to_drop
    }

    /// Upper bounds on the unsent bytes of all sessions: first the exclusive bytes, then the shared
    /// ones.
    pub(crate) fn unsent_bytes(&self) -> (usize, u64) {
        let exclusive: usize =
            self.all.values().map(|session| session.pending.exclusive_bytes()).sum();

        // The shared bytes have two bounds: the largest lag, and what the last scan left plus all
        // traffic since.
        let traffic = self.traffic;
        let lags = self.all.values().map(|session| session.pending.queue.lag(traffic));
        let largest_lag = lags.max().unwrap_or(0);
        let bound_from_scan = traffic.unsent_at_scan + (traffic.total - traffic.total_at_scan);
        (exclusive, largest_lag.min(bound_from_scan))
    }
}

impl Chat {
    /// Disconnects as many slow clients as the server-wide limits require.
    pub(crate) fn shed_slow_clients(&mut self, node: &mut Node) {
        let to_drop = self.sessions.scan_queues(&node.config.limits);
        if to_drop.is_empty() {
            return;
        }

        let message = format!(
            "disconnected {} clients that are not reading: send queues are full",
            to_drop.len()
        );
        node.log(Severity::Warn, message);
        for id in to_drop {
            self.drop_session(node, id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queue_tracks_lag_while_never_empty() {
        let mut traffic = TrafficCounters::default();
        let mut queue = SessionQueue::default();
        traffic.add(1000, Recipients::Several); // before the session attached
        let mut enqueue_shared = |queue: &mut SessionQueue, cost: usize| {
            queue.add(traffic, cost, Recipients::Several);
            traffic.add(cost, Recipients::Several);
            traffic
        };

        // The client keeps up, so the lag stays within three items.
        for _ in 0..100 {
            let traffic = enqueue_shared(&mut queue, 10);
            // The client reads everything before this item.
            queue.take(traffic, queue.bytes() - 10);
            assert!(queue.lag(traffic) <= 30, "{queue:?}");
        }

        // The client stops reading, so the lag grows with each item.
        for n in 1..=5 {
            let traffic = enqueue_shared(&mut queue, 10);
            assert!((10 * n..=10 * n + 30).contains(&queue.lag(traffic)), "{queue:?}");
        }
        let traffic = enqueue_shared(&mut queue, 10);
        queue.take(traffic, usize::MAX);
        assert_eq!((queue.bytes(), queue.lag(traffic)), (0, 0));
    }

    #[test]
    fn exclusive_bytes_are_never_undercounted() {
        let traffic = TrafficCounters::default();
        let mut queue = SessionQueue::default();
        queue.add(traffic, 10, Recipients::Several);
        queue.add(traffic, 5, Recipients::One);
        queue.take(traffic, 10);
        assert_eq!((queue.bytes(), queue.exclusive), (5, 5));
        queue.add(traffic, 10, Recipients::Several);
        queue.take(traffic, 5);
        assert_eq!(
            (queue.bytes(), queue.exclusive),
            (10, 5),
            "the exclusive item may still be queued"
        );
        queue.take(traffic, 6);
        assert_eq!((queue.bytes(), queue.exclusive), (4, 4));
    }
}
