//! The list of faults that a round can inject. Each declares which others it is compatible with,
//! picks its victims and parameters at random, and becomes a [`FaultInjection`], which injects it,
//! waits for its effect, heals it and proves that it happened.

use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_simulations::history::{History, Server};

use super::faults::{clock, disks, links, power, processes, relayed};
use super::recorder::Recorder;
use super::report::table::Row;
use super::testbed::Testbed;

/// A fault that can be injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// A server is killed and started again.
    Kill,
    /// All servers are killed at once and started again.
    KillAll,
    /// A server's process is paused for a while.
    Stop,
    /// All servers are drained and restarted, one after another.
    RollingRestart,
    /// Two servers cannot reach each other.
    CutPair,
    /// A server cannot receive from another, but can send to it.
    CutOneWay,
    /// A minority of the servers and their clients are partitioned from the rest.
    Isolate,
    /// Packets are lost between some servers, and between a server and its clients.
    Loss,
    /// A server's bandwidth is limited.
    Narrow,
    /// A server has high latency to one or all of the others.
    Far,
    /// Packets are reordered and some are duplicated.
    Reorder,
    /// A server's data is deleted, and it returns as a new server.
    Wipe,
    /// A copy of a server's data folder is started beside the original.
    Copy,
    /// A server's data folder is rolled back to an older state, and later wiped.
    Rollback,
    /// A server's disk is full.
    FullDisk,
    /// A server's clock is wrong.
    Clock,
    /// The power fails everywhere at once, and unsynced data is lost.
    Power,
    /// A server's disk fails while it runs.
    DeadDisk,
}

/// What a fault affects, which determines its compatibility with others.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FaultImpact {
    /// The delivery or timing of packets.
    Packets,
    /// Links between servers.
    Links,
    /// A process.
    Process,
    /// All processes.
    Processes,
    /// A disk.
    Disk,
    /// Free space on a disk.
    DiskSpace,
    /// Nothing, as long as all other servers are available.
    NeedsAllServers,
}

impl Fault {
    /// All faults.
    pub const ALL: [Self; 18] = [
        Self::Kill,
        Self::KillAll,
        Self::Stop,
        Self::RollingRestart,
        Self::CutPair,
        Self::CutOneWay,
        Self::Isolate,
        Self::Loss,
        Self::Narrow,
        Self::Far,
        Self::Reorder,
        Self::Wipe,
        Self::Copy,
        Self::Rollback,
        Self::FullDisk,
        Self::Clock,
        Self::Power,
        Self::DeadDisk,
    ];

    /// Its name, as on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::KillAll => "kill-all",
            Self::Stop => "stop",
            Self::RollingRestart => "rolling-restart",
            Self::CutPair => "cut-pair",
            Self::CutOneWay => "cut-one-way",
            Self::Isolate => "isolate",
            Self::Loss => "loss",
            Self::Narrow => "narrow",
            Self::Far => "far",
            Self::Reorder => "reorder",
            Self::Wipe => "wipe",
            Self::Copy => "copy",
            Self::Rollback => "rollback",
            Self::FullDisk => "full-disk",
            Self::Clock => "clock",
            Self::Power => "power",
            Self::DeadDisk => "dead-disk",
        }
    }

    const fn impact(self) -> FaultImpact {
        match self {
            Self::Kill | Self::Stop => FaultImpact::Process,
            Self::KillAll => FaultImpact::Processes,
            Self::CutPair | Self::CutOneWay | Self::Isolate => FaultImpact::Links,
            Self::Loss | Self::Narrow | Self::Far | Self::Reorder => FaultImpact::Packets,
            Self::Wipe | Self::Rollback => FaultImpact::Disk,
            Self::FullDisk => FaultImpact::DiskSpace,
            // Other servers must detect a wrong clock or a copy, a drain waits for them, and
            // dedicated disks are given to one server after another.
            Self::RollingRestart | Self::Copy | Self::Clock | Self::Power | Self::DeadDisk => {
                FaultImpact::NeedsAllServers
            }
        }
    }

    /// Whether chatty's guarantees hold under both faults at once, and both have a visible effect.
    /// Only one disk is lost at a time (`docs/operate/guarantees.md`), and faults that peers must detect
    /// need those peers.
    pub fn is_compatible_with(self, other: Self) -> bool {
        if self == other {
            return false;
        }

        let first = self.min(other);
        let second = self.max(other);
        match (first.impact(), second.impact()) {
            // A limited link may carry less than is sent. A drain, which waits for every disk, then
            // never ends, and a server that cannot hear the original mistakes its copy for a
            // restart. A server that receives nothing writes nothing, so no disk failure shows.
            // It also loses links, as in a partition, so it cannot compare its clock with a majority.
            // There is only one relay.
            _ if matches!(
                (first, second),
                (Self::RollingRestart, Self::Narrow)
                    | (Self::Narrow, Self::Copy | Self::Clock | Self::DeadDisk)
                    | (Self::Far, Self::Reorder)
            ) =>
            {
                false
            }
            (FaultImpact::Packets, _) | (_, FaultImpact::Packets) => true,
            (FaultImpact::NeedsAllServers, _) | (_, FaultImpact::NeedsAllServers) => false,
            // If its peers are partitioned or dead, nobody detects a rolled-back disk.
            (FaultImpact::Links | FaultImpact::Processes, FaultImpact::Disk) => {
                second != Self::Rollback
            }
            // A killed server may have no space to start.
            (FaultImpact::Processes, FaultImpact::DiskSpace) => false,
            (FaultImpact::Process, FaultImpact::Processes)
            | (FaultImpact::Processes, FaultImpact::Process) => false,
            (FaultImpact::Disk, FaultImpact::Disk) => false,
            (FaultImpact::Disk, FaultImpact::DiskSpace) => first == Self::Wipe,
            _ => true,
        }
    }

    /// Whether a change of the roster may have to wait until this fault has ended.
    pub fn can_block_roster_changes(self) -> bool {
        self == Self::Narrow || matches!(self.impact(), FaultImpact::Links | FaultImpact::DiskSpace)
    }

    /// The order in which a round injects its faults. Processes die after links have become lossy,
    /// not before.
    pub fn rank(self) -> usize {
        match self.impact() {
            FaultImpact::Packets => 0,
            FaultImpact::Links => 1,
            FaultImpact::Disk | FaultImpact::DiskSpace | FaultImpact::NeedsAllServers => 2,
            FaultImpact::Process | FaultImpact::Processes => 3,
        }
    }

    /// Picks the fault's victims and parameters at random.
    pub fn draw(self, rng: &mut FaultRng) -> Box<dyn FaultInjection> {
        match self {
            Self::Kill => Box::new(processes::Kill::draw(rng)),
            Self::KillAll => Box::new(processes::KillAll::draw(rng)),
            Self::Stop => Box::new(processes::Stop::draw(rng)),
            Self::RollingRestart => Box::new(processes::RollingRestart::default()),
            Self::CutPair => Box::new(links::Cut::draw_pair(rng)),
            Self::CutOneWay => Box::new(links::Cut::draw_one_way(rng)),
            Self::Isolate => Box::new(links::Isolate::draw(rng)),
            Self::Loss => Box::new(links::Loss::draw(rng)),
            Self::Narrow => Box::new(links::BandwidthFault::draw(rng)),
            Self::Far => Box::new(relayed::HighLatency::draw(rng)),
            Self::Reorder => Box::new(relayed::Reorder::draw(rng)),
            Self::Wipe => Box::new(disks::Wipe::draw(rng)),
            Self::Copy => Box::new(disks::DuplicateServer::draw(rng)),
            Self::Rollback => Box::new(disks::Rollback::draw(rng)),
            Self::FullDisk => Box::new(disks::FullDisk::draw(rng)),
            Self::Clock => Box::new(clock::Skew::draw(rng)),
            Self::Power => Box::new(power::Power::draw(rng)),
            Self::DeadDisk => Box::new(power::DeadDisk::draw(rng)),
        }
    }
}

/// Picks victims and parameters for the faults of one round.
#[derive(Debug)]
pub struct FaultRng {
    rng: Rng,
    /// The servers that no fault of the round has claimed yet, in random order.
    victims: Vec<Server>,
    servers: usize,
    longest: Duration,
}

impl FaultRng {
    /// For this many servers, and faults that last at most this long.
    pub fn new(seed: u64, servers: usize, longest: Duration) -> Self {
        let mut rng = Self { rng: Rng::new(seed), victims: Vec::new(), servers, longest };
        rng.victims = rng.shuffled();
        rng
    }

    /// How many servers there are.
    pub const fn servers(&self) -> usize {
        self.servers
    }

    /// A server that no other fault of the round has claimed, as long as there is one.
    pub fn victim(&mut self) -> Server {
        self.victims.pop().unwrap_or_default()
    }

    /// All servers in random order.
    pub fn shuffled(&mut self) -> Vec<Server> {
        let mut order: Vec<_> = (0..self.servers).collect();
        shuffle(&mut order, &mut self.rng);
        order
    }

    /// A number in `from..to`.
    pub fn number(&mut self, from: u64, to: u64) -> u64 {
        from + self.rng.below(to.saturating_sub(from))
    }

    /// True once in this many times.
    pub const fn one_in(&mut self, n: u64) -> bool {
        self.rng.one_in(n)
    }

    /// A duration in this range of milliseconds, capped at the maximum fault duration.
    pub fn millis(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_millis(self.number(from, to)).min(self.longest)
    }
}

/// Shuffles a slice.
pub fn shuffle<T>(all: &mut [T], rng: &mut Rng) {
    for n in (1..all.len()).rev() {
        all.swap(n, rng.below(n as u64 + 1) as usize);
    }
}

/// The round that a fault is injected into.
pub struct RoundContext<'a> {
    /// The servers.
    pub stage: &'a mut Testbed,
    /// Records the history.
    pub recorder: &'a Recorder,
    /// A timestamped, human-readable log of actions and observations.
    pub notes: Vec<String>,
}

impl RoundContext<'_> {
    /// Logs an action or an observation.
    pub fn note(&mut self, what: impl std::fmt::Display) {
        let micros = self.recorder.now().as_micros();
        self.notes.push(format!("{}.{:03} s {what}", micros / 1_000_000, micros / 1000 % 1000));
    }
}

/// A fault with its victims and parameters. A round injects it, waits for its effect, lets it last
/// and heals it. An error in any step is a finding, just like a violated guarantee.
pub trait FaultInjection {
    /// Describes the fault and its victims.
    fn describe(&self) -> String;

    /// Sets up what the fault needs, before any fault of the round is injected.
    ///
    /// # Errors
    /// What went wrong.
    fn prepare(&mut self, _context: &mut RoundContext<'_>) -> Result<(), String> {
        Ok(())
    }

    /// Injects the fault.
    ///
    /// # Errors
    /// What went wrong.
    fn inject(&mut self, context: &mut RoundContext<'_>) -> Result<(), String>;

    /// Waits until the fault and its required consequences are visible.
    ///
    /// # Errors
    /// What did not appear.
    fn wait_for_effect(&mut self, context: &mut RoundContext<'_>) -> Result<(), String>;

    /// How long it lasts after it has taken effect.
    fn duration(&self) -> Duration;

    /// Heals the fault and returns the evidence that it happened.
    ///
    /// # Errors
    /// What did not heal, or that there is no evidence.
    fn heal(&mut self, context: &mut RoundContext<'_>) -> Result<String, String>;

    /// Whether it can be healed only after the other faults.
    fn ends_last(&self) -> bool {
        false
    }

    /// Whether a majority of the servers stays linked and writable, so that messages are
    /// acknowledged as `replicated` meanwhile.
    fn leaves_majority(&self) -> bool {
        true
    }

    /// Whether a client that loses its server can fail over meanwhile.
    fn allows_failover(&self) -> bool {
        true
    }

    /// How much longer than its duration it slowed down a server, while the round waited for another
    /// fault. Clients stay with a slow server that still responds, so they may wait that much longer.
    fn slowdown_overrun(&self) -> Duration {
        Duration::ZERO
    }

    /// Returns what clients received that they must not have under this fault.
    fn check_history(&self, _history: &History) -> Vec<String> {
        Vec::new()
    }

    /// The table cells for rounds with only this fault.
    fn cells(&self) -> Row {
        Row::new()
    }
}
