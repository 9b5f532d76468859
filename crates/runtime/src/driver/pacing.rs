//! Adaptive batching: how long the event loop waits for more work, depending on load.
//!
//! A single message has a high fixed cost: a loop iteration, an fsync, and a packet and
//! acknowledgement for each reader. A lightly loaded server handles each message immediately. A
//! busy one batches a few to share that cost, which would otherwise take all its time and raise
//! latency for everyone.
//!
//! The [`Pacer`] counts the frames that the server receives and the items that it sends to clients.
//! From their rate it derives two delays, which grow linearly between these rates:
//!
//! ```text
//!                                                       up to 5,000/s    from 20,000/s
//!   gap    from the start of one tick to the next       0                3 ms
//!   hold   how long an item waits in a client's queue   0                15 ms
//! ```
//!
//! A *tick* is one iteration of the event loop.

use std::time::{Duration, Instant};

/// Below this many frames per second, in and out, nothing is delayed.
const CALM_RATE: f64 = 5_000.0;
/// From this many frames per second on, the delays are at their maximum.
const BUSY_RATE: f64 = 20_000.0;
/// The gap at full load. It is short because a message passes through about five ticks until it is
/// replicated.
const GAP_MAX: Duration = Duration::from_millis(3);
/// The hold at full load.
const HOLD_MAX: Duration = Duration::from_millis(15);
/// The window over which the rate is measured.
const WINDOW: Duration = Duration::from_millis(50);

/// Measures the load and derives the batching delays.
#[derive(Debug)]
pub(super) struct Pacer {
    /// The start of the current window.
    window_start: Instant,
    /// The frames counted in the current window.
    frames: u32,
    /// The load in the last complete window, from 0 at [`CALM_RATE`] to 1 at [`BUSY_RATE`].
    load: f64,
}

impl Pacer {
    /// Starts the first window at `now`, with no load.
    pub(super) const fn start(now: Instant) -> Self {
        Self { window_start: now, frames: 0, load: 0.0 }
    }

    /// Counts incoming or outgoing frames.
    pub(super) const fn count_frames(&mut self, frames: u32) {
        self.frames = self.frames.saturating_add(frames);
    }

    /// Updates the load and starts a new window, if the current one is over.
    pub(super) fn end_tick(&mut self, now: Instant) {
        let elapsed = now.duration_since(self.window_start);
        if elapsed >= WINDOW {
            let rate = f64::from(self.frames) / elapsed.as_secs_f64();
            self.load = ((rate - CALM_RATE) / (BUSY_RATE - CALM_RATE)).clamp(0.0, 1.0);
            self.window_start = now;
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
        let windows_per_second = 20;
        let delays_at = |rate: u32| {
            let mut pacer = Pacer::start(start);
            pacer.count_frames(rate / windows_per_second);
            pacer.end_tick(start + WINDOW);
            (pacer.gap(), pacer.hold())
        };
        assert_eq!(delays_at(0), (Duration::ZERO, Duration::ZERO));
        assert_eq!(delays_at(5_000), (Duration::ZERO, Duration::ZERO));
        let (gap, hold) = delays_at(12_500);
        assert!(gap > GAP_MAX / 3 && gap < GAP_MAX && hold > HOLD_MAX / 3 && hold < HOLD_MAX);
        assert_eq!(delays_at(20_000), (GAP_MAX, HOLD_MAX));
        assert_eq!(delays_at(2_000_000_000), (GAP_MAX, HOLD_MAX));
    }

    #[test]
    fn a_burst_is_forgotten_after_a_window() {
        let start = Instant::now();
        let mut pacer = Pacer::start(start);
        pacer.count_frames(5_000);
        pacer.end_tick(start + WINDOW);
        assert_eq!(pacer.hold(), HOLD_MAX);
        pacer.end_tick(start + WINDOW + WINDOW / 2);
        assert_eq!(pacer.hold(), HOLD_MAX, "the load changes only after a whole window");
        pacer.end_tick(start + 2 * WINDOW);
        assert_eq!(pacer.hold(), Duration::ZERO);
    }
}
