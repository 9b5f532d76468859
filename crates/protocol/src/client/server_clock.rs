//! The client's estimate of the servers' clock, and the message ids generated from it.

use std::time::Duration;

use crate::types::id::Mid;
use crate::types::rng::Rng;
use crate::types::time::Time;

/// The maximum clock skew between servers. An entry further in the future advances nothing.
pub(super) const SKEW_MAX_MS: u64 = 2000;

/// The estimated server time and the last id generated from it.
#[derive(Clone, Debug, Default)]
pub(super) struct ServerClock {
    /// A server's time in Unix milliseconds, and when it was read.
    clock: Option<(u64, Time)>,
    /// How far that time may be behind, because the response may have waited in a queue.
    uncertainty_ms: u64,
    last_mid: Mid,
}

impl ServerClock {
    /// Records the time in a response that took `waited`, on a link whose round trip without queues
    /// is `rtt`.
    pub(super) fn learn(&mut self, now: Time, clock_ms: u64, rtt: Duration, waited: Duration) {
        let ahead = u64::try_from(rtt.as_millis() / 2).unwrap_or(0);
        self.clock = Some((clock_ms.saturating_add(ahead), now));
        self.uncertainty_ms = u64::try_from(waited.as_millis()).unwrap_or(0).saturating_sub(ahead);
    }

    /// The latest timestamp that a server with a correct clock can have issued.
    pub(super) fn horizon_ms(&self, now: Time) -> u64 {
        self.clock_ms(now).saturating_add(self.uncertainty_ms).saturating_add(SKEW_MAX_MS)
    }

    /// The servers' current time. It is extrapolated with the monotonic clock, so this host's wall
    /// clock may be wrong or jump.
    pub(super) fn clock_ms(&self, now: Time) -> u64 {
        let Some((ms, at)) = self.clock else { return 0 };
        ms.saturating_add(u64::try_from(now.since(at).as_millis()).unwrap_or(0))
    }

    /// An id greater than all earlier ones, provided that the servers' clocks agree.
    pub(super) fn next_mid(&self, now: Time, rng: &mut Rng) -> Mid {
        let mid = Mid::at(self.clock_ms(now), rng.bits128());
        // Don't follow an id generated from a clock that was far ahead. The limit is half of what
        // servers allow, because their clock may have stalled since it was read.
        let mad = self.last_mid.unix_ms() > mid.unix_ms().saturating_add(SKEW_MAX_MS / 2);
        if mid > self.last_mid || mad {
            return mid;
        }

        let next = Mid::new(self.last_mid.bits().saturating_add(1));
        if next.bits() & 0x3fff_ffff_ffff_ffff != 0 {
            return next;
        }
        Mid::at(self.last_mid.unix_ms().saturating_add(1), rng.bits128())
    }

    pub(super) const fn used(&mut self, mid: Mid) {
        self.last_mid = mid;
    }
}
