//! Estimates the servers' clock, and generates message IDs from it.
//!
//! A message ID ([`Mid`]) begins with a time, and servers reject an ID whose time is in their
//! future. The client therefore never uses its own wall clock. It takes the time from a server's
//! response, and adds what its monotonic clock has measured since.

use std::time::Duration;

use crate::types::id::Mid;
use crate::types::rng::Rng;
use crate::types::time::Time;

/// The most by which the clocks of two servers may differ.
pub(super) const SKEW_MAX_MS: u64 = 2000;

/// The lowest 62 bits of a [`Mid`], which are random. The two bits above them are fixed, because an
/// ID is a UUIDv7.
const LOW_RANDOM_BITS: u128 = 0x3fff_ffff_ffff_ffff;

/// A server's time at one moment.
#[derive(Clone, Copy, Debug)]
struct ClockReading {
    /// The server's time, in Unix milliseconds.
    server_ms: u64,
    /// The same moment on this client's monotonic clock.
    read_at: Time,
}

/// The estimate of the servers' clock, and the last message ID that the client has used.
#[derive(Clone, Debug, Default)]
pub(super) struct ServerClock {
    /// The latest reading, or `None` until a server has responded.
    reading: Option<ClockReading>,
    /// How far the reading may be behind, because the response may have waited in a queue.
    uncertainty_ms: u64,
    /// The ID that the next one should exceed.
    last_mid: Mid,
}

impl ServerClock {
    /// Records the time `clock_ms` that a server has reported in a response. `waited` is how long
    /// the client waited for that response, and `rtt` is the link's round trip without queues.
    pub(super) fn learn(&mut self, now: Time, clock_ms: u64, rtt: Duration, waited: Duration) {
        // The response was on its way for at least half a round trip, and at most the whole wait.
        let one_way_ms = u64::try_from(rtt.as_millis() / 2).unwrap_or(0);
        let waited_ms = u64::try_from(waited.as_millis()).unwrap_or(0);

        let server_ms = clock_ms.saturating_add(one_way_ms);
        self.reading = Some(ClockReading { server_ms, read_at: now });
        self.uncertainty_ms = waited_ms.saturating_sub(one_way_ms);
    }

    /// The latest timestamp that a server with a correct clock can have issued, in Unix
    /// milliseconds.
    pub(super) fn horizon_ms(&self, now: Time) -> u64 {
        self.clock_ms(now).saturating_add(self.uncertainty_ms).saturating_add(SKEW_MAX_MS)
    }

    /// The servers' current time in Unix milliseconds, or 0 until a server has responded.
    pub(super) fn clock_ms(&self, now: Time) -> u64 {
        let Some(ClockReading { server_ms, read_at }) = self.reading else { return 0 };
        let elapsed_ms = u64::try_from(now.since(read_at).as_millis()).unwrap_or(0);
        server_ms.saturating_add(elapsed_ms)
    }

    /// Generates a message ID. It is greater than the last one passed to [`Self::used`], unless
    /// that one came from a clock that was far ahead.
    pub(super) fn next_mid(&self, now: Time, rng: &mut Rng) -> Mid {
        let from_clock = Mid::at(self.clock_ms(now), rng.bits128());

        // Counting on from an ID that is far ahead would yield IDs that servers reject. The limit
        // is half of what they allow, because their clock may have stalled since it was read.
        let limit_ms = from_clock.unix_ms().saturating_add(SKEW_MAX_MS / 2);
        let is_last_far_ahead = self.last_mid.unix_ms() > limit_ms;
        if from_clock > self.last_mid || is_last_far_ahead {
            return from_clock;
        }

        // The clock has not passed the last ID, so count on from that ID. If the addition carries
        // into the fixed bits, take a random ID in the next millisecond instead.
        let incremented = Mid::new(self.last_mid.bits().saturating_add(1));
        let has_carried = incremented.bits() & LOW_RANDOM_BITS == 0;
        if has_carried {
            return Mid::at(self.last_mid.unix_ms().saturating_add(1), rng.bits128());
        }
        incremented
    }

    /// Records that the client has used `mid`, so that the next ID exceeds it.
    pub(super) const fn used(&mut self, mid: Mid) {
        self.last_mid = mid;
    }
}
