//! Adaptive batching: how long the event loop waits for more work, depending on load.
//!
//! A single message has a high fixed cost: a loop iteration, an fsync, and a packet and
//! acknowledgement for each reader. A lightly loaded server handles each message immediately. A
//! busy one batches a few to share that cost, which would otherwise take all its time and raise
//! latency for everyone.
//!
//! ```text
//!           calm            from 5,000           at 20,000 a second and more
//!   gap     0               grows evenly to      3 ms from one tick to the next
//!   hold    0               grows evenly to      15 ms until a client's first item may be released
//! ```

use std::time::{Duration, Instant};

/// Below this many frames per second, in and out, nothing is delayed.
const CALM: f64 = 5_000.0;
/// From this rate on, the delays are at their maximum.
const BUSY: f64 = 20_000.0;
/// The maximum time between the starts of two ticks. A message passes through about five ticks
/// until it is `replicated`.
const GAP_MAX: Duration = Duration::from_millis(3);
/// The longest time that an item waits for others to the same client, before the releaser takes it up.
const HOLD_MAX: Duration = Duration::from_millis(15);
/// The window over which the rate is measured.
const WINDOW: Duration = Duration::from_millis(50);

/// Measures the load and derives the batching delays.
#[derive(Debug)]
pub(super) struct Pacer {
    /// The start of the current window.
    since: Instant,
    /// The frames counted in the current window.
    frames: u32,
    /// Between calm (0) and busy (1).
    load: f64,
}

impl Pacer {
    pub(super) const fn start(now: Instant) -> Self {
        Self { since: now, frames: 0, load: 0.0 }
    }

    /// Counts incoming or outgoing frames.
    pub(super) const fn add(&mut self, frames: u32) {
        self.frames = self.frames.saturating_add(frames);
    }

    /// Updates the load at the end of a tick.
    pub(super) fn end_tick(&mut self, now: Instant) {
        let span = now.duration_since(self.since);
        if span >= WINDOW {
            let rate = f64::from(self.frames) / span.as_secs_f64();
            self.load = ((rate - CALM) / (BUSY - CALM)).clamp(0.0, 1.0);
            self.since = now;
            self.frames = 0;
        }
    }

    /// The shortest time from the beginning of a tick to that of the next.
    pub(super) fn gap(&self) -> Duration {
        GAP_MAX.mul_f64(self.load)
    }

    /// How long an item may wait for others to the same client.
    pub(super) fn hold(&self) -> Duration {
        HOLD_MAX.mul_f64(self.load)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_are_zero_when_calm_and_capped_when_busy() {
        let start = Instant::now();
        let at = |rate: u32| {
            let mut pace = Pacer::start(start);
            pace.add(rate / 20);
            pace.end_tick(start + WINDOW);
            (pace.gap(), pace.hold())
        };
        assert_eq!(at(0), (Duration::ZERO, Duration::ZERO));
        assert_eq!(at(5_000), (Duration::ZERO, Duration::ZERO));
        let (gap, hold) = at(12_500);
        assert!(gap > GAP_MAX / 3 && gap < GAP_MAX && hold > HOLD_MAX / 3 && hold < HOLD_MAX);
        assert_eq!(at(20_000), (GAP_MAX, HOLD_MAX));
        assert_eq!(at(2_000_000_000), (GAP_MAX, HOLD_MAX));
    }

    #[test]
    fn a_burst_is_forgotten_after_a_window() {
        let start = Instant::now();
        let mut pace = Pacer::start(start);
        pace.add(5_000);
        pace.end_tick(start + WINDOW);
        assert_eq!(pace.hold(), HOLD_MAX);
        pace.end_tick(start + WINDOW + WINDOW / 2);
        assert_eq!(pace.hold(), HOLD_MAX, "half a window says nothing");
        pace.end_tick(start + 2 * WINDOW);
        assert_eq!(pace.hold(), Duration::ZERO);
    }
}
