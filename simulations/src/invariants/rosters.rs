//! The invariants of a cluster whose servers change:
//!
//! - Each era and number has one roster.
//! - Whatever a server has counted as replicated is on a majority of the current voters of its era,
//!   minus the disks that were lost with it.
//! - After the faults, no change stays open.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chatty_core::id::{Log, ServerName};
use chatty_core::io::DiskHealth;
use chatty_core::types::roster::{Roster, Stage};
use chatty_core::vector::Vector;

use crate::history::Voters;
use crate::server::Server;
use crate::world::World;

/// An era's counter and ID. A fixed list belongs to the first era.
pub(crate) type EraKey = (u32, u64);

/// What all servers together have decided and claimed.
#[derive(Debug, Default)]
pub(crate) struct RosterMonitor {
    decided: BTreeMap<(EraKey, u64), Arc<Roster>>,
    eras: BTreeMap<EraKey, EraState>,
}

#[derive(Debug, Default)]
struct EraState {
    /// The number of its newest roster.
    number: u64,
    /// That roster's voters, as an index into the history's.
    voters: Option<usize>,
    replicated: Vector,
}

fn roster_of(server: &Server) -> Option<&Arc<Roster>> {
    server.replica.as_ref()?.membership().roster()
}

pub(crate) fn era_of(server: &Server) -> EraKey {
    roster_of(server).map_or((0, 0), |roster| (roster.id.era.counter, roster.id.era.id))
}

impl World {
    /// The machines with these names.
    pub(crate) fn machines(&self, names: &BTreeSet<ServerName>) -> BTreeSet<usize> {
        self.originals().filter(|it| names.contains(&it.server_name)).map(|it| it.index).collect()
    }

    /// Records the voters of a roster, unless its era has a newer one.
    pub(crate) fn record_voters(&mut self, era: EraKey, number: u64, servers: BTreeSet<usize>) {
        let era = self.rosters.eras.entry(era).or_default();
        if number >= era.number {
            era.number = number;
            if let Some(old) = era.voters.replace(self.history.voters.len()) {
                self.history.voters[old].until = Some(self.time);
            }
            self.history.voters.push(Voters { servers, from: self.time, until: None });
        }
    }

    pub(crate) fn voters_of(&self, era: EraKey) -> Option<&BTreeSet<usize>> {
        Some(&self.history.voters[self.rosters.eras.get(&era)?.voters?].servers)
    }

    /// The number of voters in the newest roster of a server's era, whether it knows that or not.
    pub(crate) fn current_voters(&self, n: usize) -> usize {
        let server = &self.servers[n];
        let recorded = self.voters_of(era_of(server)).map(BTreeSet::len);
        // The era of a recovery is recorded only after the server's next step.
        let own = roster_of(server).map(|roster| roster.voters.len());
        recorded.or(own).unwrap_or(self.swarm.servers)
    }

    /// Checks the invariants after a server's step. No other step can break them.
    pub(crate) fn check_rosters(&mut self, n: usize) -> Result<(), String> {
        if self.swarm.founding.is_none() {
            return Ok(());
        }

        let era = era_of(&self.servers[n]);
        let mut has_changed = false;
        if let Some(roster) = roster_of(&self.servers[n]).cloned() {
            let number = roster.id.number;
            match self.rosters.decided.insert((era, number), roster.clone()) {
                Some(other) if other == roster => {}
                Some(other) => {
                    return Err(format!("two rosters have one number: {other:?} and {roster:?}"));
                }
                None => {
                    self.record_voters(era, number, self.machines(&roster.voters));
                    has_changed = true;
                }
            }
        }

        let server = &self.servers[n];
        let Some(broadcast) = server.replica.as_ref().map(|it| it.broadcast()) else {
            return Ok(());
        };

        let was_copied =
            self.servers[self.swarm.servers..].iter().any(|it| it.index == server.index);
        if broadcast.disk_health() == DiskHealth::RolledBack
            && !server.was_rolled_back
            && !was_copied
        {
            return Err(format!(
                "{} was accused, and no older disk was put back",
                server.server_name
            ));
        }

        let replicated = &mut self.rosters.eras.entry(era).or_default().replicated;
        for (log, upto) in broadcast.durable().iter() {
            if upto > replicated.upto(log) {
                has_changed |= replicated.raise(log, broadcast.replicated_upto(log));
            }
        }
        if has_changed { self.check_replicated(era) } else { Ok(()) }
    }

    fn check_replicated(&self, era: EraKey) -> Result<(), String> {
        let (Some(voters), Some(state)) = (self.voters_of(era), self.rosters.eras.get(&era)) else {
            return Ok(());
        };

        let holders = |log: Log, upto: u64| -> BTreeSet<usize> {
            // A copy's disk is lost when the copy is stopped.
            let counts = |(n, server): &(usize, &Server)| {
                (voters.contains(n) || *n != server.index) && server.disk.upto(log) >= upto
                    || server.lost_upto(log) >= upto
            };
            self.servers.iter().enumerate().filter(counts).map(|(_, it)| it.index).collect()
        };

        // The guarantee doesn't cover what a machine accepted while it was cloned.
        for (log, upto) in state.replicated.iter().filter(|(log, _)| !self.is_forked(*log)) {
            let holders = holders(log, upto);
            if holders.len() * 2 <= voters.len() {
                return Err(format!(
                    "event {upto} of {log} was called replicated, and of the voters {voters:?} of \
                     roster {} only {holders:?} have it or lost it",
                    state.number
                ));
            }
        }
        Ok(())
    }

    /// Describes what is missing until every machine is a full member and has the same roster.
    pub(crate) fn rosters_differ(&self) -> Option<String> {
        self.swarm.founding?;
        let first = self.servers[0].disk.roster.as_ref().map(|stored| &stored.view);
        let problem = |server: &Server| {
            let Some(stored) = &server.disk.roster else { return Some("has no roster") };
            let view = &stored.view;
            let member = stored.view.roster.member(server.id);
            if view.roster.next_voters.is_some() || stored.vote.accepted.is_some() {
                Some("has an open change")
            } else if !member.is_some_and(|it| it.stage == Stage::Full) {
                Some("is no full member")
            } else if member.is_some_and(|it| view.address(it) != server.addr()) {
                Some("is listed at an old address")
            } else {
                (Some(view) != first).then_some("has another roster than the first server")
            }
        };

        let found =
            self.originals().find_map(|it| Some(format!("{} {}", it.server_name, problem(it)?)));
        let running = || Some(format!("{:?} does not end", self.operator.running().next()?.change));
        let last = self.operator.commands.last().map(|it| (&it.change, &it.outcome));
        found.or_else(running).map(|what| format!("{what}; the last command was {last:?}"))
    }
}
