//! The relay's packet scheduling, without clocks or sockets.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_core::time::Time;

/// The maximum number of queued packets. Further ones are dropped and counted.
pub const QUEUE_MAX: usize = 10_000;

/// How the packets of one path are treated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PathProfile {
    /// The minimum delay.
    pub base: Duration,
    /// The maximum random extra delay.
    pub jitter: Duration,
    /// The percentage of packets that are held back.
    pub held_percent: u64,
    /// The extra delay of those packets.
    pub hold: Duration,
    /// The percentage of packets that are duplicated. Each copy has its own delay.
    pub doubled_percent: u64,
}

impl PathProfile {
    fn draw(&self, rng: &mut Rng) -> Duration {
        let micros = u64::try_from(self.jitter.as_micros()).unwrap_or(u64::MAX);
        let delay = self.base + Duration::from_micros(rng.below(micros.saturating_add(1)));
        if rng.below(100) < self.held_percent { delay + self.hold } else { delay }
    }
}

/// The source and destination addresses of a path.
pub type PathEnds = (Ipv4Addr, Ipv4Addr);

/// The relay's statistics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RelayCounts {
    /// Forwarded packets, including copies.
    pub forwarded: u64,
    /// Their total delay.
    pub delay: Duration,
    /// Those that left after a packet that arrived later.
    pub overtaken: u64,
    /// Packets that were sent twice.
    pub doubled: u64,
    /// Packets dropped because the queue was full.
    pub dropped: u64,
}

impl RelayCounts {
    /// The mean delay.
    pub fn mean(&self) -> Duration {
        self.delay
            .checked_div(u32::try_from(self.forwarded).unwrap_or(u32::MAX))
            .unwrap_or_default()
    }
}

impl std::iter::Sum for RelayCounts {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, one| Self {
            forwarded: sum.forwarded + one.forwarded,
            delay: sum.delay + one.delay,
            overtaken: sum.overtaken + one.overtaken,
            doubled: sum.doubled + one.doubled,
            dropped: sum.dropped + one.dropped,
        })
    }
}

/// A queued packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The sender.
    pub from: SocketAddrV4,
    /// The recipient.
    pub to: SocketAddrV4,
    /// The payload.
    pub bytes: Vec<u8>,
    arrived_at: Time,
    /// The arrival number. A copy has its own.
    number: u64,
}

struct Lane {
    way: PathProfile,
    counts: RelayCounts,
    /// The highest number forwarded so far.
    newest: u64,
}

/// The queued packets of all paths.
pub struct Queue {
    lanes: BTreeMap<PathEnds, Lane>,
    waiting: BTreeMap<(Time, u64), Packet>,
    rng: Rng,
    next: u64,
}

impl Queue {
    /// Creates a queue without any path.
    pub const fn new(seed: u64) -> Self {
        Self { lanes: BTreeMap::new(), waiting: BTreeMap::new(), rng: Rng::new(seed), next: 1 }
    }

    /// Sets how packets between these ends are treated.
    pub fn open(&mut self, ends: PathEnds, way: PathProfile) {
        self.lanes.insert(ends, Lane { way, counts: RelayCounts::default(), newest: 0 });
    }

    /// The counts for each path.
    pub fn counts(&self) -> impl Iterator<Item = (PathEnds, RelayCounts)> {
        self.lanes.iter().map(|(ends, lane)| (*ends, lane.counts))
    }

    /// The number of queued packets.
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Queues a packet. A packet for an unknown path is discarded.
    pub fn push(&mut self, now: Time, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) {
        let Some(lane) = self.lanes.get_mut(&(*from.ip(), *to.ip())) else { return };
        let twice = self.rng.below(100) < lane.way.doubled_percent;
        for copy in 0..=u64::from(twice) {
            if self.waiting.len() >= QUEUE_MAX {
                lane.counts.dropped += 1;
                return;
            }

            lane.counts.doubled += copy;
            let at = now + lane.way.draw(&mut self.rng);
            let number = self.next;
            self.next += 1;
            let packet = Packet { from, to, bytes: bytes.to_vec(), arrived_at: now, number };
            self.waiting.insert((at, number), packet);
        }
    }

    /// When the next one leaves.
    pub fn next_at(&self) -> Option<Time> {
        self.waiting.first_key_value().map(|((at, _), _)| *at)
    }

    /// Removes the next packet that is due.
    pub fn pop(&mut self, now: Time) -> Option<Packet> {
        let first = self.waiting.first_entry().filter(|first| first.key().0 <= now)?;
        let packet = first.remove();
        if let Some(lane) = self.lanes.get_mut(&(*packet.from.ip(), *packet.to.ip())) {
            lane.counts.forwarded += 1;
            lane.counts.delay += now.since(packet.arrived_at);
            lane.counts.overtaken += u64::from(packet.number < lane.newest);
            lane.newest = lane.newest.max(packet.number);
        }
        Some(packet)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);
    const OTHER: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 2);

    const fn ms(ms: u64) -> Time {
        Time::from_micros(ms * 1000)
    }

    const fn way(base: u64, jitter: u64) -> PathProfile {
        PathProfile {
            base: Duration::from_millis(base),
            jitter: Duration::from_millis(jitter),
            held_percent: 0,
            hold: Duration::from_millis(200),
            doubled_percent: 0,
        }
    }

    fn queue(way: PathProfile) -> Queue {
        let mut queue = Queue::new(7);
        queue.open((ONE, OTHER), way);
        queue
    }

    fn push(queue: &mut Queue, now: Time, text: u32) {
        let from = SocketAddrV4::new(ONE, 1);
        let to = SocketAddrV4::new(OTHER, 2);
        queue.push(now, from, to, &text.to_be_bytes());
    }

    /// Drains the queue and returns each packet's departure time and payload.
    fn drain(queue: &mut Queue) -> Vec<(Time, u32)> {
        let mut left = Vec::new();
        while let Some(at) = queue.next_at() {
            let early = Time::from_micros(at.as_micros() - 1);
            assert_eq!(queue.pop(early), None, "nothing leaves too early");
            let packet = queue.pop(at).unwrap();
            assert_eq!((packet.from.port(), packet.to.port()), (1, 2));
            left.push((at, u32::from_be_bytes(packet.bytes.try_into().unwrap())));
        }
        left
    }

    /// Sends this many packets, one per millisecond, and returns the result.
    fn passed(way: PathProfile, count: u32) -> (Vec<(Time, u32)>, RelayCounts) {
        let mut queue = queue(way);
        (0..count).for_each(|n| push(&mut queue, ms(u64::from(n)), n));
        let left = drain(&mut queue);
        (left, queue.counts().map(|(_, counts)| counts).sum())
    }

    #[test]
    fn without_jitter_packets_leave_in_order_each_after_its_delay() {
        let (left, counts) = passed(way(150, 0), 100);
        let expected: Vec<_> = (0..100).map(|n| (ms(u64::from(n) + 150), n)).collect();
        assert_eq!(left, expected);
        let delay = Duration::from_millis(150);
        assert_eq!(
            counts,
            RelayCounts { forwarded: 100, delay: delay * 100, ..RelayCounts::default() }
        );
        assert_eq!(counts.mean(), delay);
        assert_eq!(RelayCounts::default().mean(), Duration::ZERO);
    }

    #[test]
    fn jitter_is_uniform_and_reordering_is_counted() {
        let (left, counts) = passed(way(100, 50), 1000);
        let delays: Vec<_> = left.iter().map(|(at, n)| at.since(ms(u64::from(*n)))).collect();
        let least = delays.iter().min().unwrap();
        let most = delays.iter().max().unwrap();
        assert!((100..103).contains(&least.as_millis()) && (147..=150).contains(&most.as_millis()));
        assert!((123..127).contains(&counts.mean().as_millis()), "{counts:?}");
        let late = (1..left.len()).filter(|i| left[..*i].iter().any(|(_, n)| *n > left[*i].1));
        assert_eq!(counts.overtaken, late.count() as u64);
        assert!(counts.overtaken > 500, "{counts:?}");
        assert_eq!(passed(way(100, 50), 1000).0, left, "a seed draws the same again");
    }

    #[test]
    fn a_share_is_held_and_overtaken_by_the_others() {
        let (left, counts) = passed(PathProfile { held_percent: 10, ..way(5, 0) }, 1000);
        let held = left.iter().filter(|(at, n)| *at == ms(u64::from(*n) + 205)).count();
        assert!((70..130).contains(&held), "{held}");
        let at_once = left.iter().filter(|(at, n)| *at == ms(u64::from(*n) + 5)).count();
        assert_eq!(held + at_once, 1000);
        // Nothing overtakes a packet that is held near the end.
        assert!(counts.overtaken <= held as u64 && counts.overtaken > 50, "{counts:?}");
    }

    #[test]
    fn a_share_is_duplicated() {
        let (left, counts) = passed(PathProfile { doubled_percent: 20, ..way(5, 30) }, 1000);
        assert!((160..240).contains(&counts.doubled), "{counts:?}");
        assert_eq!(
            (left.len() as u64, counts.forwarded),
            (1000 + counts.doubled, counts.forwarded)
        );
        let texts: std::collections::BTreeSet<_> = left.iter().map(|(_, n)| *n).collect();
        assert_eq!(texts.len(), 1000, "nothing is lost");
    }

    #[test]
    fn full_queue_drops_and_counts() {
        let mut queue = queue(way(1000, 0));
        (0..QUEUE_MAX as u32 + 3).for_each(|n| push(&mut queue, ms(0), n));
        let dropped = |queue: &Queue| queue.counts().map(|(_, counts)| counts.dropped).sum::<u64>();
        assert_eq!((queue.len(), dropped(&queue)), (QUEUE_MAX, 3));
        queue.pop(ms(1000)).unwrap();
        push(&mut queue, ms(1000), 1);
        assert_eq!((queue.len(), dropped(&queue)), (QUEUE_MAX, 3));
    }

    #[test]
    fn directions_are_independent_and_unknown_paths_are_dropped() {
        let mut queue = queue(way(100, 0));
        let one = SocketAddrV4::new(ONE, 1);
        let other = SocketAddrV4::new(OTHER, 2);
        queue.push(ms(0), other, one, b"nowhere");
        assert_eq!(queue.len(), 0);
        queue.open((OTHER, ONE), way(300, 0));
        queue.push(ms(0), one, other, b"there");
        queue.push(ms(0), other, one, b"back");
        assert_eq!(queue.next_at(), Some(ms(100)));
        assert_eq!(queue.pop(ms(100)).unwrap().bytes, b"there");
        assert_eq!(queue.next_at(), Some(ms(300)));
        assert_eq!(queue.pop(ms(300)).unwrap().bytes, b"back");
        let means: Vec<_> = queue.counts().map(|(_, counts)| counts.mean().as_millis()).collect();
        assert_eq!(means, [100, 300]);
    }
}
