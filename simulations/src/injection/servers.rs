//! Server faults: crashes, stops, pauses, slowness, drains, copies and wrong clocks.

use std::time::Duration;

use chatty_core::id::LinkId;
use chatty_core::io::Input;

use super::{FaultStep, InjectionStart};
use crate::environment::randomness::{PARTICIPANTS_MAX, RandomStream};
use crate::schedule::Injection;
use crate::server::Server;
use crate::world::{Action, World};

/// After this time, all linked servers know that a clock was fixed. A server that is silent for
/// longer is no longer linked.
const CLOCK_HEARD: Duration = Duration::from_secs(6);

impl World {
    pub(super) fn is_responsive(&self, n: usize) -> bool {
        self.servers[n].is_alive() && !self.servers[n].is_paused(self.time)
    }

    pub(super) fn crash(&mut self, n: usize, long: u64) -> bool {
        let alive = self.servers[n].is_alive();
        self.kill(n);
        self.later(long, Action::Start { server: n });
        alive
    }

    /// Makes the server crash during its next write.
    pub(super) fn arm_torn(&mut self, n: usize, nth: usize) -> InjectionStart {
        if !self.is_responsive(n) || self.servers[n].torn_write.is_some() {
            return InjectionStart::No;
        }
        self.servers[n].torn_write = Some(nth);
        InjectionStart::Armed
    }

    /// Crashes a server during the write in progress.
    pub(crate) fn on_tear(&mut self, n: usize, run: u64, nth: usize) {
        if !self.faults_active {
            return;
        }

        let same = self.servers[n].run == run && self.servers[n].is_alive();
        if !same || !self.servers[n].tear_write(self.randomness.of(RandomStream::Disk(n))) {
            self.servers[n].torn_write = Some(nth); // another fault was faster; the next write
            return;
        }

        self.kill(n);
        self.record_injected(nth);
        let long = self.injections[nth].injection.micros();
        self.later(long, Action::Start { server: n });
    }

    pub(crate) fn pause(&mut self, n: usize, long: Duration) -> bool {
        let well = self.is_responsive(n);
        if well {
            let until = self.time + long;
            self.servers[n].pause(until);
            self.at(until, Action::FaultStep(FaultStep::Resume(n)));
        }
        well
    }

    pub(super) fn stop(&mut self, n: usize, long: u64) -> bool {
        let well = self.is_responsive(n);
        if well {
            self.send_input(n, Input::Stop);
            self.later(300_000, Action::FaultStep(FaultStep::End(n)));
            self.later(300_000 + long, Action::Start { server: n });
        }
        well
    }

    /// Drains a server, then either stops it or resumes.
    pub(super) fn drain(&mut self, n: usize, long: u64) -> bool {
        let well = self.is_responsive(n);
        if well {
            self.send_input(n, Input::Drain);
            if self.randomness.of(RandomStream::Injection).one_in(2) {
                self.later(long, Action::FaultStep(FaultStep::GiveUpDrain(n)));
            } else {
                self.later(long, Action::FaultStep(FaultStep::End(n)));
                self.later(long + 200_000, Action::Start { server: n });
            }
        }
        well
    }

    pub(super) fn slow_server(&mut self, n: usize, injection: &Injection) -> bool {
        self.servers[n].sluggish =
            (u64::from(injection.strength) * 2000, self.time + injection.duration);
        self.servers[n].is_alive()
    }

    pub(super) fn set_clock(&mut self, nth: usize, n: usize, injection: &Injection) -> bool {
        // Only a minority of clocks may be wrong, including those that other servers last saw as
        // wrong.
        let is_noticed = self.clock_off_until.is_none_or(|off| off + CLOCK_HEARD <= self.time);
        if self.servers.iter().any(|server| server.skew_ms != 0)
            || self.is_current_edition() && !is_noticed
            || self.swarm.founding.is_some() && self.fewest_voters() < 3
        {
            return false;
        }

        self.clock_off_until = Some(self.time + injection.duration);
        let off = i64::try_from(self.randomness.of(RandomStream::Injection).below(20_000_000))
            .unwrap_or(0);
        self.servers[n].skew_ms = (off - 10_000_000) * i64::from(injection.strength) / 100;
        self.servers[n].skewed_by = Some(nth);
        self.later(injection.micros(), Action::FaultStep(FaultStep::FixClock(n)));
        true
    }

    /// Fixes the clock of a server that starts without a quorum. Nobody would tell it that its
    /// clock is wrong, and no guarantees would cover what it accepts.
    pub(crate) fn fix_clock_if_isolated(&mut self, n: usize) {
        if !self.is_current_edition() || self.servers[n].skew_ms == 0 {
            return;
        }

        let reaches = |other: &usize| {
            *other != n
                && self.is_responsive(*other)
                && !self.is_blocked(n, *other)
                && !self.is_blocked(*other, n)
        };
        let voters = self.voters_on_disk(n);
        let others = voters.iter().copied().filter(reaches).count();
        if (others + usize::from(voters.contains(&self.servers[n].index))) * 2 <= voters.len() {
            self.servers[n].skew_ms = 0;
        }
    }

    /// Skews a clock by at most 0.9 s. A server that is a second off accepts no writes.
    pub(super) fn skew(&mut self, nth: usize, n: usize, injection: &Injection) -> bool {
        if self.servers[n].skew_ms != 0 {
            return false;
        }

        let most = i64::from(injection.strength) * 9;
        let rng = self.randomness.of(RandomStream::Injection);
        self.servers[n].skew_ms = if rng.one_in(2) { most } else { -most };
        self.servers[n].skewed_by = Some(nth);
        self.later(injection.micros(), Action::FaultStep(FaultStep::FixClock(n)));
        true
    }

    /// Forges the kernel's signal that the peer is gone, for all of a server's connections.
    pub(super) fn false_hint(&mut self, n: usize) -> bool {
        if !self.is_responsive(n) {
            return false;
        }

        let links: Vec<u64> = self
            .links
            .iter()
            .filter(|(_, link)| link.ends.contains(&n) && link.up == [true, true])
            .map(|(id, _)| *id)
            .collect();
        let connections: Vec<(usize, u64)> = self
            .connections
            .values()
            .filter(|connection| {
                connection.server == n && connection.up_at_server && connection.up_at_client
            })
            .map(|connection| (connection.user, connection.conn.0))
            .collect();

        for link in &links {
            self.notify_link(*link, n, Input::Hint(LinkId(*link)));
        }
        for (user, conn) in &connections {
            self.later(0, Action::ClientHint { user: *user, conn: *conn });
        }
        !links.is_empty() || !connections.is_empty()
    }

    /// Starts a second server from the same data folder. A strong injection cuts the original off
    /// from half of the others, which then reach only the copy.
    pub(super) fn copy(&mut self, nth: usize, injection: &Injection) -> bool {
        let n = injection.server;
        if !self.may_copy() || self.servers.len() + 1 >= PARTICIPANTS_MAX {
            return false;
        }

        let copy = Server::copy_of(&self.servers[n]);
        self.servers.push(copy);
        let ghost = self.servers.len() - 1;
        self.require_catch_up(&[n]);
        self.record_partition();
        self.later(0, Action::Start { server: ghost });

        if injection.strength > 50 {
            for other in (0..self.swarm.servers).filter(|other| *other != n) {
                if self.randomness.of(RandomStream::Injection).one_in(2) {
                    self.cut_route(nth, n, other, injection.micros());
                    self.cut_route(nth, other, n, injection.micros());
                }
            }
        }
        self.later(injection.micros(), Action::FaultStep(FaultStep::EndCopy(ghost)));
        true
    }

    /// Simulates the operator stopping a copy. Anything that only the copy held is lost.
    pub(super) fn end_copy(&mut self, ghost: usize) {
        if self.servers[ghost].is_retired() {
            return;
        }

        self.kill(ghost);
        let disk = self.servers[ghost].retire();
        let index = self.servers[ghost].index;
        self.servers[index].add_lost_disk(disk);
        self.record_partition();
        self.record_disk_lost(index);
        self.require_catch_up(&[index]);
        self.end_clone(ghost);
    }

    /// Simulates the operator, who wipes disks reported as rolled back or copied, one at a time.
    pub(crate) fn run_operator(&mut self) {
        self.repair_forks();
        self.verify_healed();
        use chatty_core::io::DiskHealth;

        for n in 0..self.servers.len() {
            let accused = self.servers[n].disk.health() == DiskHealth::RolledBack;
            if !accused || self.servers[n].is_retired() {
                self.servers[n].accused_at = None;
                continue;
            }

            let since = *self.servers[n].accused_at.get_or_insert(self.time);
            if self.time.since(since) < Duration::from_secs(1) {
                continue;
            }

            if n >= self.swarm.servers {
                self.end_copy(n);
            } else if self.servers[n].is_alive() && self.others_are_healthy(n) {
                self.servers[n].accused_at = None;
                self.replace_disk(n, 100_000);
            }
        }
    }
}
