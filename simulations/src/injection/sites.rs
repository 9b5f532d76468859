//! Drifting clocks, and the absence of a site.

use super::FaultStep;
use crate::schedule::Injection;
use crate::world::{Action, World};

/// The interval between the small steps of a drifting clock.
const DRIFT_STEP_MICROS: u64 = 200_000;
/// How far a clock drifts in the longest absence.
const ABSENCE_DRIFT_MS: i64 = 17 * 60_000;

const fn sign(injection: &Injection) -> i64 {
    if injection.seed.is_multiple_of(2) { 1 } else { -1 }
}

impl World {
    /// The server that began at another site.
    pub(crate) fn site(&self) -> Option<usize> {
        self.swarm.founding.filter(|it| it.has_site).map(|it| it.founders - 1)
    }

    pub(super) fn drift(&mut self, injection: &Injection) -> bool {
        let step_ms = sign(injection) * i64::from(injection.strength.div_ceil(5));
        for nth in 0..=injection.micros() / DRIFT_STEP_MICROS {
            self.later(
                nth * DRIFT_STEP_MICROS,
                Action::FaultStep(FaultStep::Drift(injection.server, step_ms)),
            );
        }
        self.clock_off_until = Some(self.time + injection.duration);
        true
    }

    /// The months pass while the site's server restarts.
    pub(super) fn absence(&mut self, nth: usize, injection: &Injection) -> bool {
        let n = injection.server;
        if self.site() != Some(n) {
            return false;
        }

        self.isolate(nth, n, injection.micros() + 2_000_000);
        self.reset(|ends| ends.contains(&n));
        self.crash(n, 0);
        let drift_ms = sign(injection) * ABSENCE_DRIFT_MS * i64::from(injection.strength) / 100;
        self.servers[n].drift_ms =
            (self.servers[n].drift_ms + drift_ms).clamp(-ABSENCE_DRIFT_MS, ABSENCE_DRIFT_MS);
        self.clock_off_until = Some(self.time + injection.duration);
        true
    }
}
