//! The results of a run: its cost, and how fast values reached every node.

use std::fmt;
use std::time::Duration;

use chatty_core::time::Time;

use super::clients::{Clients, stable_after};
use super::network::{PartitionKind, TrafficCounts};

/// A partition that has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HealedPartition {
    /// Its shape.
    pub cut: PartitionKind,
    /// When it started.
    pub began: Time,
    /// When it ended.
    pub healed: Time,
    /// How long the network stayed healthy afterwards.
    pub healthy_for: Duration,
    /// How long after the heal all previously known values were on every node.
    pub stable: Duration,
}

/// The results of a run.
#[derive(Clone, Debug)]
pub struct Report {
    /// The number of nodes.
    pub nodes: usize,
    /// Broadcasts started.
    pub broadcasts: u64,
    /// Reads started, including the final ones.
    pub reads: u64,
    /// The network's traffic.
    pub traffic: TrafficCounts,
    /// Values that were acknowledged or read, but are missing from some node at the end.
    pub lost: Vec<u64>,
    /// The number of values that were never observed and are nowhere at the end.
    pub unknown: usize,
    /// For each value, the time from its acknowledgement until every node had it, ascending. Empty
    /// if only reads can observe that.
    pub everywhere: Vec<Duration>,
    /// The same latencies as measured by the workload's reads, like Maelstrom's `stable-latencies`.
    pub by_reads: Vec<Duration>,
    /// The partitions.
    pub cuts: Vec<HealedPartition>,
    /// Operations without an answer.
    pub timed_out: u64,
    /// Invalid answers and the nodes' warnings.
    pub errors: Vec<String>,
}

impl Report {
    /// Builds the report from the clients' observations.
    pub fn new(
        nodes: usize,
        clients: &Clients,
        traffic: TrafficCounts,
        cuts: Vec<HealedPartition>,
    ) -> Self {
        let (broadcasts, reads) = clients.operations();
        let outcomes = clients.statuses();
        let known = |status: &super::clients::ValueStatus| status.known.is_some();
        let lost = outcomes.iter().filter(|(_, f)| f.finals < nodes && (known(f) || f.finals > 0));
        let lost = lost.map(|(value, _)| *value).collect();
        let mut by_reads: Vec<Duration> = outcomes.values().filter_map(stable_after).collect();
        by_reads.sort_unstable();

        Self {
            nodes,
            broadcasts,
            reads,
            traffic,
            lost,
            unknown: outcomes.values().filter(|f| !known(f) && f.finals == 0).count(),
            everywhere: Vec::new(),
            by_reads,
            cuts,
            timed_out: clients.timed_out(),
            errors: clients.errors().to_vec(),
        }
    }

    /// Messages between nodes per client operation.
    pub fn messages_per_op(&self) -> f64 {
        self.traffic.servers as f64 / (self.broadcasts + self.reads).max(1) as f64
    }

    /// The given percentile of sorted durations, or zero if there are none.
    pub fn quantile(durations: &[Duration], percent: usize) -> Duration {
        let at = (durations.len() * percent).div_ceil(100).saturating_sub(1);
        durations.get(at).copied().unwrap_or_default()
    }

    /// The longest recovery among the heals that were followed by at least `whole` without a
    /// partition.
    pub fn slowest_heal(&self, whole: Duration) -> Option<Duration> {
        self.cuts.iter().filter(|cut| cut.healthy_for >= whole).map(|cut| cut.stable).max()
    }

    /// Whether nothing was lost and every answer was valid.
    pub fn is_correct(&self) -> bool {
        self.lost.is_empty() && self.errors.is_empty() && self.timed_out == 0
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = |duration: Duration| duration.as_secs_f64() * 1000.0;
        writeln!(
            f,
            "{} nodes, {} operations ({} broadcasts, {} reads), {} unanswered",
            self.nodes,
            self.broadcasts + self.reads,
            self.broadcasts,
            self.reads,
            self.timed_out
        )?;

        writeln!(
            f,
            "{} messages between nodes ({} lost on the way), {:.2} an operation, {:.0} bytes each",
            self.traffic.servers,
            self.traffic.lost,
            self.messages_per_op(),
            self.traffic.bytes as f64 / self.traffic.servers.max(1) as f64
        )?;

        for (what, durations) in
            [("on every node", &self.everywhere), ("stable by the reads", &self.by_reads)]
        {
            if !durations.is_empty() {
                let [median, p95, p99, most] =
                    [50, 95, 99, 100].map(|percent| ms(Self::quantile(durations, percent)));
                writeln!(
                    f,
                    "{what} after {median:.0} ms (median), {p95:.0} (95 %), {p99:.0} (99 %), \
                     {most:.0} ms (most)"
                )?;
            }
        }

        for cut in &self.cuts {
            writeln!(
                f,
                "cut {:?} of {:.1} s, whole for {:.1} s: stable {:.0} ms after the heal",
                cut.cut,
                cut.healed.since(cut.began).as_secs_f64(),
                cut.healthy_for.as_secs_f64(),
                ms(cut.stable)
            )?;
        }

        for wrong in &self.errors {
            writeln!(f, "WRONG: {wrong}")?;
        }
        write!(f, "{} values lost, {} never acknowledged", self.lost.len(), self.unknown)?;
        if self.lost.is_empty() { Ok(()) } else { write!(f, ": {:?}", self.lost) }
    }
}
