//! Flow control for WebSocket clients: how much may be in flight, and when to ping.
//!
//! The kernel buffers megabytes and reports them as sent. On a slow link, a response would then
//! wait behind old messages for minutes. So pings are sent between chunks, and the data beyond the
//! last answered ping is limited to what the link carries in a second. That limit is the window.
//!
//! A ping's payload is the total number of bytes sent before it. The pong repeats the payload, and
//! so acknowledges those bytes.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use chatty_runtime::gateway::chunks::CHUNK_BYTES;
use tokio::time::Instant;

const CHUNK: u64 = CHUNK_BYTES as u64;
/// The maximum window, however fast the link is: 5 Mbit/s at 100 ms.
const BYTES_MAX: u64 = 64 << 10;
/// The initial window, which matches TCP's initial congestion window.
const BYTES_INITIAL: u64 = 16 << 10;
/// The minimum window of two chunks: one is in transit while the other is acknowledged.
const BYTES_MIN: u64 = 2 * CHUNK;
/// The target time for delivering the data in flight.
const SPAN: Duration = Duration::from_secs(1);
/// The maximum bytes between two pings. A link may slow down with a full window, and even at 1 KB/s
/// it must answer every few seconds.
const UNPINGED_MAX: u64 = 6 * CHUNK;
/// The ping interval while idle.
const PING_EVERY: Duration = Duration::from_secs(5);
/// The ping interval for a hidden browser tab.
const HIDDEN_PING_EVERY: Duration = Duration::from_secs(30);
/// The longest round trip that extends the idle timeout.
const ROUND_TRIP_MAX: Duration = Duration::from_secs(3);
/// How many round trips are added to the idle timeout.
const EXTRA_ROUND_TRIPS: u32 = 16;
/// The most pings whose answers are timed.
const PENDING_MAX: usize = 8;

/// The send window of one socket. It counts payload, excluding WebSocket and TLS overhead.
#[derive(Debug)]
pub(super) struct SendWindow {
    /// How many bytes may be in flight.
    size: u64,
    /// The total bytes sent.
    sent: u64,
    /// The total at the last ping.
    pinged: u64,
    pinged_at: Option<Instant>,
    /// The total at the last answered ping.
    answered: u64,
    pending: VecDeque<PendingPing>,
    /// The fastest answer so far, which estimates the round trip without queueing. It is
    /// `Duration::MAX` until the first answer.
    min_round_trip: Duration,
    /// When the last request arrived.
    requested_at: Option<Instant>,
    /// Whether the client seems to be a hidden tab. It becomes true at a pong that arrives at least
    /// [`PING_EVERY`] after the last request, and false once two requests are closer than that.
    is_hidden: bool,
}

/// A ping that waits for its answer.
#[derive(Debug)]
struct PendingPing {
    /// The total bytes sent before it.
    mark: u64,
    /// How many of those were in flight.
    in_flight: u64,
    at: Instant,
}

impl SendWindow {
    pub(super) const fn new() -> Self {
        Self {
            size: BYTES_INITIAL,
            sent: 0,
            pinged: 0,
            pinged_at: None,
            answered: 0,
            pending: VecDeque::new(),
            min_round_trip: Duration::MAX,
            requested_at: None,
            is_hidden: false,
        }
    }

    /// Whether another chunk may be sent.
    pub(super) const fn has_room(&self) -> bool {
        self.sent - self.answered + CHUNK <= self.size
    }

    /// Records sent bytes.
    pub(super) fn on_sent(&mut self, bytes: usize) {
        self.sent += u64::try_from(bytes).unwrap_or(u64::MAX);
    }

    /// Returns when the next ping is due. `None` means now, as at the start and after enough data.
    pub(super) fn next_ping(&self) -> Option<Instant> {
        let pinged_at = self.pinged_at?;
        let unpinged = self.sent - self.pinged;
        if unpinged >= (self.size / 4).min(UNPINGED_MAX) {
            return None;
        }
        if !self.is_hidden {
            return Some(pinged_at + PING_EVERY);
        }

        // A hidden tab's own requests show that it is alive, so they postpone the ping.
        let last_contact = self.requested_at.map_or(pinged_at, |at| at.max(pinged_at));
        Some(last_contact + HIDDEN_PING_EVERY)
    }

    /// Records a request.
    pub(super) fn on_request(&mut self, now: Instant) {
        let previous = self.requested_at.replace(now);
        if previous.is_some_and(|previous| now < previous + PING_EVERY) {
            self.is_hidden = false;
        }
    }

    /// How much longer than usual the client may be silent.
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
        self.pinged = self.sent;
        self.pinged_at = Some(now);
        if self.pending.len() < PENDING_MAX {
            let in_flight = self.sent - self.answered;
            self.pending.push_back(PendingPing { mark: self.sent, in_flight, at: now });
        }
        Bytes::copy_from_slice(&self.sent.to_be_bytes())
    }

    /// Handles a pong. One that matches no ping is only a sign of life.
    pub(super) fn on_pong(&mut self, now: Instant, payload: &[u8]) {
        let Ok(mark) = payload.try_into().map(u64::from_be_bytes) else { return };
        if mark > self.pinged {
            return;
        }

        self.answered = self.answered.max(mark);
        if self.requested_at.is_some_and(|at| now >= at + PING_EVERY) {
            self.is_hidden = true;
        }

        while let Some(timed) = self.pending.pop_front_if(|timed| timed.mark <= mark) {
            self.update_size(timed.in_flight, now.saturating_duration_since(timed.at));
        }
    }

    /// Adjusts the window, given that this many bytes took this long to be acknowledged.
    fn update_size(&mut self, bytes: u64, took: Duration) {
        self.min_round_trip = self.min_round_trip.min(took);
        let queued_for = took - self.min_round_trip;

        // How many bytes the link carries in `SPAN`, at the rate of this sample.
        let micros = |span: Duration| u64::try_from(span.as_micros()).unwrap_or(u64::MAX).max(1);
        let bytes_per_span = bytes.saturating_mul(micros(SPAN)) / micros(queued_for);

        if queued_for > SPAN {
            self.size = bytes_per_span.clamp(BYTES_MIN, self.size);
        } else if bytes_per_span > self.size {
            // A small sample is unreliable, so at most double the window.
            self.size = bytes_per_span.min(2 * self.size).min(BYTES_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The result of simulating a saturated link for a minute.
    struct Minute {
        carried: u64,
        in_flight_max: u64,
        /// The longest time without an answer.
        silence_max: Duration,
    }

    /// Simulates a link. `piece` gives the time per chunk as a function of elapsed time, and
    /// `answer` is the delay of pongs.
    fn minute(piece: impl Fn(Duration) -> Duration, answer: Duration) -> Minute {
        let start = Instant::now();
        let mut window = SendWindow::new();
        let mut pongs = VecDeque::new();
        let mut now = start;
        let mut free_at = start;
        let mut seen = Minute { carried: 0, in_flight_max: 0, silence_max: Duration::ZERO };
        while now < start + Duration::from_secs(60) {
            loop {
                if window.next_ping().is_none_or(|at| at <= now) {
                    pongs.push_back((free_at.max(now) + answer, window.ping(now)));
                }
                if !window.has_room() {
                    break;
                }
                window.on_sent(CHUNK_BYTES);
                free_at = free_at.max(now) + piece(now - start);
                seen.carried += CHUNK;
                seen.in_flight_max = seen.in_flight_max.max(window.sent - window.answered);
            }
            let (at, payload) = pongs.pop_front().expect("a full window waits for an answer");
            seen.silence_max = seen.silence_max.max(at - now);
            now = at;
            window.on_pong(now, &payload);
        }
        seen
    }

    #[test]
    fn slow_link_stays_busy_and_answers_every_few_seconds() {
        let slow = minute(|_| Duration::from_secs(1), Duration::from_millis(100));
        assert!(slow.silence_max < PING_EVERY, "{:?}", slow.silence_max);
        assert!(slow.carried > 55 * CHUNK, "{} bytes", slow.carried);
    }

    #[test]
    fn link_that_slows_down_answers_before_the_timeout() {
        let fast = Duration::from_micros(100);
        let slow = Duration::from_secs(1);
        let piece = |since: Duration| if since < Duration::from_secs(10) { fast } else { slow };
        let seen = minute(piece, Duration::from_millis(100));
        assert!(seen.silence_max < Duration::from_secs(7), "{:?}", seen.silence_max);
    }

    #[test]
    fn fast_link_has_64_kib_in_flight_at_any_latency() {
        for answer in [Duration::from_millis(20), Duration::from_millis(1500)] {
            let fast = minute(|_| Duration::from_micros(100), answer);
            assert_eq!(fast.in_flight_max, BYTES_MAX, "{answer:?}");
            assert!(fast.silence_max < 2 * answer);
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
