//! Minimizes a failing schedule by removing everything that isn't needed for it to fail for the
//! same reason (delta debugging: Zeller and Hildebrandt, 2002).
//!
//! Each server, route and client has its own random stream, so most of the remainder behaves as
//! before. If it doesn't, a few other seeds are tried.

use std::time::Duration;

use super::{Entry, Planned, Schedule};
use crate::faults::{RANDOM_LIMITS, Swarm};
use crate::world::{Failure, World};

/// How many other seeds are tried for a smaller schedule.
const EXTRA_SEEDS: u64 = 2;

/// The result of shrinking.
pub struct Shrunk {
    /// A minimized schedule that fails.
    pub schedule: Schedule,
    /// Its failure.
    pub failure: Failure,
    /// The number of runs that shrinking took.
    pub runs: usize,
}

/// Shrinks a schedule within `runs_max` runs. Returns `None` if it doesn't fail.
pub fn shrink(schedule: &Schedule, runs_max: usize) -> Option<Shrunk> {
    let failure = fails(schedule)?;
    let kind = failure.kind();
    let best = Shrunk { schedule: schedule.clone(), failure, runs: 1 };
    let mut shrinker = Shrinker { kind, best, runs_max };
    loop {
        let before = shrinker.best.schedule.clone();
        shrinker.entries();
        shrinker.world();
        shrinker.weaken_faults();
        if shrinker.best.schedule == before || shrinker.is_spent() {
            break;
        }
    }
    Some(shrinker.best)
}

fn fails(schedule: &Schedule) -> Option<Failure> {
    crate::run_world(&mut World::of(schedule)).err()
}

struct Shrinker {
    kind: String,
    best: Shrunk,
    runs_max: usize,
}

impl Shrinker {
    const fn is_spent(&self) -> bool {
        self.best.runs >= self.runs_max
    }

    /// Adopts a candidate if it fails for the same reason, possibly with another seed.
    fn accepts(&mut self, candidate: Schedule) -> bool {
        if candidate == self.best.schedule {
            return false;
        }

        for more in 0..=EXTRA_SEEDS {
            if self.is_spent() {
                return false;
            }

            let seed = candidate.seed.wrapping_add(more);
            let schedule = Schedule { seed, ..candidate.clone() };
            self.best.runs += 1;
            if let Some(failure) = fails(&schedule).filter(|failure| failure.kind() == self.kind) {
                self.best.schedule = schedule;
                self.best.failure = failure;
                return true;
            }
        }
        false
    }

    fn try_entries(&mut self, entries: Vec<Entry>) -> bool {
        let candidate = Schedule { entries, ..self.best.schedule.clone() };
        self.accepts(candidate)
    }

    /// Removes scenarios, then each client's actions, then ranges of entries of halving size.
    fn entries(&mut self) {
        for nth in (0..self.best.schedule.scenarios.len()).rev() {
            let mut candidate = self.best.schedule.clone();
            candidate.scenarios.remove(nth);
            self.accepts(candidate);
        }

        for client in 0..self.best.schedule.swarm.clients {
            let of =
                |entry: &Entry| matches!(&entry.what, Planned::Act(act) if act.client == client);
            let rest = self.best.schedule.entries.iter().filter(|e| !of(e)).cloned().collect();
            self.try_entries(rest);
        }

        let mut size = self.best.schedule.entries.len().div_ceil(2).max(1);
        loop {
            let mut from = 0;
            while from < self.best.schedule.entries.len() && !self.is_spent() {
                let mut rest = self.best.schedule.entries.clone();
                rest.drain(from..rest.len().min(from + size));
                if !self.try_entries(rest) {
                    from += size;
                }
            }

            if size == 1 || self.is_spent() {
                return;
            }
            size = size.div_ceil(2);
        }
    }

    /// Simplifies the world: fewer servers and clients, default limits, and a shorter fault period.
    fn world(&mut self) {
        let plain = Swarm::calm(3, 1);
        let best = |shrinker: &Self| shrinker.best.schedule.clone();
        let mut candidate = best(self);
        let last = candidate.entries.last().map_or(Duration::ZERO, |entry| entry.at);
        candidate.swarm.fault_period = last + Duration::from_millis(100);
        self.accepts(candidate);

        for fewer in 1..best(self).swarm.clients {
            let mut candidate = best(self);
            candidate.swarm.clients = fewer;
            if candidate.is_possible() && self.accepts(candidate) {
                break;
            }
        }

        let mut candidate = best(self);
        candidate.swarm.servers = 3;
        if candidate.is_possible() {
            self.accepts(candidate);
        }

        let simpler: [fn(&mut Swarm, &Swarm); 7] = [
            |swarm, _| swarm.old_logs = 0,
            |swarm, plain| swarm.limits = plain.limits.clone(),
            |swarm, plain| swarm.retention = plain.retention,
            |swarm, plain| swarm.mesh = plain.mesh,
            |swarm, plain| swarm.feeds = plain.feeds,
            |swarm, _| (swarm.delay_spread, swarm.clocks_ms) = (1, 0),
            |swarm, _| swarm.rooms = 1,
        ];

        for simpler in simpler {
            let mut candidate = best(self);
            simpler(&mut candidate.swarm, &plain);
            if candidate.is_possible() {
                self.accepts(candidate);
            }
        }

        for (_, of) in RANDOM_LIMITS {
            let mut candidate = best(self);
            let mut usual = plain.limits.clone();
            *of(&mut candidate.swarm.limits) = *of(&mut usual);
            self.accepts(candidate);
        }
    }

    /// Makes the faults shorter and weaker.
    fn weaken_faults(&mut self) {
        for nth in 0..self.best.schedule.entries.len() {
            for part in [8_u8, 2] {
                let mut candidate = self.best.schedule.clone();
                if let Some(Entry { what: Planned::Injection(injection), .. }) =
                    candidate.entries.get_mut(nth)
                {
                    // Use whole microseconds, the precision of a schedule file.
                    injection.duration =
                        Duration::from_micros(injection.micros() / u64::from(part));
                    injection.strength = (injection.strength / part).max(1);
                    self.accepts(candidate);
                }
            }
        }
    }
}

impl Schedule {
    /// Whether every server, client and room that it refers to exists.
    fn is_possible(&self) -> bool {
        let servers = self.swarm.servers;
        let clients = self.swarm.clients;
        let rooms = self.swarm.rooms;
        self.swarm.founders() <= servers
            && self.entries.iter().all(|entry| match &entry.what {
                Planned::Injection(s) => {
                    s.server < servers && s.other < servers && s.client < clients
                }
                Planned::Act(act) => {
                    act.client < clients
                        && match act.action {
                            super::UserAction::Send { room, .. }
                            | super::UserAction::Read { room, .. } => room < rooms,
                            super::UserAction::SendDirect { client, .. }
                            | super::UserAction::Ban(client)
                            | super::UserAction::Kick(client) => client < clients,
                            super::UserAction::Rename(_)
                            | super::UserAction::Topic(_)
                            | super::UserAction::JoinBusy
                            | super::UserAction::Annotate { .. }
                            | super::UserAction::JoinPrivate
                            | super::UserAction::MakePrivate
                            | super::UserAction::SendPrivate(_)
                            | super::UserAction::DeleteAccount
                            | super::UserAction::Upload(..)
                            | super::UserAction::DeleteFile
                            | super::UserAction::SendBusy { .. }
                            | super::UserAction::ReadBusy(_) => true,
                        }
                }
            })
    }
}
