//! The simulated world: one event queue, servers and clients that know only what they receive, and
//! every invariant checked after every step.
//!
//! This file holds the state, `lifecycle.rs` the phases of a run, and `steps.rs` the queue.
//! `old_logs.rs` prepares the disks of an aged cluster.
//! `environment` carries traffic and breaks connections, `server.rs` and `user.rs` drive the real
//! state machines of servers and clients, and `injection` causes the faults. `invariants` checks
//! each server's claims and what must hold at the end.

mod lifecycle;
mod old_logs;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::DefaultHasher;

use chatty_core::id::AccountId;
use chatty_core::kit::WALL_MS;
use chatty_core::node::broadcast::BroadcastStats as BroadcastCounts;
use chatty_core::rng::Rng;
use chatty_core::time::{Now, Time};
use chatty_core::vector::Vector;

use crate::annotations::Ledger;
use crate::environment::client_connections::ClientConnection;
use crate::environment::randomness::{RandomStream, Randomness};
use crate::environment::server_links::{RouteFaults, ServerLink, Stalls};
use crate::experiments::overload::OverloadStats;
use crate::faults::{Fault, Swarm};
use crate::files::Files;
use crate::history::{History, Rule};
use crate::injection::PlannedInjection;
use crate::injection::clones::Fork;
use crate::injection::effects::{Cause, FaultSite};
use crate::injection::newer_version::UnknownData;
use crate::injection::scrubs::Scrubs;
use crate::invariants::failover::FailoverMonitor;
use crate::invariants::liveness::LivenessMonitor;
use crate::invariants::rosters::RosterMonitor;
use crate::operator::Operator;
pub use crate::report::{Failure, Report};
use crate::scenarios::{ScenarioRun, Scene, Visitors};
use crate::schedule::{Entry, InjectedFault, Planned, PlantedFault, Redraws, Schedule};
use crate::server::Server;
use crate::trace::RunTrace;
use crate::user::SimUser;

pub(crate) use steps::Action;

/// How a world generates its randomness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Edition {
    /// From one stream, with faults generated as they happen. Old regression seeds depend on this.
    First,
    /// From many streams, following a schedule.
    Current,
}

/// A simulated cluster with its clients.
pub struct World {
    pub(crate) time: Time,
    /// When all clients were in their rooms. Schedule times count from here.
    pub(crate) began: Time,
    order: u64,
    queue: BTreeMap<(Time, u64), Action>,
    seed: u64,
    pub(crate) randomness: Randomness,
    pub(crate) swarm: Swarm,
    entries: Vec<Entry>,
    pub(crate) redraws: Redraws,
    pub(crate) planted_fault: Option<PlantedFault>,
    /// The scheduled scenarios, those that completed, and their visitors.
    pub(crate) scenarios: Vec<ScenarioRun>,
    pub(crate) completed_scenarios: BTreeMap<Scene, u64>,
    pub(crate) visitors: Visitors,
    pub(crate) servers: Vec<Server>,
    pub(crate) users: Vec<SimUser>,
    pub(crate) links: BTreeMap<u64, ServerLink>,
    pub(crate) connections: BTreeMap<u64, ClientConnection>,
    pub(crate) last_id: u64,
    /// The blocked routes, and the injections that block them.
    pub(crate) blocked: BTreeMap<(usize, usize), Vec<Cause>>,
    /// The degraded routes.
    pub(crate) routes: BTreeMap<(usize, usize), RouteFaults>,
    /// The events that a script holds back.
    pub(crate) stalls: Stalls,
    /// Each route's delay, as a multiple of the base delay.
    pub(crate) delay_factors: BTreeMap<(usize, usize), u64>,
    /// The injections of this run.
    pub(crate) injections: Vec<PlannedInjection>,
    /// The last injection of each kind at each site.
    pub(crate) causes: BTreeMap<(Fault, FaultSite), usize>,
    /// The injections that started.
    pub(crate) injected: Vec<InjectedFault>,
    /// What servers of a newer version have sent.
    pub(crate) unknown: UnknownData,
    /// Logs that have, or had, two versions.
    pub(crate) forks: Vec<Fork>,
    /// The disk verifications.
    pub(crate) scrubs: Scrubs,
    pub(crate) overload: OverloadStats,
    pub(crate) liveness: LivenessMonitor,
    pub(crate) failover: FailoverMonitor,
    pub(crate) operator: Operator,
    pub(crate) rosters: RosterMonitor,
    pub(crate) faults_active: bool,
    /// The servers whose disks were last lost, and what the others held at the time.
    pub(crate) replaced: Option<(Vec<usize>, Vector)>,
    /// The time by which a rolled-back disk has been detected, if it will be.
    pub(crate) rollback_detected_at: Time,
    /// When the last wrong clock is fixed.
    pub(crate) clock_off_until: Option<Time>,
    /// The accounts whose clients crashed with messages that may be lost.
    pub(crate) orphans: BTreeSet<AccountId>,
    pub(crate) history: History,
    /// What clients did to messages.
    pub(crate) ledger: Ledger,
    pub(crate) files: Files,
    /// How often each history rule was exercised, once the history is checked.
    pub(crate) exercised: BTreeMap<Rule, u64>,
    /// Whether some servers cannot reach some others.
    pub(crate) cut: bool,
    pub(crate) trace: Option<RunTrace>,
    steps: u64,
    step_hasher: DefaultHasher,
    narrate: bool,
}

impl World {
    /// Creates the world of a seed.
    pub fn new(seed: u64) -> Self {
        Self::of(&Schedule::draw(seed))
    }

    /// Creates a world from a schedule.
    pub fn of(schedule: &Schedule) -> Self {
        let seed = Randomness::per_stream(schedule.seed);
        let mut world = Self::build(schedule.swarm.clone(), seed, Edition::Current);
        world.entries.clone_from(&schedule.entries);
        world.seed = schedule.seed;
        world.redraws = schedule.redraws;
        world.planted_fault = schedule.planted_fault;

        // An older release refuses to open the data that scenarios write.
        if !schedule.has(Fault::Upgrade) {
            world.scenarios.clone_from(&schedule.scenarios);
        }
        world
    }

    /// Creates the world of a seed as the first edition did: see [`Swarm::draw_first`].
    pub fn first_edition(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let swarm = Swarm::draw_first(&mut rng);
        Self::build(swarm, Randomness::Shared(rng), Edition::First)
    }

    /// Creates a world with these parameters and no schedule.
    pub fn with(swarm: Swarm, rng: Rng) -> Self {
        Self::build(swarm, Randomness::Shared(rng), Edition::First)
    }

    fn build(swarm: Swarm, mut randomness: Randomness, edition: Edition) -> Self {
        let mut servers: Vec<Server> = (0..swarm.servers)
            .map(|n| Server::new(n, swarm.founders(), randomness.of(RandomStream::Server(n))))
            .collect();
        let users: Vec<SimUser> = (0..swarm.clients)
            .map(|n| SimUser::new(n, &swarm, randomness.of(RandomStream::Client(n)), edition))
            .collect();
        let mut delay_factors = BTreeMap::new();
        if edition == Edition::Current {
            for a in 0..swarm.servers {
                let off = randomness.of(RandomStream::Server(a)).below(2 * swarm.clocks_ms + 1);
                servers[a].drift_ms = off.cast_signed() - swarm.clocks_ms.cast_signed();
                for b in 0..swarm.servers {
                    let factor = 1 + randomness
                        .of(RandomStream::Route(a, b))
                        .below(u64::from(swarm.delay_spread));
                    delay_factors.insert((a, b), factor);
                }
            }
        }

        let mut world = Self {
            time: Time::from_micros(0),
            began: Time::from_micros(0),
            order: 0,
            queue: BTreeMap::new(),
            seed: 0,
            randomness,
            swarm,
            entries: Vec::new(),
            redraws: Redraws::Never,
            planted_fault: None,
            scenarios: Vec::new(),
            completed_scenarios: BTreeMap::new(),
            visitors: Visitors::default(),
            servers,
            users,
            links: BTreeMap::new(),
            connections: BTreeMap::new(),
            last_id: 0,
            blocked: BTreeMap::new(),
            routes: BTreeMap::new(),
            stalls: Stalls::default(),
            delay_factors,
            injections: Vec::new(),
            causes: BTreeMap::new(),
            injected: Vec::new(),
            unknown: UnknownData::default(),
            forks: Vec::new(),
            scrubs: Scrubs::default(),
            overload: OverloadStats::default(),
            liveness: LivenessMonitor::default(),
            failover: FailoverMonitor::default(),
            operator: Operator::default(),
            rosters: RosterMonitor::default(),
            faults_active: true,
            replaced: None,
            rollback_detected_at: Time::from_micros(0),
            clock_off_until: None,
            orphans: BTreeSet::new(),
            history: History::default(),
            ledger: Ledger::default(),
            files: Files::default(),
            exercised: BTreeMap::new(),
            cut: false,
            trace: None,
            steps: 0,
            step_hasher: DefaultHasher::new(),
            narrate: false,
        };

        world.history = world.new_history();
        world.found_cluster();
        world.write_old_logs();
        for server in 0..world.servers.len() {
            world.later(0, Action::Start { server });
        }

        world.later(1000, Action::Redial);
        for user in 0..world.users.len() {
            world.later(1_300_000, Action::Timer { user });
        }
        world
    }

    /// Whether it uses separate random streams, as all but first-edition worlds do.
    pub(crate) const fn is_current_edition(&self) -> bool {
        matches!(self.randomness, Randomness::PerStream(_))
    }

    /// Enables tracing for the HTML report.
    pub fn trace(&mut self) {
        self.trace = Some(RunTrace::default());
    }

    /// The schedule of what actually happened, without randomness.
    pub fn realized_schedule(&self) -> Schedule {
        let mut entries: Vec<Entry> =
            self.entries.iter().filter(|e| matches!(e.what, Planned::Act(_))).cloned().collect();
        entries.extend(self.injected.iter().map(|happened| Entry {
            at: happened.planned,
            what: Planned::Injection(happened.injection.clone()),
        }));
        entries.sort_by_key(|entry| entry.at);

        Schedule {
            swarm: self.swarm.clone(),
            seed: self.seed,
            entries,
            redraws: Redraws::Never,
            planted_fault: self.planted_fault,
            scenarios: self.scenarios.clone(),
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
            (format!("{}{}", server.server_name, if is_copy { " (copy)" } else { "" }), is_copy)
        };
        self.servers.iter().enumerate().map(name).collect()
    }

    /// The clients' names.
    pub(crate) fn client_names(&self) -> impl Iterator<Item = String> + use<> {
        (0..self.users.len()).map(|n| format!("person{n}"))
    }

    /// The faults that were injected.
    pub fn injected(&self) -> &[InjectedFault] {
        &self.injected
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
