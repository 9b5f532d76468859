//! The simulated world: one event queue, servers and clients that know only what they receive, and
//! every invariant checked after every step.
//!
//! This file holds the state, `lifecycle.rs` the phases of a run, and `steps.rs` the queue.
//! `environment` carries traffic and breaks connections, `server.rs` and `user.rs` drive the real
//! state machines of servers and clients, and `injection` causes the faults. `invariants` checks
//! each server's claims and what must hold at the end.

mod life;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::DefaultHasher;

use chatty_core::id::AccountId;
use chatty_core::kit::WALL_MS;
use chatty_core::node::broadcast::Counts as BroadcastCounts;
use chatty_core::rng::Rng;
use chatty_core::time::{Now, Time};
use chatty_core::vector::Vector;

use crate::faults::{Fault, Swarm};
use crate::floods::Felt;
use crate::history::{History, Rule};
use crate::lines::Line;
use crate::liveness::Watch;
use crate::luck::{Luck, Stream};
use crate::network::{Cable, Way};
use crate::person::Person;
pub use crate::report::{Failure, Report};
use crate::scenes::{Play, Scene, Visitors};
use crate::schedule::{Entry, Happened, Planned, Plant, Redraws, Schedule};
use crate::server::Server;
use crate::strike::Plan;
use crate::strike::bites::{Cause, Place};
use crate::strike::clones::Fork;
use crate::strike::newer::Unknown;
use crate::strike::scrubs::Scrubs;
use crate::tape::Tape;

pub(crate) use steps::Action;

/// How a world generates its randomness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Edition {
    /// From one stream, with faults generated as they happen. Old regression seeds depend on this.
    First,
    /// From many streams, following a schedule.
    Now,
}

/// A simulated cluster with its clients.
pub struct World {
    pub(crate) time: Time,
    /// When all clients were in their rooms. Schedule times count from here.
    pub(crate) began: Time,
    order: u64,
    queue: BTreeMap<(Time, u64), Action>,
    luck_seed: u64,
    pub(crate) luck: Luck,
    pub(crate) swarm: Swarm,
    entries: Vec<Entry>,
    pub(crate) redraws: Redraws,
    pub(crate) plant: Option<Plant>,
    /// The scheduled scenarios, those that completed, and their visitors.
    pub(crate) plays: Vec<Play>,
    pub(crate) played: BTreeMap<Scene, u64>,
    pub(crate) visitors: Visitors,
    pub(crate) servers: Vec<Server>,
    pub(crate) people: Vec<Person>,
    pub(crate) cables: BTreeMap<u64, Cable>,
    pub(crate) lines: BTreeMap<u64, Line>,
    pub(crate) last_id: u64,
    /// The blocked routes, and the injections that block them.
    pub(crate) blocked: BTreeMap<(usize, usize), Vec<Cause>>,
    /// The degraded routes.
    pub(crate) ways: BTreeMap<(usize, usize), Way>,
    /// Each route's delay, as a multiple of the base delay.
    pub(crate) times: BTreeMap<(usize, usize), u64>,
    /// The injections of this run.
    pub(crate) plan: Vec<Plan>,
    /// The last injection of each kind at each site.
    pub(crate) causes: BTreeMap<(Fault, Place), usize>,
    /// The injections that started.
    pub(crate) happened: Vec<Happened>,
    /// What servers of a newer version have sent.
    pub(crate) unknown: Unknown,
    /// Logs that have, or had, two versions.
    pub(crate) forks: Vec<Fork>,
    /// The disk verifications.
    pub(crate) scrubs: Scrubs,
    pub(crate) felt: Felt,
    pub(crate) watch: Watch,
    pub(crate) turmoil: bool,
    /// The servers whose disks were last lost, and what the others held at the time.
    pub(crate) replaced: Option<(Vec<usize>, Vector)>,
    /// The time by which a rolled-back disk has been detected, if it will be.
    pub(crate) judged_at: Time,
    /// When the last wrong clock is fixed.
    pub(crate) clock_off_until: Option<Time>,
    /// The accounts whose clients crashed with messages that may be lost.
    pub(crate) orphans: BTreeSet<AccountId>,
    pub(crate) history: History,
    /// How often each history rule was exercised, once the history is checked.
    pub(crate) judged: BTreeMap<Rule, u64>,
    /// Whether some servers cannot reach some others.
    pub(crate) cut: bool,
    pub(crate) tape: Option<Tape>,
    steps: u64,
    trace: DefaultHasher,
    narrate: bool,
}

impl World {
    /// Creates the world of a seed.
    pub fn new(seed: u64) -> Self {
        Self::of(&Schedule::draw(seed))
    }

    /// Creates a world from a schedule.
    pub fn of(schedule: &Schedule) -> Self {
        let luck = Luck::many(schedule.luck);
        let mut world = Self::build(schedule.swarm.clone(), luck, Edition::Now);
        world.entries.clone_from(&schedule.entries);
        world.luck_seed = schedule.luck;
        world.redraws = schedule.redraws;
        world.plant = schedule.plant;
        // An older release refuses to open the data that scenarios write.
        if !schedule.has(Fault::Upgrade) {
            world.plays.clone_from(&schedule.plays);
        }
        world
    }

    /// Creates the world of a seed as the first edition did: see [`Swarm::draw_first`].
    pub fn first_edition(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let swarm = Swarm::draw_first(&mut rng);
        Self::build(swarm, Luck::One(rng), Edition::First)
    }

    /// Creates a world with these parameters and no schedule.
    pub fn with(swarm: Swarm, rng: Rng) -> Self {
        Self::build(swarm, Luck::One(rng), Edition::First)
    }

    fn build(swarm: Swarm, mut luck: Luck, edition: Edition) -> Self {
        let mut servers: Vec<Server> = (0..swarm.servers)
            .map(|n| Server::new(n, swarm.servers, luck.of(Stream::Server(n))))
            .collect();
        let people: Vec<Person> = (0..swarm.clients)
            .map(|n| Person::new(n, &swarm, luck.of(Stream::Client(n)), edition))
            .collect();
        let mut times = BTreeMap::new();
        if edition == Edition::Now {
            for a in 0..swarm.servers {
                let off = luck.of(Stream::Server(a)).below(2 * swarm.clocks_ms + 1);
                servers[a].drift_ms = off.cast_signed() - swarm.clocks_ms.cast_signed();
                for b in 0..swarm.servers {
                    let factor = 1 + luck.of(Stream::Way(a, b)).below(u64::from(swarm.unlike));
                    times.insert((a, b), factor);
                }
            }
        }
        let mut world = Self {
            time: Time::from_micros(0),
            began: Time::from_micros(0),
            order: 0,
            queue: BTreeMap::new(),
            luck_seed: 0,
            luck,
            swarm,
            entries: Vec::new(),
            redraws: Redraws::Never,
            plant: None,
            plays: Vec::new(),
            played: BTreeMap::new(),
            visitors: Visitors::default(),
            servers,
            people,
            cables: BTreeMap::new(),
            lines: BTreeMap::new(),
            last_id: 0,
            blocked: BTreeMap::new(),
            ways: BTreeMap::new(),
            times,
            plan: Vec::new(),
            causes: BTreeMap::new(),
            happened: Vec::new(),
            unknown: Unknown::default(),
            forks: Vec::new(),
            scrubs: Scrubs::default(),
            felt: Felt::default(),
            watch: Watch::default(),
            turmoil: true,
            replaced: None,
            judged_at: Time::from_micros(0),
            clock_off_until: None,
            orphans: BTreeSet::new(),
            history: History::default(),
            judged: BTreeMap::new(),
            cut: false,
            tape: None,
            steps: 0,
            trace: DefaultHasher::new(),
            narrate: false,
        };
        world.history = world.new_history();
        for server in 0..world.servers.len() {
            world.later(0, Action::Start { server });
        }
        world.later(1000, Action::Redial);
        for person in 0..world.people.len() {
            world.later(1_300_000, Action::Timer { person });
        }
        world
    }

    /// Whether it uses separate random streams, as all but first-edition worlds do.
    pub(crate) const fn is_many(&self) -> bool {
        matches!(self.luck, Luck::Many(_))
    }

    /// Enables tracing for the HTML report.
    pub fn tape(&mut self) {
        self.tape = Some(Tape::default());
    }

    /// The schedule of what actually happened, without randomness.
    pub fn lived(&self) -> Schedule {
        let mut entries: Vec<Entry> =
            self.entries.iter().filter(|e| matches!(e.what, Planned::Act(_))).cloned().collect();
        entries.extend(self.happened.iter().map(|happened| Entry {
            at: happened.planned,
            what: Planned::Strike(happened.strike.clone()),
        }));
        entries.sort_by_key(|entry| entry.at);
        Schedule {
            swarm: self.swarm.clone(),
            luck: self.luck_seed,
            entries,
            redraws: Redraws::Never,
            plant: self.plant,
            plays: self.plays.clone(),
        }
    }

    /// The current simulated time.
    pub const fn now(&self) -> Time {
        self.time
    }

    /// When all clients were in their rooms.
    pub const fn began(&self) -> Time {
        self.began
    }

    /// The names of the servers and their copies, and whether each was added later.
    pub(crate) fn server_names(&self) -> Vec<(String, bool)> {
        let name = |(n, server): (usize, &Server)| {
            let is_copy = n >= self.swarm.servers;
            (format!("{}{}", server.slot, if is_copy { " (copy)" } else { "" }), is_copy)
        };
        self.servers.iter().enumerate().map(name).collect()
    }

    /// The clients' names.
    pub(crate) fn client_names(&self) -> impl Iterator<Item = String> + use<> {
        (0..self.people.len()).map(|n| format!("person{n}"))
    }

    /// The faults that were injected.
    pub fn happened(&self) -> &[Happened] {
        &self.happened
    }

    /// The history so far.
    pub const fn history(&self) -> &History {
        &self.history
    }

    /// Prints every step on standard error.
    pub const fn narrate(&mut self) {
        self.narrate = true;
    }

    /// The run's parameters.
    pub const fn swarm(&self) -> &Swarm {
        &self.swarm
    }

    pub(crate) const fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// The current time by a server's clocks.
    pub(crate) fn now_of(&self, server: usize) -> Now {
        let skew = self.servers[server].skew_ms + self.servers[server].drift_ms;
        let wall = WALL_MS + self.time.as_micros() / 1000;
        Now { time: self.time, wall_ms: wall.saturating_add_signed(skew) }
    }

    /// The broadcast counters summed over all servers, and the number of events.
    pub(crate) fn totals(&self) -> (BroadcastCounts, u64) {
        let mut all = BroadcastCounts::default();
        for replica in self.servers.iter().filter_map(|server| server.replica.as_ref()) {
            let one = replica.counts();
            all.payload_sends += one.payload_sends;
            all.range_sends += one.range_sends;
            all.have_frames += one.have_frames;
            all.wants += one.wants;
            all.prunes += one.prunes;
            all.duplicates += one.duplicates;
            all.overflows += one.overflows;
        }
        let logs = self.servers[0].disk.logs();
        (all, logs.values().map(|entries| entries.len() as u64).sum())
    }

    pub(crate) fn failure(&self, what: String) -> Failure {
        Failure { what, at: self.time }
    }
}
