//! Flow control for WebSocket clients: how much data may be in flight, and when to ping.
//!
//! The kernel buffers megabytes and reports them as sent. On a slow link, a response would then
//! wait behind old messages for minutes. So the server sends its data in small chunks with pings
//! between them. A ping's payload is the total number of bytes sent before it. The pong repeats the
//! payload, and so acknowledges those bytes.
//!
//! Bytes that are sent but not acknowledged are *in flight*. The *window* is the limit on those,
//! and is adjusted to what the link carries in a second. Each WebSocket has a [`SendWindow`], which
//! only does this accounting and no I/O.
//!
//! Pings also show that an idle client is alive. A client that seems to be a hidden browser tab,
//! because it rarely sends requests, is pinged less often and may stay silent for longer.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use chatty_runtime::gateway::chunks::CHUNK_BYTES;
use tokio::time::Instant;

/// The size of a chunk in bytes.
const CHUNK: u64 = CHUNK_BYTES as u64;
/// The maximum window in bytes, however fast the link is. With a round trip of 100 ms, it allows 5
/// Mbit/s.
const WINDOW_MAX: u64 = 64 << 10;
/// The initial window, which matches TCP's initial congestion window.
const WINDOW_INITIAL: u64 = 16 << 10;
/// The minimum window of two chunks: one is in transit while the other is acknowledged.
const WINDOW_MIN: u64 = 2 * CHUNK;
/// How long the link should take to deliver a full window.
const DELIVERY_TARGET: Duration = Duration::from_secs(1);
/// The maximum bytes between two pings. A link may slow down while the window is full, and even at
/// 1 KB/s a pong must then arrive every few seconds.
const UNPINGED_MAX: u64 = 6 * CHUNK;
/// The ping interval while idle.
const PING_EVERY: Duration = Duration::from_secs(5);
/// The ping interval for a hidden browser tab.
const HIDDEN_PING_EVERY: Duration = Duration::from_secs(30);
/// A longer round trip counts as this long when the idle timeout is extended.
const ROUND_TRIP_MAX: Duration = Duration::from_secs(3);
/// How many round trips are added to the idle timeout.
const EXTRA_ROUND_TRIPS: u32 = 16;
/// The most unanswered pings that are remembered to measure their round trips.
const PENDING_MAX: usize = 8;

/// The send window of one socket. It counts payload, excluding WebSocket and TLS overhead.
#[derive(Debug)]
pub(super) struct SendWindow {
    /// How many bytes may be in flight.
    size: u64,
    /// The total bytes sent.
    sent: u64,
    /// The value of `sent` when the last ping was sent.
    sent_at_last_ping: u64,
    /// When the last ping was sent, or `None` before the first.
    last_ping_at: Option<Instant>,
    /// How many of the sent bytes pongs have acknowledged.
    acknowledged: u64,
    /// The unanswered pings whose round trips are being measured, oldest first.
    pending: VecDeque<PendingPing>,
    /// The shortest time from a ping to its pong so far, which estimates the round trip without
    /// queueing. It is `Duration::MAX` until the first pong.
    min_round_trip: Duration,
    /// When the client last sent a request.
    last_request_at: Option<Instant>,
    /// Whether the client seems to be a hidden tab. It becomes true at a pong that arrives at least
    /// [`PING_EVERY`] after the last request, and false once two requests are closer than that.
    is_hidden: bool,
}

/// A ping that waits for its pong.
#[derive(Debug)]
struct PendingPing {
    /// The total bytes sent before the ping, which is also its payload.
    sent_before: u64,
    /// How many bytes were in flight when the ping was sent.
    in_flight: u64,
    sent_at: Instant,
}

impl SendWindow {
    pub(super) const fn new() -> Self {
        Self {
            size: WINDOW_INITIAL,
            sent: 0,
            sent_at_last_ping: 0,
            last_ping_at: None,
            acknowledged: 0,
            pending: VecDeque::new(),
            min_round_trip: Duration::MAX,
            last_request_at: None,
            is_hidden: false,
        }
    }

    /// Whether another chunk may be sent.
    pub(super) const fn has_room(&self) -> bool {
        self.in_flight() + CHUNK <= self.size
    }

    /// How many bytes have been sent but not acknowledged.
    const fn in_flight(&self) -> u64 {
        self.sent - self.acknowledged
    }

    /// Records sent bytes.
    pub(super) fn on_sent(&mut self, bytes: usize) {
        self.sent += u64::try_from(bytes).unwrap_or(u64::MAX);
    }

    /// Returns when the next ping is due. `None` means at once, which is the case for the first
    /// ping and whenever enough data has been sent since the last one.
    pub(super) fn next_ping(&self) -> Option<Instant> {
        let last_ping_at = self.last_ping_at?;

        // Ping after each quarter of the window, so that pongs make room before it is full.
        let unpinged = self.sent - self.sent_at_last_ping;
        if unpinged >= (self.size / 4).min(UNPINGED_MAX) {
            return None;
        }
        if !self.is_hidden {
            return Some(last_ping_at + PING_EVERY);
        }

        // A hidden tab's own requests show that it is alive, so they postpone the ping.
        let last_contact = self.last_request_at.map_or(last_ping_at, |at| at.max(last_ping_at));
        Some(last_contact + HIDDEN_PING_EVERY)
    }

    /// Records that the client has sent a request.
    pub(super) fn on_request(&mut self, now: Instant) {
        let previous = self.last_request_at.replace(now);
        if previous.is_some_and(|previous| now < previous + PING_EVERY) {
            self.is_hidden = false;
        }
    }

    /// Returns the time that is added to this client's idle timeout, because its link has a high
    /// latency or because it is pinged less often.
    pub(super) fn extra_silence(&self) -> Duration {
        let for_latency = if self.min_round_trip == Duration::MAX {
            Duration::ZERO
        } else {
            self.min_round_trip.min(ROUND_TRIP_MAX) * EXTRA_ROUND_TRIPS
        };
        if self.is_hidden { for_latency + HIDDEN_PING_EVERY } else { for_latency }
    }

    /// Records a ping that is sent now, and returns its payload.
    pub(super) fn ping(&mut self, now: Instant) -> Bytes {
        self.sent_at_last_ping = self.sent;
        self.last_ping_at = Some(now);
        if self.pending.len() < PENDING_MAX {
            let in_flight = self.in_flight();
            self.pending.push_back(PendingPing { sent_before: self.sent, in_flight, sent_at: now });
        }
        Bytes::copy_from_slice(&self.sent.to_be_bytes())
    }

    /// Handles a pong, which acknowledges bytes and may resize the window. A pong is ignored if its
    /// payload can't be that of a ping.
    pub(super) fn on_pong(&mut self, now: Instant, payload: &[u8]) {
        let Ok(sent_before) = payload.try_into().map(u64::from_be_bytes) else { return };
        if sent_before > self.sent_at_last_ping {
            return;
        }

        self.acknowledged = self.acknowledged.max(sent_before);
        if self.last_request_at.is_some_and(|at| now >= at + PING_EVERY) {
            self.is_hidden = true;
        }

        // A pong also answers all earlier pings.
        while let Some(ping) = self.pending.pop_front_if(|ping| ping.sent_before <= sent_before) {
            self.update_size(ping.in_flight, now.saturating_duration_since(ping.sent_at));
        }
    }

    /// Adjusts the window to one sample: `bytes` were in flight at a ping, and its pong came after
    /// `round_trip`.
    fn update_size(&mut self, bytes: u64, round_trip: Duration) {
        self.min_round_trip = self.min_round_trip.min(round_trip);

        // The time beyond the shortest round trip is what the link needed to carry those bytes.
        let queued_for = round_trip - self.min_round_trip;

        // How many bytes the link carries in `DELIVERY_TARGET`, at the rate of this sample.
        let micros = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX).max(1);
        let ideal_size = bytes.saturating_mul(micros(DELIVERY_TARGET)) / micros(queued_for);

        if queued_for > DELIVERY_TARGET {
            // The link is too slow for the window, so shrink it.
            self.size = ideal_size.clamp(WINDOW_MIN, self.size);
        } else if ideal_size > self.size {
            // A small sample is unreliable, so at most double the window.
            self.size = ideal_size.min(2 * self.size).min(WINDOW_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The result of simulating a saturated link for a minute.
    struct Measurements {
        /// The total bytes sent.
        carried: u64,
        in_flight_max: u64,
        /// The longest time without a pong.
        silence_max: Duration,
    }

    /// Sends as much as the window allows over a simulated link. `chunk_time` gives the link's time
    /// per chunk as a function of elapsed time. A pong arrives `pong_delay` after the link has
    /// carried everything before its ping.
    fn simulate_minute(
        chunk_time: impl Fn(Duration) -> Duration,
        pong_delay: Duration,
    ) -> Measurements {
        let start = Instant::now();
        let mut window = SendWindow::new();
        let mut pongs = VecDeque::new();
        let mut now = start;
        let mut link_free_at = start;
        let mut measured =
            Measurements { carried: 0, in_flight_max: 0, silence_max: Duration::ZERO };
        while now < start + Duration::from_secs(60) {
            // Fill the window, with pings where they are due.
            loop {
                if window.next_ping().is_none_or(|at| at <= now) {
                    pongs.push_back((link_free_at.max(now) + pong_delay, window.ping(now)));
                }
                if !window.has_room() {
                    break;
                }
                window.on_sent(CHUNK_BYTES);
                link_free_at = link_free_at.max(now) + chunk_time(now - start);
                measured.carried += CHUNK;
                measured.in_flight_max = measured.in_flight_max.max(window.in_flight());
            }

            // Skip ahead to the next pong.
            let (at, payload) = pongs.pop_front().expect("a full window waits for an answer");
            measured.silence_max = measured.silence_max.max(at - now);
            now = at;
            window.on_pong(now, &payload);
        }
        measured
    }

    #[test]
    fn slow_link_stays_busy_and_answers_every_few_seconds() {
        let slow = simulate_minute(|_| Duration::from_secs(1), Duration::from_millis(100));
        assert!(slow.silence_max < PING_EVERY, "{:?}", slow.silence_max);
        assert!(slow.carried > 55 * CHUNK, "{} bytes", slow.carried);
    }

    #[test]
    fn link_that_slows_down_answers_before_the_timeout() {
        let fast = Duration::from_micros(100);
        let slow = Duration::from_secs(1);
        let chunk_time =
            |elapsed: Duration| if elapsed < Duration::from_secs(10) { fast } else { slow };
        let measured = simulate_minute(chunk_time, Duration::from_millis(100));
        assert!(measured.silence_max < Duration::from_secs(7), "{:?}", measured.silence_max);
    }

    #[test]
    fn fast_link_has_64_kib_in_flight_at_any_latency() {
        for pong_delay in [Duration::from_millis(20), Duration::from_millis(1500)] {
            let fast = simulate_minute(|_| Duration::from_micros(100), pong_delay);
            assert_eq!(fast.in_flight_max, WINDOW_MAX, "{pong_delay:?}");
            assert!(fast.silence_max < 2 * pong_delay);
        }
    }

    #[test]
    fn unsolicited_pong_does_not_open_the_window() {
        let now = Instant::now();
        let mut window = SendWindow::new();
        while window.has_room() {
            window.on_sent(CHUNK_BYTES);
        }
        window.ping(now);
        for payload in [&b""[..], b"hello", &u64::MAX.to_be_bytes()] {
            window.on_pong(now, payload);
            assert!(!window.has_room());
        }
    }
}
