//! A model of Maelstrom's network. Messages between nodes are delayed, and some are silently lost
//! or blocked by a partition. Messages from and to clients are instant and never lost.
//!
//! As in Maelstrom (`src/maelstrom/net.clj`, `net/checker.clj` and Jepsen's
//! `nemesis/combined.clj`), a message is counted when it is sent, even if it is lost. Partitions
//! are applied on arrival. A message is between servers if neither end is a client.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_core::time::Time;

/// The distribution of the latency between nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Latency {
    /// Always this long.
    Constant(Duration),
    /// Uniform between zero and twice this.
    Uniform(Duration),
    /// Exponentially distributed, with this mean.
    Exponential(Duration),
}

impl Latency {
    fn draw(self, rng: &mut Rng) -> Duration {
        match self {
            Self::Constant(mean) => mean,
            Self::Uniform(mean) => mean.mul_f64(2.0 * unit(rng)),
            Self::Exponential(mean) => mean.mul_f64(-(1.0 - unit(rng)).ln()),
        }
    }

    /// The mean latency.
    pub const fn mean(self) -> Duration {
        match self {
            Self::Constant(mean) | Self::Uniform(mean) | Self::Exponential(mean) => mean,
        }
    }
}

/// A random number in `[0, 1)`.
fn unit(rng: &mut Rng) -> f64 {
    rng.below(1 << 53) as f64 / (1u64 << 53) as f64
}

/// The shape of a partition, with Jepsen's names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PartitionKind {
    /// One node is separated from all others.
    One,
    /// Less than a third is separated from all others.
    MinorityThird,
    /// Two halves.
    Majority,
    /// Every node reaches a majority, and no two reach the same one.
    MajoritiesRing,
}

impl PartitionKind {
    /// All shapes.
    pub const ALL: [Self; 4] =
        [Self::One, Self::MinorityThird, Self::Majority, Self::MajoritiesRing];

    /// The pairs of nodes, in both orders, that cannot reach each other.
    pub fn pairs(self, nodes: usize, rng: &mut Rng) -> BTreeSet<(usize, usize)> {
        let mut order: Vec<usize> = (0..nodes).collect();
        for at in (1..nodes).rev() {
            order.swap(at, rng.below(at as u64 + 1) as usize);
        }

        let split = match self {
            Self::One => 1,
            Self::MinorityThird => nodes.saturating_sub(1) / 3,
            Self::Majority | Self::MajoritiesRing => nodes / 2,
        };
        let heard = |a: usize, b: usize| {
            if self != Self::MajoritiesRing {
                return (a < split) == (b < split);
            }
            let apart = a.abs_diff(b);
            apart.min(nodes - apart) <= (nodes / 2).div_ceil(2)
        };
        let all = (0..nodes).flat_map(|a| (0..nodes).map(move |b| (a, b)));
        all.filter(|(a, b)| !heard(*a, *b)).map(|(a, b)| (order[a], order[b])).collect()
    }
}

/// A network's traffic counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct TrafficCounts {
    /// Messages sent between nodes, including lost ones.
    pub servers: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Messages sent by or to clients.
    pub clients: u64,
    /// Messages between nodes that did not arrive.
    pub lost: u64,
}

/// A message in flight to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The index of the sending node, or `None` for a client.
    pub from: Option<usize>,
    /// The index of the receiving node.
    pub to: usize,
    /// The text.
    pub text: String,
}

/// The network.
pub struct Network {
    latency: Latency,
    /// The loss between nodes, in parts per million.
    loss_ppm: u64,
    cut: BTreeSet<(usize, usize)>,
    in_flight: BTreeMap<(Time, u64), Packet>,
    sent: u64,
    traffic: TrafficCounts,
    rng: Rng,
}

impl Network {
    /// Creates a network without partitions.
    pub const fn new(latency: Latency, loss_ppm: u64, rng: Rng) -> Self {
        Self {
            latency,
            loss_ppm,
            cut: BTreeSet::new(),
            in_flight: BTreeMap::new(),
            sent: 0,
            traffic: TrafficCounts { servers: 0, bytes: 0, clients: 0, lost: 0 },
            rng,
        }
    }

    /// Sends a message.
    pub fn send(&mut self, now: Time, packet: Packet) {
        let between_nodes = packet.from.is_some();
        if between_nodes {
            self.traffic.servers += 1;
            self.traffic.bytes += packet.text.len() as u64 + 1;
        } else {
            self.traffic.clients += 1;
        }

        if between_nodes && self.rng.below(1_000_000) < self.loss_ppm {
            self.traffic.lost += 1;
            return;
        }

        let delay = if between_nodes { self.latency.draw(&mut self.rng) } else { Duration::ZERO };
        self.sent += 1;
        self.in_flight.insert((now + delay, self.sent), packet);
    }

    /// Counts a node's answer to a client.
    pub const fn answered(&mut self) {
        self.traffic.clients += 1;
    }

    /// Returns the next message that has arrived by now.
    pub fn arrive(&mut self, now: Time) -> Option<Packet> {
        while let Some(first) = self.in_flight.first_entry() {
            if first.key().0 > now {
                return None;
            }
            let line = first.remove();
            if line.from.is_none_or(|from| !self.cut.contains(&(from, line.to))) {
                return Some(line);
            }
            self.traffic.lost += 1;
        }
        None
    }

    /// When the next message arrives.
    pub fn next_arrival(&self) -> Option<Time> {
        self.in_flight.first_key_value().map(|((at, _), _)| *at)
    }

    /// Blocks exactly these pairs of nodes.
    pub fn cut(&mut self, pairs: BTreeSet<(usize, usize)>) {
        self.cut = pairs;
    }

    /// The traffic so far.
    pub const fn traffic(&self) -> TrafficCounts {
        self.traffic
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(from: Option<usize>, to: usize) -> Packet {
        Packet { from, to, text: "x".into() }
    }

    fn network(loss_ppm: u64) -> Network {
        Network::new(Latency::Constant(Duration::from_millis(100)), loss_ppm, Rng::new(1))
    }

    #[test]
    fn only_messages_between_nodes_are_delayed() {
        let mut network = network(0);
        let start = Time::from_micros(0);
        network.send(start, line(Some(1), 0));
        network.send(start, line(None, 0));
        assert_eq!(network.arrive(start), Some(line(None, 0)));
        assert_eq!(network.arrive(start + Duration::from_millis(99)), None);
        let due = start + Duration::from_millis(100);
        assert_eq!(network.next_arrival(), Some(due));
        assert_eq!(network.arrive(due), Some(line(Some(1), 0)));
        let carried = network.traffic();
        assert_eq!((carried.servers, carried.clients, carried.lost), (1, 1, 0));
    }

    #[test]
    fn lost_message_counts_as_sent() {
        let mut network = network(1_000_000);
        network.send(Time::from_micros(0), line(Some(1), 0));
        assert_eq!(network.next_arrival(), None);
        assert_eq!((network.traffic().servers, network.traffic().lost), (1, 1));
    }

    #[test]
    fn partition_applies_on_arrival() {
        let mut network = network(0);
        let start = Time::from_micros(0);
        let due = start + Duration::from_millis(100);
        network.send(start, line(Some(1), 0));
        network.cut(BTreeSet::from([(1, 0), (0, 1)]));
        network.send(start, line(None, 0));
        network.send(start, line(Some(2), 0));
        assert_eq!(network.arrive(due), Some(line(None, 0)));
        assert_eq!(network.arrive(due), Some(line(Some(2), 0)));
        assert_eq!(network.arrive(due), None);
        assert_eq!(network.traffic().lost, 1);
    }

    #[test]
    fn partitions_are_symmetric_with_expected_sizes() {
        for seed in 0..20 {
            for (cut, most_cut) in [
                (PartitionKind::One, 24),
                (PartitionKind::MinorityThird, 17),
                (PartitionKind::Majority, 13),
                (PartitionKind::MajoritiesRing, 12),
            ] {
                let pairs = cut.pairs(25, &mut Rng::new(seed));
                assert!(pairs.iter().all(|(a, b)| a != b && pairs.contains(&(*b, *a))), "{cut:?}");
                let most = (0..25).map(|n| pairs.iter().filter(|(a, _)| *a == n).count()).max();
                assert_eq!(most, Some(most_cut), "{cut:?}");
            }
        }
    }
}
