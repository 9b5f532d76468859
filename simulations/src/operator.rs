//! The operator of a cluster whose servers change.
//!
//! A machine always joins under the same name. The operator repeats each command until it is done or
//! refused, replaces servers that have lost their disks, and recovers a cluster that has lost its
//! majority that way. Once the faults end, they bring every machine into the cluster, so that all
//! disks can be compared.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use chatty_core::id::ServerId;
use chatty_core::io::DiskHealth;
use chatty_core::node::membership::{Candidate, MemberStatus, Progress, RosterChange};
use chatty_core::time::Time;
use chatty_core::types::roster::{
    ClusterView, JoinTicket, Member, Roster, RosterKey, Stage, StoredRoster,
};
use chatty_core::types::site::Site;
use chatty_core::wire::frame::SERVER_MINOR;

use crate::environment::randomness::RandomStream;
use crate::injection::effects::Cause;
use crate::server::Server;
use crate::world::{Action, World};

/// How long after the faults a removed server is left to learn of its removal by itself.
const EXIT_WAIT: Duration = Duration::from_secs(10);

/// What the operator is doing.
#[derive(Debug, Default)]
pub(crate) struct Operator {
    /// Roster 1, once the cluster was founded with it or its adoption has begun.
    first: Option<Arc<StoredRoster>>,
    /// When each founder is to be adopted.
    adoptions: BTreeMap<usize, Time>,
    /// The machines that are to join, from when, and why.
    joins: BTreeMap<usize, (Time, Cause)>,
    /// All commands so far.
    pub(crate) commands: Vec<Command>,
    healed_at: Option<Time>,
}

/// A command on one server.
#[derive(Debug)]
pub(crate) struct Command {
    /// The machine that it runs on, and its disk at the time.
    at: (usize, ServerId),
    pub(crate) change: RosterChange,
    /// The machine for whose joining it is run.
    joiner: Option<usize>,
    pub(crate) cause: Cause,
    /// `None` while it runs. An error is the reason for its refusal.
    pub(crate) outcome: Option<Result<(), String>>,
}

impl Operator {
    /// The commands that are still running.
    pub(crate) fn running(&self) -> impl Iterator<Item = &Command> {
        self.commands.iter().filter(|command| command.outcome.is_none())
    }

    /// Whether a machine is waiting to join.
    pub(crate) fn plans_join(&self, n: usize) -> bool {
        self.joins.contains_key(&n)
    }
}

/// The newest roster on these servers' disks.
pub(crate) fn newest<'a>(servers: impl Iterator<Item = &'a Server>) -> Option<Arc<Roster>> {
    let rosters = servers.filter_map(|server| Some(&server.disk.roster.as_ref()?.view.roster));
    rosters.max_by_key(|roster| (roster.id.era.counter, roster.id.number)).cloned()
}

impl World {
    /// Leaves the spare machines outside, and gives the founders their roster if they begin with one.
    pub(crate) fn found_cluster(&mut self) {
        let Some(founding) = self.swarm.founding else { return };
        for n in founding.founders..self.swarm.servers {
            self.servers[n].leave(self.randomness.of(RandomStream::Server(n)));
        }

        self.record_voters((0, 0), 0, (0..self.site().unwrap_or(founding.founders)).collect());
        if founding.has_roster {
            self.plan_adoption(|_| Duration::ZERO);
            for server in &mut self.servers[..founding.founders] {
                server.disk.roster.clone_from(&self.operator.first);
            }
        }
    }

    /// Whether the cluster was founded with a roster, or its adoption has begun.
    pub(crate) const fn has_roster(&self) -> bool {
        self.operator.first.is_some()
    }

    /// Begins the adoption, in which each founder gets the roster after its delay or when the faults
    /// end. Returns `false` if it has begun already, or a server must be upgraded first.
    pub(crate) fn plan_adoption(&mut self, mut delay: impl FnMut(usize) -> Duration) -> bool {
        if self.has_roster() || self.originals().any(|server| server.minor != SERVER_MINOR) {
            return false;
        }

        let member = |server: &Server| Member {
            name: server.server_name.clone(),
            generation: server.generation,
            disk: server.id,
            stage: Stage::Full,
            first_address: server.addr(),
        };

        let mut view = ClusterView::of(Roster::first(self.insiders().map(member).collect(), None));
        if let Some(server) = self.site().map(|n| &self.servers[n]) {
            Arc::make_mut(&mut view.roster).voters.remove(&server.server_name);
            view.set_site(
                server.id,
                Some(&Site { name: server.server_name.clone(), is_voter: false }),
                0,
            );
        }

        self.operator.first = Some(Arc::new(StoredRoster::new(RosterKey::derive(b"key"), view)));
        self.operator.adoptions =
            (0..self.swarm.founders()).map(|n| (n, self.time + delay(n))).collect();
        true
    }

    /// Makes a machine join after a delay, in place of the member that has its name.
    pub(crate) fn plan_join(&mut self, n: usize, delay: Duration, cause: Cause) {
        self.operator.joins.insert(n, (self.time + delay, cause));
    }

    /// The request for a machine to join with this link.
    pub(crate) fn join_request(&self, n: usize, ticket: JoinTicket) -> RosterChange {
        let server = &self.servers[n];
        let name = Some(server.server_name.clone());
        RosterChange::Add(Candidate { name, disk: server.id, addr: server.addr(), ticket })
    }

    /// A join link that is made on this server.
    pub(crate) fn invite(&mut self, at: usize, places: u8) -> JoinTicket {
        let epoch = self.servers[at].disk.roster.as_ref().map_or(0, |it| it.view.roster.link_epoch);
        let expires_ms = self.now_of(at).wall_ms + 3_600_000;
        JoinTicket { id: self.next_id(), epoch, expires_ms, places }
    }

    /// Starts a command on a server, and returns its index.
    pub(crate) fn command(&mut self, at: usize, change: RosterChange, cause: Cause) -> usize {
        let at = (at, self.servers[at].id);
        let nth = self.operator.commands.len();
        self.operator.commands.push(Command { at, change, joiner: None, cause, outcome: None });
        self.repeat_command(nth);
        nth
    }

    /// Stops a server that is no longer a member. It keeps its logs.
    pub(crate) fn take_out(&mut self, n: usize) {
        self.kill(n);
        self.servers[n].leave(self.randomness.of(RandomStream::Server(n)));
        self.trace_server(n, "has left");

        // For the cluster, what only this disk holds is lost until it joins again.
        let roster = newest(self.insiders());
        let is_member = |server: &&Server| roster.iter().any(|it| it.member(server.id).is_some());
        let is_only_here = self.servers[n].disk.logs().iter().any(|(log, entries)| {
            self.insiders().filter(is_member).all(|it| it.disk.upto(*log) < entries.len() as u64)
        });
        if is_only_here {
            self.record_disk_lost(n);
        }
    }

    /// The members of the newest roster whose disks no longer exist.
    pub(crate) fn lost_members(&self) -> BTreeSet<ServerId> {
        let first = || Some(self.operator.first.as_ref()?.view.roster.clone());
        let roster = newest(self.insiders()).or_else(first);
        let disks = roster.iter().flat_map(|roster| &roster.members).map(|member| member.disk);
        disks.filter(|disk| self.originals().all(|server| server.id != *disk)).collect()
    }

    /// Takes the operator's next steps.
    pub(crate) fn operate_roster(&mut self) {
        if self.swarm.founding.is_none() {
            return;
        }

        if !self.faults_active {
            self.complete_cluster();
        }

        let now = self.time;
        let is_healed = !self.faults_active;
        for (n, at) in self.operator.adoptions.clone() {
            if at <= now || is_healed {
                self.adopt(n);
            }
        }

        (0..self.operator.commands.len()).for_each(|nth| self.repeat_command(nth));
        for (n, (at, cause)) in self.operator.joins.clone() {
            if at <= now || is_healed {
                self.recover_if_needed();
                self.advance_join(n, cause);
            }
        }
    }

    /// Plans whatever it takes to make every machine a member at its current address.
    fn complete_cluster(&mut self) {
        let healed_at = *self.operator.healed_at.get_or_insert(self.time);
        self.plan_adoption(|_| Duration::ZERO);
        for n in 0..self.swarm.servers {
            let id = self.servers[n].id;
            let addr = self.servers[n].addr();
            let others = newest(self.insiders().filter(|server| server.index != n));
            if self.servers[n].is_outside() {
                self.operator.joins.entry(n).or_insert((healed_at, None));
            } else if others.is_some_and(|roster| roster.member(id).is_none())
                && self.time.since(healed_at) >= EXIT_WAIT
            {
                self.take_out(n);
            } else if let Some(at) = self.best_informed()
                && let Some(stored) = &self.servers[at].disk.roster
                && stored.view.roster.member(id).is_some_and(|it| stored.view.address(it) != addr)
            {
                let change = RosterChange::SetAddress(id, addr);
                if self.operator.running().all(|command| command.change != change) {
                    self.command(at, change, None);
                }
            }
        }
    }

    /// A member of the newest roster that has that roster on its disk.
    fn best_informed(&self) -> Option<usize> {
        let roster = newest(self.insiders())?;
        let has_it = |server: &&Server| {
            roster.member(server.id).is_some()
                && server.disk.roster.as_ref().is_some_and(|it| it.view.roster.id == roster.id)
        };
        self.insiders().find(has_it).map(|server| server.index)
    }

    fn adopt(&mut self, n: usize) {
        let now = self.now_of(n);
        let (server, Some(first)) = (&mut self.servers[n], &self.operator.first) else { return };
        if first.view.roster.member(server.id).is_some()
            && !server.is_paused(now.time)
            && let Some(replica) = &mut server.replica
            && replica.membership().roster().is_none()
        {
            replica.adopt(now, StoredRoster::clone(first));
            self.tick_soon(n);
        }
    }

    fn repeat_command(&mut self, nth: usize) {
        let Command { at: (n, disk), outcome: None, .. } = self.operator.commands[nth] else {
            return;
        };

        let now = self.now_of(n);
        let command = &mut self.operator.commands[nth];
        let server = &mut self.servers[n];
        if server.id != disk {
            command.outcome = Some(Err("its server is gone".into()));
            return;
        }

        let is_paused = server.is_paused(now.time);
        let Some(replica) = server.replica.as_mut().filter(|_| !is_paused) else { return };
        match replica.change_roster(now, &command.change) {
            Progress::Working(_) => {}
            Progress::Refused(reason) => command.outcome = Some(Err(reason)),
            Progress::Done => {
                command.outcome = Some(Ok(()));
                let cause = command.cause;
                if let RosterChange::Add(Candidate { disk, .. }) = command.change
                    && let Some(saved) = replica.membership().saved().cloned()
                {
                    self.start_joiner(disk, &saved);
                }
                self.record_effect_of(cause);
            }
        }
        self.tick_soon(n);
    }

    /// Starts an admitted machine with its inviter's roster.
    fn start_joiner(&mut self, disk: ServerId, inviter: &StoredRoster) {
        let n = self.originals().position(|server| server.id == disk && server.is_outside());
        let (Some(n), Some(member)) = (n, inviter.view.roster.member(disk)) else { return };
        let stored = StoredRoster::new(inviter.key.clone(), inviter.view.clone());
        self.servers[n].enter(member.generation);
        self.servers[n].disk.roster = Some(Arc::new(stored));
        self.operator.joins.remove(&n);
        self.later(0, Action::Start { server: n });
    }

    /// Runs the next command of a machine's joining on a random member.
    fn advance_join(&mut self, n: usize, cause: Cause) {
        let serves = |server: &&Server| {
            server.status() == Some(MemberStatus::Member(Stage::Full))
                && server.disk.roster.is_some()
        };
        let members: Vec<usize> = self.insiders().filter(serves).map(|it| it.index).collect();
        let is_running = self.operator.running().any(|command| command.joiner == Some(n));
        if members.is_empty() || is_running || self.has_copy() {
            return;
        }

        let rng = self.randomness.of(RandomStream::Server(n));
        let at = members[rng.below(members.len() as u64) as usize];
        let roster = newest(std::iter::once(&self.servers[at]));
        let namesake =
            roster.and_then(|roster| Some(roster.named(&self.servers[n].server_name)?.disk));
        let nth = match namesake.filter(|disk| *disk != self.servers[n].id) {
            Some(old) => self.command(at, RosterChange::Remove(old), None),
            None => {
                let ticket = self.invite(at, 1);
                self.command(at, self.join_request(n, ticket), cause)
            }
        };
        self.operator.commands[nth].joiner = Some(n);
    }

    /// Starts a recovery if disks are lost and the healthy voters are no majority.
    fn recover_if_needed(&mut self) {
        let (Some(roster), Some(at)) = (newest(self.insiders()), self.best_informed()) else {
            return;
        };

        let is_healthy =
            |disk| self.insiders().any(|it| it.id == disk && it.disk.health() == DiskHealth::Sound);
        let era = roster.id.era.counter;
        let is_running = self.operator.running().any(
            |command| matches!(command.change, RosterChange::Recover { era: of, .. } if of == era),
        );
        let lost = self.lost_members();
        if !lost.is_empty() && !is_running && !roster.has_majority(&roster.voters, is_healthy) {
            self.command(at, RosterChange::Recover { era, lost }, None);
        }
    }
}
