//! A lightweight network: each server's real [`Broadcast`] with as little as possible around it,
//! since there may be a thousand servers.
//!
//! A frame takes its link's latency (0.2 to 1 ms, chosen once per link) plus up to 0.3 ms of
//! jitter, and frames of one class stay in order. An fsync takes 0.1 to 0.3 ms. Queues never fill,
//! and frames are lost only when a server crashes. Rooms, clients and pings are omitted. A ping and
//! its answer, every 500 ms on every link, cost the same regardless of the load.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use chatty_core::config::{Config, Feeds, Mesh, ServerIdentity, Timing};
use chatty_core::event::{Body, Event, Msg};
use chatty_core::id::{AccountId, LinkId, Log, Mid, Origin, PersistToken, RoomId, ServerId};
use chatty_core::io::{Output, Peer};
use chatty_core::kit::{self, Disk, WALL_MS, wire_bytes};
use chatty_core::node::broadcast::Broadcast;
use chatty_core::node::clock::Clock;
use chatty_core::rng::Rng;
use chatty_core::session::ServerAddr;
use chatty_core::store::{Batch, LoadedLog, LoadedState};
use chatty_core::time::{Hlc, Now, Time};
use chatty_core::wire::frame::{Class, Frame};

use super::spread::Spread;
use super::traffic::Traffic;
use crate::server::name_of_server;

/// The longest time to detect a dead process through the kernel's signal and the probe that
/// follows.
const NOTICED_MICROS: u64 = 500_000;
/// How long a handshake takes.
const HANDSHAKE_MICROS: u64 = 3000;
/// The maximum latency of a frame.
pub(super) const LATENCY_MICROS_MAX: u64 = 1300;
/// The maximum duration of an fsync.
pub(super) const FSYNC_MICROS_MAX: u64 = 300;
/// The size of each message's text.
pub const TEXT_BYTES: usize = 128;

/// A scheduled event of the simulation.
#[derive(Clone, Debug)]
enum Action {
    Frame { link: LinkId, to: usize, frame: Arc<Frame> },
    Persisted { server: usize, run: u64, token: PersistToken },
    Timer { server: usize, run: u64 },
    Up { ends: [usize; 2], runs: [u64; 2] },
    Down { link: LinkId, at: usize },
}

struct Server {
    /// How many times it started.
    run: u64,
    core: Option<(Broadcast, Clock)>,
    /// What its disk holds.
    disk: BTreeMap<Log, u64>,
    saving: Option<Arc<Batch>>,
    timer: Option<Time>,
    origin: Origin,
}

/// A connection, which may be up at one end or both.
struct Connection {
    ends: [usize; 2],
    up: [bool; 2],
    /// When the last frame arrives, by direction and class.
    last: [[Time; 4]; 2],
    micros: u64,
}

/// All servers, and everything in flight.
pub(super) struct Network {
    servers: Vec<Server>,
    graph: Vec<BTreeSet<usize>>,
    names: Vec<ServerAddr>,
    connections: BTreeMap<LinkId, Connection>,
    /// All events, shared by all servers in place of their own disks' contents.
    events: Disk,
    queue: BTreeMap<(Time, u64), Action>,
    queued: u64,
    now: Time,
    rng: Rng,
    feeds: Feeds,
    mesh: Mesh,
    timing: Timing,
    pub(super) traffic: Traffic,
    pub(super) spread: Spread,
    steps: u64,
}

impl Network {
    /// Servers that are all up and linked.
    pub(super) fn new(
        graph: Vec<BTreeSet<usize>>,
        feeds: Feeds,
        mesh: Mesh,
        timing: Timing,
        rng: Rng,
    ) -> Self {
        let names = (0..graph.len())
            .map(|n| ServerAddr { name: name_of_server(n), addr: String::new() })
            .collect();
        let server = || Server {
            run: 0,
            core: None,
            disk: BTreeMap::new(),
            saving: None,
            timer: None,
            origin: Origin::new(0),
        };

        let mut network = Self {
            servers: graph.iter().map(|_| server()).collect(),
            graph,
            names,
            connections: BTreeMap::new(),
            events: Disk::default(),
            queue: BTreeMap::new(),
            queued: 0,
            now: Time::from_micros(1_000_000),
            rng,
            feeds,
            mesh,
            timing,
            traffic: Traffic::default(),
            spread: Spread::default(),
            steps: 0,
        };

        for n in 0..network.servers.len() {
            network.start(n);
        }
        network
    }

    pub(super) const fn now(&self) -> Time {
        self.now
    }

    /// The number of inputs to all cores so far.
    pub(super) const fn steps(&self) -> u64 {
        self.steps
    }

    pub(super) fn is_up(&self, server: usize) -> bool {
        self.servers[server].core.is_some()
    }

    fn stamp(&self) -> Now {
        Now { time: self.now, wall_ms: WALL_MS + self.now.as_micros() / 1000 }
    }

    fn at(&mut self, at: Time, action: Action) {
        self.queued += 1;
        self.queue.insert((at, self.queued), action);
    }

    fn later(&mut self, micros: u64, action: Action) {
        self.at(self.now + Duration::from_micros(micros), action);
    }

    /// Starts a server from its disk and links it to its running neighbours.
    pub(super) fn start(&mut self, n: usize) {
        let now = self.stamp();
        let disk_id = ServerId::new(n as u128 + 1);
        let seed = self.rng.bits();
        let origin = Origin::at(now.wall_ms, self.rng.bits128());
        let logs = self.servers[n].disk.iter().filter_map(|(log, upto)| {
            let at = usize::try_from(*upto).ok()?.checked_sub(1)?;
            let last = self.events.logs.get(log)?.get(at)?;
            Some(LoadedLog { log: *log, upto: *upto, chain: last.chain, hlc: last.event.hlc })
        });

        let loaded = LoadedState { logs: logs.collect(), ..LoadedState::default() };
        let usual = kit::config(1, 1);
        let config = Config {
            me: ServerIdentity { slot: name_of_server(n), server: disk_id, origin, ..usual.me },
            servers: self.names.clone(),
            feeds: self.feeds,
            mesh: self.mesh,
            timing: self.timing.clone(),
            ..usual
        };

        let clock =
            Clock::load(loaded.logs.iter().map(|log| log.hlc), config.timing.max_skew_ms, now);
        let server = &mut self.servers[n];
        server.core = Some((Broadcast::new(&config, &loaded, seed, now), clock));
        server.origin = origin;
        server.run += 1;
        server.timer = None;

        let run = server.run;
        let up: Vec<usize> = self.graph[n].iter().copied().filter(|m| self.is_up(*m)).collect();
        for m in up {
            let runs = [run, self.servers[m].run];
            let took = HANDSHAKE_MICROS + self.rng.below(HANDSHAKE_MICROS);
            self.later(took, Action::Up { ends: [n, m], runs });
        }
    }

    /// Crashes a server. Its unsynced data is lost, and its neighbours notice after a delay.
    pub(super) fn crash(&mut self, n: usize) {
        let server = &mut self.servers[n];
        server.core = None;
        server.saving = None;
        self.spread.crashed(self.now, n);

        let ends: Vec<(LinkId, usize)> = self
            .connections
            .iter()
            .filter_map(|(id, c)| {
                let side = c.ends.iter().position(|end| *end == n)?;
                c.up[side].then_some((*id, side))
            })
            .collect();

        for (link, side) in ends {
            let Some(connection) = self.connections.get_mut(&link) else { continue };
            connection.up[side] = false;
            let at = connection.ends[1 - side];
            let noticed = self.rng.below(NOTICED_MICROS);
            self.later(noticed, Action::Down { link, at });
        }
    }

    /// Makes a server send a new event. Its propagation is tracked if `followed` is set.
    pub(super) fn send_event(&mut self, n: usize, followed: bool) {
        let now = self.stamp();
        let random = self.rng.bits128();
        let up = followed.then(|| (0..self.servers.len()).map(|m| self.is_up(m)).collect());
        let server = &mut self.servers[n];
        let Some((broadcast, clock)) = &mut server.core else { return };

        let body = Body::from(Msg { nick: "someone".into(), text: "x".repeat(TEXT_BYTES) });
        let entry = broadcast.append(Event {
            seq: broadcast.next_seq(),
            hlc: clock.stamp(now, Hlc::default()),
            wall_ms: now.wall_ms,
            room: RoomId::public("scale"),
            actor: AccountId::new(7),
            mid: Mid::at(now.wall_ms, random),
            kind: body.kind(),
            body: body.encode(),
        });

        let event = (entry.log, entry.event.seq);
        self.events.logs.entry(entry.log).or_default().push(entry);
        self.traffic.said += 1;
        if let Some(up) = up {
            self.spread.sent(self.now, n, event, up);
        }
        self.flush_server(n);
    }

    /// The log of a server's run.
    pub(super) fn log(&self, n: usize) -> Log {
        Log::of(self.servers[n].origin)
    }

    /// Delivers a fabricated frame to `at`, as if `from` had sent it.
    pub(super) fn inject_frame(&mut self, at: usize, from: usize, frame: Frame) {
        let between = |c: &Connection| c.ends.contains(&at) && c.ends.contains(&from);
        let link = self.connections.iter().find(|(_, connection)| between(connection));
        if let Some(link) = link.map(|(link, _)| *link) {
            self.arrive(self.stamp(), link, at, &Arc::new(frame));
        }
    }

    /// Runs the simulation until this time.
    pub(super) fn run_until(&mut self, end: Time) {
        while let Some(first) = self.queue.first_entry() {
            if first.key().0 > end {
                break;
            }
            let ((at, _), action) = first.remove_entry();
            self.now = self.now.max(at);
            self.steps += 1;
            self.execute(action);
        }
        self.now = self.now.max(end);
    }

    fn execute(&mut self, action: Action) {
        let now = self.stamp();
        match action {
            Action::Frame { link, to, frame } => self.arrive(now, link, to, &frame),
            Action::Persisted { server, run, token } => self.persisted(now, server, run, token),
            Action::Timer { server, run } => {
                let this = &mut self.servers[server];
                if this.run != run || this.timer != Some(self.now) {
                    return; // from a finished run, or rescheduled since
                }
                this.timer = None;
                self.flush_server(server);
            }
            Action::Up { ends, runs } => self.up(ends, runs),
            Action::Down { link, at } => {
                let connection = self.connections.remove(&link);
                let up =
                    connection.is_some_and(|c| c.ends.iter().zip(c.up).any(|e| e == (&at, true)));
                if let Some((broadcast, _)) = self.servers[at].core.as_mut().filter(|_| up) {
                    broadcast.link_down(now, link);
                    self.flush_server(at);
                }
            }
        }
    }

    /// Both ends of a connection are up.
    fn up(&mut self, ends: [usize; 2], runs: [u64; 2]) {
        let current = |n: usize| self.is_up(ends[n]) && self.servers[ends[n]].run == runs[n];
        if !current(0) || !current(1) {
            return;
        }

        self.queued += 1;
        let link = LinkId(self.queued);
        let connection = Connection {
            ends,
            up: [true; 2],
            last: [[self.now; 4]; 2],
            micros: 200 + self.rng.below(800),
        };
        self.connections.insert(link, connection);

        for side in 0..2 {
            let other = ends[1 - side];
            let slot = name_of_server(other);
            let server = ServerId::new(other as u128 + 1);
            let peer = Peer { slot, server, origin: self.servers[other].origin, ..kit::peer(1) };
            if let Some((broadcast, _)) = &mut self.servers[ends[side]].core {
                broadcast.link_up(peer, link);
            }
            self.flush_server(ends[side]);
        }
    }

    fn arrive(&mut self, now: Now, link: LinkId, to: usize, frame: &Arc<Frame>) {
        let connection = self.connections.get(&link);
        if !connection.is_some_and(|c| c.ends.iter().zip(c.up).any(|e| e == (&to, true))) {
            return;
        }

        match &**frame {
            Frame::Events(events) => {
                for seq in (events.base..).take(events.events.len()) {
                    self.spread.pushed(to, (events.log, seq), events.hops);
                }
            }
            Frame::Range(range) => {
                for seq in (range.base..).take(range.events.len()) {
                    self.spread.repaired(to, (range.log, seq));
                }
            }
            _ => {}
        }

        let Some((broadcast, clock)) = &mut self.servers[to].core else { return };
        if let Err(error) = broadcast.frame(now, link, (**frame).clone()) {
            panic!("s{} was sent what no server sends: {error}", to + 1);
        }
        for stamp in broadcast.take_received() {
            clock.observe(now, stamp);
        }
        self.flush_server(to);
    }

    fn persisted(&mut self, now: Now, n: usize, run: u64, token: PersistToken) {
        let server = &mut self.servers[n];
        if server.run != run {
            return;
        }
        let (Some((broadcast, _)), Some(batch)) = (&mut server.core, server.saving.take()) else {
            return;
        };

        for entry in &batch.entries {
            server.disk.insert(entry.log, entry.event.seq);
            self.spread.stored(self.now, n, (entry.log, entry.event.seq));
        }
        broadcast.persisted(now, token);
        self.flush_server(n);
    }

    /// Finishes a server's step: fires due timers, performs its outputs and schedules its next
    /// wakeup.
    fn flush_server(&mut self, n: usize) {
        let now = self.stamp();
        let mut outputs = Vec::new();
        let server = &mut self.servers[n];
        let Some((broadcast, _)) = &mut server.core else { return };
        if broadcast.next_deadline().is_some_and(|at| at <= now.time) {
            broadcast.handle_timeout(now);
        }

        broadcast.flush(now);
        while let Some(output) = broadcast.poll_output() {
            match output {
                Output::Read(token, query) => {
                    broadcast.read_done(token, self.events.read(&query));
                }
                other => outputs.push(other),
            }
        }

        let run = server.run;
        let deadline = broadcast.next_deadline();
        for output in outputs {
            self.perform(n, run, output);
        }

        let at = deadline.map(|at| at.max(self.now + Duration::from_micros(1)));
        if let Some(at) = at.filter(|at| self.servers[n].timer.is_none_or(|timer| timer > *at)) {
            self.servers[n].timer = Some(at);
            self.at(at, Action::Timer { server: n, run });
        }
    }

    fn perform(&mut self, n: usize, run: u64, output: Output) {
        match output {
            Output::Send { links, class, frame, cost } => {
                self.traffic.count(&frame, wire_bytes(&*frame), links.len());
                for link in links {
                    self.send(n, link, class, &frame);
                    if let Some((broadcast, _)) = &mut self.servers[n].core {
                        broadcast.wrote(link, class, cost);
                    }
                }
            }
            Output::Persist(token, batch) => {
                self.servers[n].saving = Some(batch);
                let took = 100 + self.rng.below(200);
                self.later(took, Action::Persisted { server: n, run, token });
            }
            Output::Log(severity, what) => panic!("s{} says {severity:?}: {what}", n + 1),
            Output::Damaged(what) => panic!("s{} calls a sound disk damaged: {what}", n + 1),
            Output::Close(_, reason) => panic!("s{} closed a link: {reason}", n + 1),
            Output::DropQueue(..) => panic!("s{} dropped a queue that was empty", n + 1),
            Output::Read(..)
            | Output::Password(..)
            | Output::Deliver { .. }
            | Output::CloseSession(_)
            | Output::DropSession(_) => {
                unreachable!("reads are answered at once, and there are no sessions")
            }
        }
    }

    fn send(&mut self, from: usize, link: LinkId, class: Class, frame: &Arc<Frame>) {
        let jitter = self.rng.below(300);
        let Some(connection) = self.connections.get_mut(&link) else { return };
        let side = usize::from(connection.ends[0] != from);
        let last = &mut connection.last[side][class as usize];
        let at = (self.now + Duration::from_micros(connection.micros + jitter)).max(*last);
        *last = at;
        let to = connection.ends[1 - side];
        self.at(at, Action::Frame { link, to, frame: frame.clone() });
    }
}
