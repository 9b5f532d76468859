//! Disk faults: lost, rolled back or damaged. They occur one at a time: the next disk can be lost
//! once the last replacement has caught up.

use std::time::Duration;

use chatty_core::id::ServerId;
use chatty_core::io::DiskHealth;
use chatty_core::vector::Vector;

use super::{FaultStep, InjectionStart};
use crate::environment::disk::Disk;
use crate::environment::randomness::RandomStream;
use crate::world::{Action, World};

/// How soon a rolled-back disk is detected, if it lacks events that it had announced.
const ROLLBACK_DETECTION: Duration = Duration::from_secs(1);

impl World {
    /// The configured servers, excluding copies.
    pub(crate) fn originals(&self) -> impl Iterator<Item = &crate::server::Server> {
        self.servers.iter().take(self.swarm.servers)
    }

    /// Those of them that have joined the cluster and not left it.
    pub(crate) fn insiders(&self) -> impl Iterator<Item = &crate::server::Server> {
        self.originals().filter(|server| !server.is_outside())
    }

    /// Whether a copy or clone of a server has been started and not yet permanently stopped.
    pub(crate) fn has_copy(&self) -> bool {
        self.servers[self.swarm.servers..].iter().any(|copy| !copy.is_retired())
    }

    pub(super) fn may_lose_a_disk(&self) -> bool {
        let well = self.insiders().all(|server| server.is_alive());
        let is_healthy = self.insiders().all(|server| server.disk.health() == DiskHealth::Sound);
        let whole = self.insiders().all(|server| server.disk.rot.is_none());
        let judged = !self.is_current_edition() || self.rollback_detected_at <= self.time;
        well && is_healthy
            && whole
            && judged
            && !self.has_copy()
            && self.fewest_voters() >= 2
            && self.lost_members().is_empty()
            && self.is_caught_up()
            && self.are_clones_judged()
    }

    fn is_caught_up(&self) -> bool {
        self.replaced.as_ref().is_none_or(|(servers, owed)| {
            let has_all =
                |n: &usize| owed.iter().all(|(log, upto)| self.servers[*n].disk.upto(log) >= upto);
            servers.iter().all(has_all)
        })
    }

    /// Whether this server's disk may be lost, because no other is being repaired.
    pub(super) fn others_are_healthy(&self, n: usize) -> bool {
        let whole = |server: &crate::server::Server| {
            let is_healthy = server.disk.health() == DiskHealth::Sound && server.disk.rot.is_none();
            server.index == n || server.is_alive() && is_healthy
        };
        self.insiders().all(whole)
            && (self.is_caught_up() || self.replaced.as_ref().is_some_and(|(of, _)| *of == [n]))
    }

    /// Replaces a disk with an empty one or with some server's backup. The backup is taken now, and
    /// the others continue until it is restored. With five servers, `other` may lose its disk too.
    pub(super) fn wipe(&mut self, n: usize, other: usize, long: u64) -> bool {
        if !self.may_lose_a_disk() {
            return false;
        }

        let backup = self.draw_backup();
        self.replace_disk(n, long);
        if self.may_lose_another(other) {
            let later = self.randomness.of(RandomStream::Injection).below(6_000_000);
            self.replace_disk(other, later);
            self.require_catch_up(&[n, other]);
        }
        self.servers[n].disk = backup.unwrap_or_default();
        true
    }

    /// True half of the time, if two disks are a minority.
    fn may_lose_another(&mut self, n: usize) -> bool {
        let minority = (self.fewest_voters() - 1) / 2;
        self.is_current_edition()
            && minority >= 2
            && n < self.swarm.servers
            && !self.servers[n].is_outside()
            && self.randomness.of(RandomStream::Injection).one_in(2)
    }

    /// Half of the time, a backup of a random server. The first edition had no backups and drew
    /// nothing here.
    fn draw_backup(&mut self) -> Option<Disk> {
        if !self.is_current_edition() {
            return None;
        }
        let servers = self.swarm.servers as u64;
        let of = self.randomness.of(RandomStream::Injection).below(2 * servers) as usize;
        self.originals().nth(of).map(|server| server.disk.restored())
    }

    pub(crate) fn replace_disk(&mut self, n: usize, long: u64) {
        self.kill(n);
        self.servers[n].lose_disk(self.randomness.of(RandomStream::Server(n)));
        self.record_disk_lost(n);
        self.require_catch_up(&[n]);
        if self.has_roster() {
            self.take_out(n);
            self.plan_join(n, Duration::from_micros(long), None);
        } else {
            self.later(long, Action::Start { server: n });
        }
    }

    /// Records that disks lost data. They have caught up once they hold everything that exists now.
    pub(super) fn require_catch_up(&mut self, lost: &[usize]) {
        let mut owed = Vector::new();
        let forked = self.open_forks();
        for server in self.insiders() {
            let logs = server.disk.logs().iter().filter(|(log, _)| !forked.contains(log));
            logs.for_each(|(log, entries)| {
                owed.raise(*log, entries.len() as u64);
            });
        }
        self.replaced = Some((lost.to_vec(), owed));
    }

    /// Copies a data folder to restore it later. The injection counts when it is restored.
    pub(super) fn snapshot_disk(&mut self, n: usize, nth: usize) -> InjectionStart {
        let snapshot = Box::new(self.servers[n].disk.clone());
        let id = self.servers[n].id;
        let later = 100_000 + self.randomness.of(RandomStream::Injection).below(4_000_000);
        self.later(later, Action::FaultStep(FaultStep::RollBack(n, id, snapshot, nth)));
        InjectionStart::Armed
    }

    pub(super) fn roll_back(&mut self, n: usize, id: ServerId, mut snapshot: Disk, nth: usize) {
        if !self.faults_active || self.servers[n].id != id {
            return;
        }
        if !self.may_lose_a_disk() {
            if self.is_current_edition() {
                let again = FaultStep::RollBack(n, id, Box::new(snapshot), nth);
                self.later(100_000, Action::FaultStep(again));
            }
            return;
        }

        self.kill(n);
        self.require_catch_up(&[n]);
        if !self.may_restore_roster(n, &snapshot) {
            snapshot.roster.clone_from(&self.servers[n].disk.roster);
        }

        let older = snapshot.events() < self.servers[n].disk.events();
        self.servers[n].roll_back(snapshot);
        self.record_disk_lost(n);
        self.record_injected(nth);
        if older {
            self.record_effect_of(Some(nth));
        }

        let rng = self.randomness.of(RandomStream::Injection);
        let down = rng.below(2_000_000);
        let until_noticed = down + 1_000_000 + rng.below(4_000_000);
        self.rollback_detected_at = self.time + Duration::from_micros(down) + ROLLBACK_DETECTION;
        self.later(down, Action::Start { server: n });
        if !self.is_current_edition() {
            self.later(until_noticed, Action::FaultStep(FaultStep::Readmit(n)));
        }
    }

    /// Simulates the operator wiping a disk that is reported as rolled back.
    pub(super) fn readmit(&mut self, n: usize) {
        if self.servers[n].disk.health() == DiskHealth::RolledBack {
            self.replace_disk(n, 100_000);
        }
    }

    /// A server detects damage, keeps each log's prefix before it, and restarts.
    pub(super) fn damage(&mut self, n: usize, nth: usize) -> bool {
        if !self.may_lose_a_disk() {
            return false;
        }

        self.kill(n);
        self.require_catch_up(&[n]);
        let before = self.servers[n].disk.events();
        self.servers[n].salvage_random_damage(self.randomness.of(RandomStream::Injection));
        self.record_disk_lost(n);
        if self.servers[n].disk.events() < before {
            self.record_effect_of(Some(nth));
        }

        let down = self.randomness.of(RandomStream::Injection).below(1_000_000);
        self.later(down, Action::Start { server: n });
        true
    }
}
