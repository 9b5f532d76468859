//! The state that the model checker explores: each server's real broadcast and disk, and the frames
//! in flight. It is cloned for every step, so it holds nothing else.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use chatty_core::config::Config;
use chatty_core::id::{LinkId, Log, Origin, ServerName};
use chatty_core::node::broadcast::{Broadcast, Timer};
use chatty_core::node::clock::Clock;
use chatty_core::wire::frame::{Class, Frame};

use crate::environment::disk::Disk;
use crate::server::name_of_server;

/// The frame classes used here. Order is preserved within a class.
pub(super) const CLASSES: [Class; 3] = [Class::Control, Class::Live, Class::CatchUp];

/// A 64-bit hash that is stable across runs.
pub(super) fn fingerprint(value: impl Hash) -> u64 {
    ahash::RandomState::with_seeds(1, 2, 3, 4).hash_one(value)
}

/// One step of the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A client of this server sends a message.
    Send(usize),
    /// The next frame of a class arrives at one end of a link.
    Deliver(Pair, usize, Class),
    /// The batch that a server is writing reaches its disk.
    Synced(usize),
    /// A timer of a server fires.
    Fire(usize, Timer),
    /// A server crashes, and the batch being written is on its disk.
    CrashAfterWrite(usize),
    /// A server crashes, and everything not on its disk is lost.
    Crash(usize),
    /// A crashed server starts as a new run.
    Start(usize),
    /// A link breaks. Everything sent from now on is lost.
    Cut(Pair),
    /// One end notices the break. Frames that had not arrived are lost.
    Notice(Pair, usize),
    /// Two servers connect.
    Connect(Pair),
}

/// Two servers, the lower index first.
pub type Pair = (usize, usize);

/// A state of the model. Two states with the same fingerprint behave identically.
#[derive(Clone)]
pub struct Cluster {
    pub(super) servers: Vec<Server>,
    pub(super) links: BTreeMap<Pair, Arc<ModelLink>>,
    /// The remaining budget of messages and faults.
    pub(super) budget: Budget,
    /// The invariant that the step into this state violated.
    pub(super) violation: Option<Arc<str>>,
}

/// How many more times each bounded action may happen.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Budget {
    /// The messages left to send, per server.
    pub(super) sends: Vec<u8>,
    pub(super) crashes: u8,
    /// The server that will crash, if that is fixed in advance.
    pub(super) victim: Option<usize>,
    pub(super) cuts: u8,
    /// Timers that fire before what they wait for could arrive.
    pub(super) early_timers: u8,
    /// Digest comparisons other than those of new links.
    pub(super) digests: u8,
}

/// A server.
#[derive(Clone)]
pub(super) struct Server {
    pub(super) run: Option<Arc<Run>>,
    pub(super) disk: Arc<Disk>,
    /// How many times it started.
    pub(super) starts: u8,
    /// The log and sequence number of each message that it sent, in order.
    pub(super) sent: Arc<Vec<(Log, u64)>>,
    pub(super) server_name: ServerName,
    fingerprint: u64,
    /// Whether it has changed since the fingerprint was computed.
    changed: bool,
}

/// A run of a server: the state that a crash loses.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Run {
    pub(super) broadcast: Broadcast,
    pub(super) clock: Clock,
    pub(super) config: Arc<Config>,
    /// How many links it has had.
    pub(super) links: u64,
}

impl Run {
    pub(super) fn origin(&self) -> Origin {
        self.config.me.origin
    }
}

impl Server {
    pub(super) fn new(n: usize) -> Self {
        Self {
            run: None,
            disk: Arc::new(Disk::default()),
            starts: 0,
            sent: Arc::new(Vec::new()),
            server_name: name_of_server(n),
            fingerprint: 0,
            changed: true,
        }
    }

    /// Call this after modifying the server. [`Self::update_fingerprint`] then recomputes the
    /// fingerprint.
    pub(super) const fn mark_changed(&mut self) {
        self.changed = true;
    }

    /// Recomputes the fingerprint if the server has changed.
    pub(super) fn update_fingerprint(&mut self) {
        if std::mem::take(&mut self.changed) {
            let run = self.run.as_ref().map(|run| (&run.broadcast, &run.clock, run.links));
            self.fingerprint = fingerprint((run, &self.disk, self.starts, &self.sent));
        }
    }

    pub(super) fn broadcast(&self) -> Option<&Broadcast> {
        self.run.as_ref().map(|run| &run.broadcast)
    }

    pub(super) fn origin(&self) -> Option<Origin> {
        self.run.as_ref().map(|run| run.origin())
    }
}

/// A connection between two servers.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct ModelLink {
    /// Each end's ID for the link. It only orders that end's own links.
    pub(super) ids: [LinkId; 2],
    /// Whether frames still get through.
    pub(super) intact: bool,
    /// Which ends think it is up.
    pub(super) up: [bool; 2],
    /// The frames in flight to each end, per class.
    pub(super) to: [[VecDeque<InFlightFrame>; 3]; 2],
}

impl ModelLink {
    pub(super) fn new(links: [LinkId; 2]) -> Self {
        Self { ids: links, intact: true, up: [true, true], to: Default::default() }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.to.iter().flatten().all(VecDeque::is_empty)
    }

    /// Whether its ends are still comparing digests.
    pub(super) fn is_comparing(&self) -> bool {
        let mut letters = self.to.iter().flatten().flatten();
        letters.any(|letter| matches!(&*letter.frame, Frame::Digest(_)))
    }
}

/// A frame in flight.
#[derive(Clone)]
pub(super) struct InFlightFrame {
    pub(super) frame: Arc<Frame>,
    pub(super) cost: usize,
    fingerprint: u64,
}

impl InFlightFrame {
    pub(super) fn new(frame: Arc<Frame>, cost: usize) -> Self {
        let print = fingerprint(&frame);
        Self { frame, cost, fingerprint: print }
    }
}

impl Hash for InFlightFrame {
    fn hash<H: Hasher>(&self, into: &mut H) {
        self.fingerprint.hash(into);
    }
}

impl PartialEq for InFlightFrame {
    fn eq(&self, other: &Self) -> bool {
        self.fingerprint == other.fingerprint
    }
}

impl Eq for InFlightFrame {}

impl Hash for Cluster {
    fn hash<H: Hasher>(&self, into: &mut H) {
        self.servers.iter().for_each(|server| server.fingerprint.hash(into));
        (&self.links, &self.budget, &self.violation).hash(into);
    }
}

impl Cluster {
    /// A hash that is equal for equal states.
    pub(super) fn fingerprint(&self) -> u64 {
        fingerprint(self)
    }
}

impl PartialEq for Cluster {
    fn eq(&self, other: &Self) -> bool {
        let prints =
            |cluster: &Self| cluster.servers.iter().map(|s| s.fingerprint).collect::<Vec<_>>();
        prints(self) == prints(other)
            && (&self.links, &self.budget, &self.violation)
                == (&other.links, &other.budget, &other.violation)
    }
}

impl std::fmt::Debug for Cluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (n, server) in self.servers.iter().enumerate() {
            write!(f, "s{}: ", n + 1)?;
            match server.broadcast() {
                Some(broadcast) => write!(f, "holds {:?}, ", broadcast.held())?,
                None => write!(f, "dead, ")?,
            }
            let disk: Vec<(Log, usize)> =
                server.disk.logs().iter().map(|(log, entries)| (*log, entries.len())).collect();
            writeln!(f, "on disk {disk:?}")?;
        }

        for ((a, b), link) in &self.links {
            writeln!(f, "s{}-s{}: up {:?}, whole {}", a + 1, b + 1, link.up, link.intact)?;
            for letter in link.to.iter().flatten().flatten() {
                writeln!(f, "  {:?}", letter.frame)?;
            }
        }

        match &self.violation {
            Some(broken) => writeln!(f, "BROKEN: {broken}"),
            None => Ok(()),
        }
    }
}
