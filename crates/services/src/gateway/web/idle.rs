//! The idle timeout of TCP clients.
//!
//! Browsers answer pings. A native client sends a probe after half a second without input, so it
//! may stay silent for as long as a slow link is still delivering our output.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// A client that is silent for this long is considered gone.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// The time that a 1 KB/s link needs for one chunk.
const CHUNK_TIME: Duration = Duration::from_secs(1);
/// The longest time that it needs for everything the kernel buffers.
const BUFFERED_TIME_MAX: Duration = Duration::from_secs(128);

/// The idle timer of one connection.
pub(super) struct IdleTimer(Mutex<State>);

struct State {
    /// The deadline. `None` while the server is not reading, since that time does not count.
    until: Option<Instant>,
    /// When a slow link will have delivered all output so far.
    delivered_by: Instant,
}

impl IdleTimer {
    /// Creates a timer that is not running yet.
    pub(super) fn new() -> Self {
        Self(Mutex::new(State { until: None, delivered_by: Instant::now() }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records input from the client.
    pub(super) fn on_received(&self) {
        self.state().until = None;
    }

    /// Records that the server is waiting for input.
    pub(super) fn on_waiting(&self, now: Instant) {
        let mut state = self.state();
        let from = now.max(state.delivered_by);
        state.until.get_or_insert(from + IDLE_MAX);
    }

    /// Records that a chunk was sent to a native client.
    pub(super) fn on_sent(&self, now: Instant) {
        let mut state = self.state();
        let before = now.max(state.delivered_by);
        state.delivered_by = (before + CHUNK_TIME).min(now + BUFFERED_TIME_MAX);
        let more = state.delivered_by.saturating_duration_since(before);
        state.until = state.until.map(|until| until + more);
    }

    /// Completes when the client has been silent for too long.
    pub(super) async fn expired(&self) {
        loop {
            let now = Instant::now();
            let until = self.until(now);
            if until <= now {
                return;
            }
            tokio::time::sleep_until(until).await;
        }
    }

    fn until(&self, now: Instant) -> Instant {
        self.state().until.unwrap_or(now + IDLE_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn vanished_client_times_out_despite_ongoing_output() {
        let given_up_after = |talk_every: u32| {
            let idle = IdleTimer::new();
            let start = Instant::now();
            idle.on_waiting(start);
            let is_gone = |second: &u32| {
                let now = start + SECOND * *second;
                if second.is_multiple_of(talk_every) {
                    idle.on_sent(now);
                }
                idle.until(now) <= now
            };
            (1..100).find(is_gone)
        };
        assert_eq!([60, 5, 2].map(given_up_after), [Some(10), Some(12), Some(19)]);
    }

    #[test]
    fn slow_client_may_be_silent_until_output_is_delivered() {
        let idle = IdleTimer::new();
        let now = Instant::now();
        (0..64).for_each(|_| idle.on_sent(now));
        idle.on_waiting(now);
        idle.on_received();
        idle.on_waiting(now + SECOND);
        assert_eq!(idle.until(now), now + SECOND * 64 + IDLE_MAX);
        (0..1000).for_each(|_| idle.on_sent(now));
        assert_eq!(idle.until(now), now + BUFFERED_TIME_MAX + IDLE_MAX);
    }
}
