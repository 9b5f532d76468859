//! A test cluster with instant, lossless links and disks that always respond. Tests that need a
//! network model, faults or history checking use the simulator.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::{Disk, START, commit_to_empty_disk, later, password, wire_bytes};
use crate::config::{Config, ServerIdentity};
use crate::io::{Input, Output, Peer};
use crate::node::membership::Greeting;
use crate::replica::Replica;
use crate::store::{Batch, NameHolder};
use crate::types::disk_health::DiskHealth;
use crate::types::id::{LinkId, Log, Origin, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::frame::{Frame, SERVER_MINOR};
use crate::wire::session::{Item, ServerState};

/// An item delivered to sessions of one server.
#[derive(Clone, Debug)]
pub struct DeliveredItem {
    /// The server's index.
    pub server: usize,
    /// The receiving sessions.
    pub sessions: Vec<SessionId>,
    /// The item.
    pub item: Arc<Item>,
}

/// The servers, indexed from 0, and the frames in flight between them.
#[derive(Clone)]
pub struct Servers {
    /// Each server's replica, or `None` if it is dead.
    pub replicas: Vec<Option<Replica>>,
    /// Each server's configuration.
    pub configs: Vec<Config>,
    /// Each server's disk.
    pub disks: Vec<Disk>,
    /// Whether disks discard writes, to save memory.
    pub discards_writes: bool,
    /// The server whose disk completes no writes.
    pub stalled_disk: Option<usize>,
    /// Whether frames between servers are held back.
    pub is_partitioned: bool,
    /// The minor version that the servers announce.
    pub minor: u16,
    /// The true time.
    pub now: Now,
    /// How far both clocks of a server have drifted.
    pub drift_ms: BTreeMap<usize, i64>,
    /// How far its wall clock was stepped in addition.
    pub step_ms: BTreeMap<usize, i64>,
    /// The items delivered to sessions. Tests drain this list.
    pub delivered: Vec<DeliveredItem>,
    /// Other outputs, such as log messages and disconnects, by server. None of them was executed.
    pub others: Vec<(usize, Output)>,
    /// Bytes that they sent each other.
    pub sent_bytes: usize,
    /// After this many rounds of outputs, a server counts as never coming to rest.
    pub rounds_max: usize,
    /// The two ends of each link. A link has the same id at both.
    links: BTreeMap<LinkId, [usize; 2]>,
    last_link: u64,
    frames: Vec<(usize, LinkId, Arc<Frame>)>,
    stalled_writes: Vec<(usize, Output)>,
}

impl Servers {
    /// Creates unlinked servers, each on a copy of `disk`.
    pub fn new(configs: Vec<Config>, disk: &Disk) -> Self {
        let now = START;
        let loaded = disk.load();
        let replica =
            |(seed, config): (u64, &Config)| Some(Replica::new(config.clone(), &loaded, seed, now));
        Self {
            replicas: (1..).zip(&configs).map(replica).collect(),
            disks: vec![disk.clone(); configs.len()],
            configs,
            discards_writes: false,
            stalled_disk: None,
            is_partitioned: false,
            minor: SERVER_MINOR,
            now,
            delivered: Vec::new(),
            drift_ms: BTreeMap::new(),
            step_ms: BTreeMap::new(),
            others: Vec::new(),
            sent_bytes: 0,
            rounds_max: 1_000_000,
            links: BTreeMap::new(),
            last_link: 0,
            frames: Vec::new(),
            stalled_writes: Vec::new(),
        }
    }

    /// A server's clocks.
    pub fn now_of(&self, n: usize) -> Now {
        let [drift_ms, step_ms] =
            [&self.drift_ms, &self.step_ms].map(|it| it.get(&n).copied().unwrap_or(0));
        Now {
            time: Time::from_micros(
                self.now.time.as_micros().saturating_add_signed(drift_ms * 1000),
            ),
            wall_ms: self.now.wall_ms.saturating_add_signed(drift_ms + step_ms),
        }
    }

    /// Creates `count` unlinked servers. The first `with_logs` of them have `logs` old logs on their
    /// disks.
    pub fn aged(count: u8, logs: usize, with_logs: u8) -> Self {
        let configs = (1..=count).map(|n| super::config(n, count)).collect();
        let mut servers = Self::new(configs, &Disk::default());

        let holders = Self::holders(with_logs);
        let old_logs = super::OldLogs::new(&holders, logs, super::WALL_MS);
        for (n, (holder, _)) in holders.iter().enumerate() {
            let slots = holders.iter().map(|(holder, _)| holder.clone()).collect();
            servers.disks[n].commit(&Batch { slots, ..Batch::default() });
            for batch in old_logs.batches_for(&holder.slot) {
                servers.disks[n].commit(&batch);
            }
            servers.restart(n);
        }
        servers
    }

    /// The disks of the first `count` servers, each with its server's address.
    pub fn holders(count: u8) -> Vec<(NameHolder, String)> {
        let holder = |n| {
            let Peer { slot, server, generation, minor, .. } = super::peer(n);
            (NameHolder { slot, server, generation, minor: Some(minor) }, format!("s{n}:1"))
        };
        (1..=count).map(holder).collect()
    }

    /// Links two servers.
    pub fn link(&mut self, a: usize, b: usize) {
        self.last_link += 1;
        let link = LinkId(self.last_link);
        self.links.insert(link, [a, b]);
        for (here, there) in [(a, b), (b, a)] {
            self.input(here, Input::LinkUp(link, self.peer(there)));
        }
    }

    /// Exchanges the hellos of two running servers, and links them if both agree.
    ///
    /// # Errors
    /// The first refusal.
    pub fn greet_and_link(&mut self, a: usize, b: usize) -> Result<(), String> {
        let greeting = |n: usize| {
            let roster = self.replicas[n].as_ref().and_then(|it| it.membership().announced());
            let fixed = Greeting::Fixed(Some(self.configs[n].common().voters));
            (self.peer(n), roster.cloned().map_or(fixed, |it| Greeting::Roster(it, Vec::new())))
        };
        let [first, second] = [(a, greeting(b)), (b, greeting(a))].map(|(n, (peer, greeting))| {
            let replica = self.replicas[n].as_mut().ok_or("it is not running")?;
            replica.greet(self.now, &peer, &greeting)
        });
        first.and(second).map(|()| self.link(a, b))
    }

    /// Whether two servers are linked.
    pub fn is_linked(&self, a: usize, b: usize) -> bool {
        self.links.values().any(|ends| *ends == [a, b] || *ends == [b, a])
    }

    fn peer(&self, n: usize) -> Peer {
        let ServerIdentity { slot: server_name, generation, server, origin, .. } =
            self.configs[n].me.clone();
        Peer {
            slot: server_name,
            generation,
            server,
            origin,
            standing: DiskHealth::Sound,
            minor: self.minor,
        }
    }

    /// Takes down the links that servers have closed, and removes those outputs from
    /// [`Self::others`].
    pub fn close_links(&mut self) {
        let is_close = |(_, output): &mut (usize, Output)| matches!(output, Output::Close(..));
        for (_, output) in self.others.extract_if(.., is_close).collect::<Vec<_>>() {
            let Output::Close(link, _) = output else { continue };
            for end in self.links.remove(&link).into_iter().flatten() {
                self.input(end, Input::LinkDown(link));
            }
        }
    }

    /// Links every pair of servers.
    pub fn link_all(&mut self) {
        for a in 0..self.replicas.len() {
            (0..a).for_each(|b| self.link(a, b));
        }
    }

    /// Takes down all links of a server and notifies both ends.
    pub fn unlink(&mut self, n: usize) {
        let lost: Vec<_> = self.links.extract_if(.., |_, ends| ends.contains(&n)).collect();
        for (link, ends) in lost {
            ends.into_iter().for_each(|end| self.input(end, Input::LinkDown(link)));
        }
    }

    /// Kills a server.
    pub fn kill(&mut self, n: usize) {
        self.replicas[n] = None;
        self.unlink(n);
    }

    /// Starts a new run of a server from its disk, without links.
    pub fn restart(&mut self, n: usize) {
        self.kill(n);
        let me = &mut self.configs[n].me;
        let wall_ms = self.now.wall_ms;
        me.prev = Some((me.origin, self.disks[n].upto(Log::of(me.origin))));
        me.origin = Origin::at(wall_ms, me.server.bits());
        let config = self.configs[n].clone();
        self.replicas[n] =
            Some(Replica::new(config, &self.disks[n].load(), wall_ms, self.now_of(n)));
    }

    /// Whether a server accepts clients.
    pub fn is_ready(&self, n: usize) -> bool {
        self.replicas[n].as_ref().is_some_and(|replica| replica.state() == ServerState::Ready)
    }

    /// Passes an input to a server unless it is dead. [`Self::settle`] processes the outputs.
    pub fn input(&mut self, n: usize, input: Input) {
        let now = self.now_of(n);
        if let Some(replica) = &mut self.replicas[n] {
            replica.handle(now, input);
        }
    }

    /// Advances the clock and fires the timers that are due.
    pub fn advance(&mut self, time: Duration) {
        self.now = later(self.now, time);
        for n in 0..self.replicas.len() {
            let now = self.now_of(n);
            if let Some(replica) = &mut self.replicas[n]
                && replica.next_deadline().is_some_and(|at| at <= now.time)
            {
                replica.handle_timeout(now);
            }
        }
        self.settle();
    }

    /// Processes outputs until nothing is in flight.
    ///
    /// # Panics
    /// If that never happens.
    pub fn settle(&mut self) {
        for (n, write) in std::mem::take(&mut self.stalled_writes) {
            self.perform(n, write);
        }

        for _ in 0..self.rounds_max {
            (0..self.replicas.len()).for_each(|n| self.flush(n));
            if self.is_partitioned || self.frames.is_empty() {
                return;
            }
            for (to, link, frame) in std::mem::take(&mut self.frames) {
                self.input(to, Input::Frame(link, Frame::clone(&frame)));
            }
        }
        panic!("the servers never come to rest");
    }

    fn flush(&mut self, n: usize) {
        let now = self.now_of(n);
        for _ in 0..self.rounds_max {
            let Some(replica) = &mut self.replicas[n] else { return };
            replica.flush(now);
            let outputs: Vec<Output> = std::iter::from_fn(|| replica.poll_output()).collect();
            if outputs.is_empty() {
                return;
            }
            outputs.into_iter().for_each(|output| self.perform(n, output));
        }
        panic!("a server never comes to rest");
    }

    fn perform(&mut self, n: usize, output: Output) {
        match output {
            Output::Send { links, class, frame, cost } => {
                self.sent_bytes += wire_bytes(&*frame) * links.len();
                for link in links {
                    self.input(n, Input::Wrote(link, class, cost));
                    let Some([a, b]) = self.links.get(&link).copied() else { continue };
                    self.frames.push((if a == n { b } else { a }, link, frame.clone()));
                }
            }
            Output::Persist(..) if self.stalled_disk == Some(n) => {
                self.stalled_writes.push((n, output));
            }
            Output::Persist(token, batch) => {
                let committed = match self.discards_writes {
                    true => commit_to_empty_disk(&batch),
                    false => self.disks[n].commit(&batch),
                };
                self.input(n, Input::Persisted(token, committed));
            }
            Output::Read(token, query) => {
                let rows = self.disks[n].read(&query);
                self.input(n, Input::ReadDone(token, rows));
            }
            Output::Password(token, work) => {
                self.input(n, Input::PasswordDone(token, password(&work)));
            }
            Output::Deliver { sessions, item, cost } => {
                for session in &sessions {
                    self.input(n, Input::Drained(*session, cost));
                }
                self.delivered.push(DeliveredItem { server: n, sessions, item });
            }
            other => self.others.push((n, other)),
        }
    }
}
