//! Faults that leave a server half dead for minutes. Its clients reach it throughout.

use std::time::Duration;

use chatty_core::time::Time;

use super::FaultStep;
use crate::faults::Fault;
use crate::schedule::Injection;
use crate::world::{Action, World};

/// How long a sync of a crawling disk takes for each point of strength.
const SYNC_PER_STRENGTH: Duration = Duration::from_millis(100);
/// How long each cut of a flickering server lasts for each point of strength.
const CUT_MICROS_PER_STRENGTH: u64 = 200_000;
/// How many times longer those cuts are than the pauses between them. The injection's seed chooses.
const CUT_TO_PAUSE: [u64; 3] = [3, 1, 8];

/// A disk whose syncs take seconds, or never return.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskStall {
    pub(crate) fault: Fault,
    /// How long each sync takes, unless the stall ends first.
    sync: Duration,
    until: Time,
}

impl DiskStall {
    pub(crate) fn is_active(&self, now: Time) -> bool {
        now < self.until
    }

    /// How much longer a sync takes if it starts now.
    pub(crate) fn delay_micros(&self, now: Time) -> u64 {
        let delay = self.sync.min(self.until.since(now));
        u64::try_from(delay.as_micros()).unwrap_or(u64::MAX)
    }
}

impl World {
    /// Makes a server's disk finish no sync for this long.
    pub(crate) fn hang_disk(&mut self, n: usize, duration: Duration) {
        let until = self.time + duration;
        self.servers[n].stall = Some(DiskStall { fault: Fault::HungDisk, sync: duration, until });
    }

    /// Makes a disk hang or crawl. Returns `false` if it already does.
    pub(super) fn stall_disk(&mut self, injection: &Injection) -> bool {
        let server = &mut self.servers[injection.server];
        if server.disk_stall(self.time).is_some() {
            return false;
        }

        let sync = match injection.fault {
            Fault::HungDisk => injection.duration,
            _ => SYNC_PER_STRENGTH * u32::from(injection.strength),
        };
        let until = self.time + injection.duration;
        server.stall = Some(DiskStall { fault: injection.fault, sync, until });
        true
    }

    /// Cuts all routes from a server if the injection's seed is even, and otherwise all routes to it.
    pub(super) fn isolate_one_way(&mut self, nth: usize, injection: &Injection) {
        let n = injection.server;
        for other in (0..self.swarm.servers).filter(|other| *other != n) {
            if injection.seed.is_multiple_of(2) {
                self.cut_route(nth, n, other, injection.micros());
            } else {
                self.cut_route(nth, other, n, injection.micros());
            }
        }
    }

    /// Isolates a server again and again. At strength 30 and seed 0, that is for 6 of every 8 seconds.
    pub(super) fn flicker(&mut self, nth: usize, injection: &Injection) {
        let n = injection.server;
        let cut = CUT_MICROS_PER_STRENGTH * u64::from(injection.strength.max(1));
        let pause = cut / CUT_TO_PAUSE[injection.seed as usize % CUT_TO_PAUSE.len()];

        for start in (0..injection.micros()).step_by((cut + pause) as usize) {
            let length = cut.min(injection.micros() - start);
            for other in (0..self.swarm.servers).filter(|other| *other != n) {
                self.later(start, Action::FaultStep(FaultStep::CutAgain(nth, n, other, length)));
                self.later(start, Action::FaultStep(FaultStep::CutAgain(nth, other, n, length)));
            }
        }
    }
}
