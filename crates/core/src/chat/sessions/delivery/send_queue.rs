//! Send queue accounting and backpressure, per client and server-wide.
//!
//! A session's limits tolerate a temporarily slow client, but thousands of stalled clients could
//! still exhaust memory, so there are also server-wide limits. When those are reached, clients
//! above their fair share are disconnected, longest stalled first. Clients that read are therefore
//! served whatever others do.
//!
//! A response is built for one client, so response sizes add up. A timeline entry is in memory
//! once, however many clients it is queued for, so what counts is the traffic since the oldest
//! unsent entry.

use super::pending::PendingOutput;
use crate::chat::Chat;
use crate::chat::sessions::Sessions;
use crate::config::Limits;
use crate::io::Severity;
use crate::node::Node;
use crate::types::id::SessionId;

/// The total bytes queued so far, counting each item once. This is the clock by which stalled
/// clients are detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct TrafficCounters {
    all: u64,
    /// The part of it that was entries for more than one client.
    entry_bytes: u64,
    /// The value of `all` at the last scan of all queues.
    last_scan: u64,
    /// An upper bound on the entry bytes queued at that time.
    waited: u64,
}

/// Whether an item goes to one session or several.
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
    /// Counts an item after it was added to the queues.
    pub(crate) const fn add(&mut self, cost: usize, to: Recipients) {
        self.all += cost as u64;
        if matches!(to, Recipients::Several) {
            self.entry_bytes += cost as u64;
        }
    }
}

/// The accounting of one session's unsent output.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct SessionQueue {
    bytes: usize,
    /// An upper bound on the bytes that are queued for this session alone.
    alone: usize,
    /// The value of `TrafficCounters::all` when the queue last drained or became non-empty.
    drained_at: u64,
    /// Everything in the queue was added after `TrafficCounters::lines` had this value.
    oldest: u64,
    /// Everything but the first `before_mark` bytes was added after it had this value.
    mark: u64,
    before_mark: usize,
}

impl SessionQueue {
    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn add(&mut self, traffic: TrafficCounters, cost: usize, to: Recipients) {
        if self.bytes == 0 {
            let taken_at = traffic.all;
            let now = traffic.entry_bytes;
            *self = Self { drained_at: taken_at, oldest: now, mark: now, ..Self::default() };
        }

        self.bytes += cost;
        if to == Recipients::One {
            self.alone += cost;
        }
    }

    /// Accounts for this many bytes sent, oldest first.
    pub(crate) fn take(&mut self, traffic: TrafficCounters, bytes: usize) {
        self.bytes = self.bytes.saturating_sub(bytes);
        self.alone = self.alone.min(self.bytes);
        self.drained_at = traffic.all;
        self.before_mark = self.before_mark.saturating_sub(bytes);
        if self.before_mark == 0 {
            self.oldest = self.mark;
            self.mark = traffic.entry_bytes;
            self.before_mark = self.bytes;
        }
    }

    /// The bytes of entries delivered since the oldest item in the queue.
    const fn lag(&self, traffic: TrafficCounters) -> u64 {
        if self.bytes == 0 { 0 } else { traffic.entry_bytes - self.oldest }
    }
}

impl PendingOutput {
    /// An upper bound on the queued and held bytes that belong to this session alone.
    const fn alone(&self) -> usize {
        self.queue.alone + self.held_bytes
    }
}

/// The response bytes that may remain after stalled clients are disconnected.
const fn answers_low_water(limits: &Limits) -> usize {
    limits.answers_bytes / 4 * 3
}

impl Sessions {
    /// The sessions to disconnect so that the server-wide limits hold. It scans only after each
    /// eighth of the smaller limit in traffic, which keeps the cost per item low.
    fn overdue(&mut self, limits: &Limits) -> Vec<SessionId> {
        let traffic = self.traffic;
        let step = limits.answers_bytes.min(limits.lines_bytes) as u64 / 8;
        if traffic.all - traffic.last_scan < step {
            return Vec::new();
        }
        let lag_max = limits.lines_bytes as u64 / 4 * 3;

        // Short queues pin little memory, however old their contents are.
        let waits =
            self.all.values().map(|session| session.pending.queue.bytes as u64).sum::<u64>();
        self.traffic.last_scan = traffic.all;
        self.traffic.waited = waits.min(lag_max);

        let mut overdue = Vec::new();
        let mut others = Vec::new();
        let mut bytes = 0;
        for (id, session) in &self.all {
            if waits > lag_max && session.pending.queue.lag(traffic) > lag_max {
                overdue.push(*id);
                continue;
            }

            let answers = session.pending.alone();
            if answers > 0 {
                bytes += answers;
                others.push((answers, session.pending.queue.drained_at, *id));
            }
        }

        if bytes > answers_low_water(limits) {
            // Clients within their fair share go last.
            let part = answers_low_water(limits) / others.len();
            others
                .sort_unstable_by_key(|(answers, taken_at, id)| (*answers <= part, *taken_at, *id));
            for (answers, _, id) in others {
                if bytes <= answers_low_water(limits) {
                    break;
                }
                bytes -= answers;
                overdue.push(id);
            }
        }
        overdue
    }

    /// Upper bounds on the unsent bytes of responses and of entries, counting each entry once.
    pub(crate) fn unsent_bytes(&self) -> (usize, u64) {
        let answers = self.all.values().map(|session| session.pending.alone());
        let lag = self.all.values().map(|session| session.pending.queue.lag(self.traffic)).max();
        let since = self.traffic.waited + (self.traffic.all - self.traffic.last_scan);
        (answers.sum(), lag.unwrap_or(0).min(since))
    }
}

impl Chat {
    /// Enforces the server-wide queue limits.
    pub(crate) fn shed_slow_clients(&mut self, node: &mut Node) {
        let overdue = self.sessions.overdue(&node.config.limits);
        if overdue.is_empty() {
            return;
        }

        let message = format!(
            "disconnected {} clients that are not reading: send queues are full",
            overdue.len()
        );
        node.log(Severity::Warn, message);
        for id in overdue {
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
        let mut show = |queue: &mut SessionQueue, cost: usize| {
            queue.add(traffic, cost, Recipients::Several);
            traffic.add(cost, Recipients::Several);
            traffic
        };
        for _ in 0..100 {
            let traffic = show(&mut queue, 10);
            // The client reads everything before this item.
            queue.take(traffic, queue.bytes() - 10);
            assert!(queue.lag(traffic) <= 30, "{queue:?}");
        }
        for n in 1..=5 {
            let traffic = show(&mut queue, 10);
            assert!((10 * n..=10 * n + 30).contains(&queue.lag(traffic)), "{queue:?}");
        }
        let traffic = show(&mut queue, 10);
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
        assert_eq!((queue.bytes(), queue.alone), (5, 5));
        queue.add(traffic, 10, Recipients::Several);
        queue.take(traffic, 5);
        assert_eq!((queue.bytes(), queue.alone), (10, 5), "it may be among what is left");
        queue.take(traffic, 6);
        assert_eq!((queue.bytes(), queue.alone), (4, 4));
    }
}
