//! Detects that a client over TCP has gone, because it has been silent for too long.
//!
//! Each session over a WebSocket (`websocket.rs`) or over plain TLS (`tcp_fallback.rs`) has an
//! [`IdleTimer`]. The timer starts when the server waits for input, and stops when input arrives.
//!
//! A browser is never silent for long, because it answers pings. A native client gets no pings. It
//! sends a probe itself, but only once it has received nothing for half a second. So it may be
//! silent for as long as a slow link is still delivering the server's output. The timer allows for
//! that by estimating when a link of 1 KB/s would have delivered everything sent so far.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// A client that is silent for this long is considered gone.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// The time that a 1 KB/s link needs for one chunk, the unit in which output is written.
const CHUNK_TIME: Duration = Duration::from_secs(1);
/// The longest time that such a link needs for all the output that the kernel buffers.
const BUFFERED_TIME_MAX: Duration = Duration::from_secs(128);

/// The idle timer of one connection. The connection's reader and writer share it.
pub(super) struct IdleTimer(Mutex<State>);

struct State {
    /// When the client is considered gone. `None` while the timer is stopped: the server is not
    /// waiting for input then, so silence does not count.
    deadline: Option<Instant>,
    /// When a 1 KB/s link would have delivered all the output sent so far.
    delivered_by: Instant,
}

impl IdleTimer {
    /// Creates a timer that is not running yet.
    pub(super) fn new() -> Self {
        Self(Mutex::new(State { deadline: None, delivered_by: Instant::now() }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records input from the client, which stops the timer.
    pub(super) fn on_received(&self) {
        self.state().deadline = None;
    }

    /// Records that the server is waiting for input. This starts the timer, unless it is running.
    /// Silence counts from `now`, or from when the output has been delivered, whichever is later.
    pub(super) fn on_waiting(&self, now: Instant) {
        let mut state = self.state();
        let silence_counts_from = now.max(state.delivered_by);
        if state.deadline.is_none() {
            state.deadline = Some(silence_counts_from + IDLE_MAX);
        }
    }

    /// Records that a chunk was sent to a native client. If the timer is running, its deadline is
    /// postponed by the time that a slow link needs for the chunk.
    pub(super) fn on_sent(&self, now: Instant) {
        let mut state = self.state();

        // The link starts on this chunk once it has delivered the earlier ones.
        let delivery_start = now.max(state.delivered_by);
        state.delivered_by = (delivery_start + CHUNK_TIME).min(now + BUFFERED_TIME_MAX);

        let added_time = state.delivered_by.saturating_duration_since(delivery_start);
        state.deadline = state.deadline.map(|deadline| deadline + added_time);
    }

    /// Completes when the client has been silent for too long.
    pub(super) async fn expired(&self) {
        loop {
            let now = Instant::now();
            let expiry = self.earliest_expiry(now);
            if expiry <= now {
                return;
            }
            // The deadline may move during the sleep, so check it again afterwards.
            tokio::time::sleep_until(expiry).await;
        }
    }

    /// The earliest time at which the timer can expire. A stopped timer could start `now`.
    fn earliest_expiry(&self, now: Instant) -> Instant {
        self.state().deadline.unwrap_or(now + IDLE_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn vanished_client_times_out_despite_ongoing_output() {
        // Returns the second at which a silent client times out, if the server sends it a chunk at
        // this interval.
        let given_up_after = |send_interval_s: u32| {
            let idle = IdleTimer::new();
            let start = Instant::now();
            idle.on_waiting(start);
            for second in 1..100_u32 {
                let now = start + SECOND * second;
                if second.is_multiple_of(send_interval_s) {
                    idle.on_sent(now);
                }
                if idle.earliest_expiry(now) <= now {
                    return Some(second);
                }
            }
            None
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
        assert_eq!(idle.earliest_expiry(now), now + SECOND * 64 + IDLE_MAX);

        // However much more is sent, the allowance stops at what the kernel can buffer.
        (0..1000).for_each(|_| idle.on_sent(now));
        assert_eq!(idle.earliest_expiry(now), now + BUFFERED_TIME_MAX + IDLE_MAX);
    }
}
