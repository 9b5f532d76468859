//! The operator's changes as injections, and which other faults may coincide with them.
//!
//! A change of the roster relies on each member remembering its vote and its mark. A copy of a data
//! folder knows neither, and the cluster promises nothing if one takes part unnoticed. So copies run
//! between changes, and a rollback during a change spares the roster.

use std::time::Duration;

use chatty_core::node::membership::RosterChange;
use chatty_core::types::roster::{Roster, Stage, Vote};

use crate::environment::disk::Disk;
use crate::environment::randomness::RandomStream;
use crate::faults::Fault;
use crate::operator::newest;
use crate::schedule::Injection;
use crate::server::Server;
use crate::world::World;

/// An adoption stronger than this skips one server until the faults end.
const SKIPPING_STRENGTH: u8 = 75;
/// The faults that lose data, which a cluster of one would not survive.
const DATA_LOSSES: [Fault; 6] =
    [Fault::Wipe, Fault::RollBack, Fault::Damage, Fault::Copy, Fault::Clone, Fault::Rot];

impl World {
    pub(super) fn start_adoption(&mut self, injection: &Injection) -> bool {
        let mut rng = self.randomness.of(RandomStream::Injection).clone();
        let skipped = (injection.strength > SKIPPING_STRENGTH).then_some(injection.server);
        let delay = |n| match skipped == Some(n) {
            true => Duration::from_secs(3600),
            false => Duration::from_micros(rng.below(injection.micros() / 4 + 1)),
        };
        self.swarm.founding.is_some() && self.plan_adoption(delay)
    }

    pub(super) fn start_join(&mut self, nth: usize, n: usize) -> bool {
        let starts = self.has_roster() && !self.operator.plans_join(n);
        if starts {
            self.plan_join(n, Duration::ZERO, Some(nth));
        }
        starts
    }

    /// Removes a server by a command on the other server or, a quarter of the time, on itself.
    pub(super) fn start_removal(&mut self, nth: usize, injection: &Injection) -> bool {
        let disk = self.servers[injection.server].id;
        let at = if injection.seed.is_multiple_of(4) { injection.server } else { injection.other };
        let knows = newest(std::iter::once(&self.servers[at]));
        let Some(roster) = newest(self.insiders()) else { return false };
        let stays = |server: &&Server| {
            let is_named = |change: &RosterChange| *change == RosterChange::Remove(server.id);
            server.id != disk
                && roster.member(server.id).is_some_and(|member| member.stage == Stage::Full)
                && !self.operator.running().any(|command| is_named(&command.change))
        };

        let has = |faults: &[Fault]| self.swarm.faults.iter().any(|(it, _)| faults.contains(it));
        let needed = if has(&[Fault::Clock]) {
            3
        } else if has(&DATA_LOSSES) {
            2
        } else {
            1
        };

        let starts = self.is_responsive(at)
            && knows.is_some_and(|roster| roster.member(disk).is_some())
            && self.insiders().filter(stays).count() >= needed
            && !self.has_copy();
        if starts {
            self.command(at, RosterChange::Remove(disk), Some(nth));
        }
        starts
    }

    pub(super) fn start_move(&mut self, injection: &Injection) -> bool {
        let n = injection.server;
        let at = injection.other;
        if self.servers[n].disk.roster.is_none() || !self.crash(n, injection.micros() / 8) {
            return false;
        }

        self.servers[n].port += 1;
        let change = RosterChange::SetAddress(self.servers[n].id, self.servers[n].addr());
        self.command(if self.servers[at].is_outside() { n } else { at }, change, None);
        true
    }

    /// The size of the smallest set of voters by which a server counts, or soon may.
    pub(super) fn fewest_voters(&self) -> usize {
        let fewest = |server: &Server| {
            let Some(stored) = &server.disk.roster else { return self.swarm.founders() };
            let size = |it: &Roster| {
                it.next_voters.iter().fold(it.voters.len(), |n, next| n.min(next.len()))
            };
            let accepted = stored.vote.accepted.iter();
            accepted.fold(size(&stored.view.roster), |n, (_, next)| n.min(size(next)))
        };
        self.insiders().map(fewest).min().unwrap_or(1)
    }

    /// The machines that are the voters according to this server's disk.
    pub(super) fn voters_on_disk(&self, n: usize) -> Vec<usize> {
        match &self.servers[n].disk.roster {
            Some(stored) => self.machines(&stored.view.roster.voters).into_iter().collect(),
            None => (0..self.swarm.founders()).collect(),
        }
    }

    /// Whether a server may be copied or cloned, because no change of the roster is under way.
    pub(super) fn may_copy(&self) -> bool {
        let is_changing = |server: &Server| {
            server.disk.roster.as_ref().is_some_and(|stored| {
                stored.vote.accepted.is_some()
                    || stored.view.roster.members.iter().any(|it| it.stage != Stage::Full)
            })
        };
        self.may_lose_a_disk()
            && self.operator.running().next().is_none()
            && !self.insiders().any(is_changing)
    }

    /// Whether a rollback may include the roster, and not only the database. The server must forget
    /// no vote that still matters, and must not become a majority by itself.
    pub(super) fn may_restore_roster(&self, n: usize, old: &Disk) -> bool {
        let Some(current) = &self.servers[n].disk.roster else { return true };
        let has_current = |server: &Server| {
            let stored = server.disk.roster.as_ref();
            stored.is_some_and(|it| !current.view.roster.id.is_after(it.view.roster.id))
        };
        let voters = old.roster.as_ref().map(|it| it.view.roster.voters.len());
        current.vote == Vote::default()
            && voters.unwrap_or(self.swarm.founders()) >= 2
            && self.insiders().all(has_current)
    }
}
