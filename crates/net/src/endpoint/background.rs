//! Congestion control for file transfers, which yields to chat on the same path.
//!
//! A loss-based controller fills the queue at the path's bottleneck, and every message then waits in
//! that queue. This one watches the round-trip time instead, like LEDBAT (RFC 6817), and keeps the
//! queue short. It adjusts its window once per round trip.
//!
//! Slow links between servers use it too, with a higher target, so that files yield to them.

use std::any::Any;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quinn::congestion::{Controller, ControllerFactory};
use quinn_proto::RttEstimator;

/// The queueing delay to aim for is half of the empty path's round trip, within these bounds.
const TARGET_MIN: Duration = Duration::from_micros(250);
const TARGET_MAX: Duration = Duration::from_millis(25);
/// A path with this round trip is probably wireless. One packet may take longer than the usual target, and most losses are not congestion.
pub const LONG_PATH: Duration = Duration::from_millis(300);
const LONG_TARGET_MAX: Duration = Duration::from_millis(650);
/// How much higher the target of a link is.
const LINK_MARGIN: Duration = Duration::from_millis(250);
/// On a long path, a lost byte shrinks the window by this many. That outweighs its growth from 3% loss on.
const LOSS_WEIGHT: u64 = 4;
/// The shortest round trip is forgotten after one to two of these, since the route may change.
const BASE_PERIOD: Duration = Duration::from_mins(5);
/// The window's bounds. A receiver acknowledges every second packet at once.
const PACKETS_MIN: u64 = 2;
const PACKETS_INITIAL: u64 = 4;
pub(super) const WINDOW_MAX: u32 = 4 << 20;

/// Creates the controller of each connection.
pub(super) enum BackgroundFactory {
    Files,
    Link,
}

impl ControllerFactory for BackgroundFactory {
    fn build(self: Arc<Self>, now: Instant, mtu: u16) -> Box<dyn Controller> {
        let margin = match *self {
            Self::Files => Duration::ZERO,
            Self::Link => LINK_MARGIN,
        };
        Box::new(Background { margin, ..Background::new(now, mtu) })
    }
}

#[derive(Clone)]
struct Background {
    mtu: u64,
    /// What is added to the target.
    margin: Duration,
    window: u64,
    /// Whether it has not met a queue or a loss yet.
    is_starting: bool,
    /// The shortest round trips in this period and in the previous one.
    base: [Duration; 2],
    period_start: Instant,
    /// A round ends when a packet that was sent after its start is acknowledged.
    round_start: Instant,
    /// The round's shortest round trip, which excludes delayed acknowledgements and jitter.
    round_min: Duration,
    /// Whether the window limited the sender during the round.
    is_window_used: bool,
    /// Packets sent before this time belong to a loss that has been handled.
    recovery_start: Instant,
}

impl Background {
    fn new(now: Instant, mtu: u16) -> Self {
        Self {
            mtu: mtu.into(),
            margin: Duration::ZERO,
            window: PACKETS_INITIAL * u64::from(mtu),
            is_starting: true,
            base: [Duration::MAX; 2],
            period_start: now,
            round_start: now,
            round_min: Duration::MAX,
            is_window_used: false,
            recovery_start: now,
        }
    }

    fn on_sample(&mut self, now: Instant, sent: Instant, is_window_used: bool) {
        let round_trip = now.saturating_duration_since(sent);
        if now.saturating_duration_since(self.period_start) >= BASE_PERIOD {
            self.base = [Duration::MAX, self.base[0]];
            self.period_start = now;
            if self.is_window_used {
                // Empty the queue, or it would pass for part of the route and grow with each period.
                self.set_window(self.window / 2);
            }
        }

        self.base[0] = self.base[0].min(round_trip);
        self.round_min = self.round_min.min(round_trip);
        self.is_window_used |= is_window_used;
        if sent >= self.round_start {
            self.end_round();
            self.round_start = now;
            self.round_min = Duration::MAX;
            self.is_window_used = false;
        }
    }

    fn end_round(&mut self) {
        let base = self.base[0].min(self.base[1]);
        let target_max = if base >= LONG_PATH { LONG_TARGET_MAX } else { TARGET_MAX };
        let goal = base + (base / 2).clamp(TARGET_MIN, target_max) + self.margin;

        // At the current rate, this window would give exactly the round trip that is the goal.
        let fitting = (self.window as f64 * goal.div_duration_f64(self.round_min)) as u64;
        if self.round_min > goal {
            self.is_starting = false;
            self.set_window(fitting.max(self.window / 2));
        } else if self.is_window_used && self.is_starting {
            self.set_window(self.window + self.window / 2);
        } else if self.is_window_used {
            // The effect shows a round later, so take only part of the step.
            let step = (fitting.saturating_sub(self.window) / 2).min(self.window / 8);
            self.set_window(self.window + step.max(self.mtu / 4));
        }
    }

    fn set_window(&mut self, bytes: u64) {
        self.window = bytes.clamp(PACKETS_MIN * self.mtu, WINDOW_MAX.into());
    }
}

impl Controller for Background {
    fn on_ack(&mut self, now: Instant, sent: Instant, _: u64, app_limited: bool, _: &RttEstimator) {
        self.on_sample(now, sent, !app_limited);
    }

    fn on_congestion_event(
        &mut self,
        now: Instant,
        sent: Instant,
        is_persistent: bool,
        lost_bytes: u64,
    ) {
        if (LONG_PATH..Duration::MAX).contains(&self.base[0].min(self.base[1])) && !is_persistent {
            self.is_starting &= lost_bytes <= self.mtu;
            self.set_window(self.window - (lost_bytes * LOSS_WEIGHT).min(self.window / 6));
        } else if sent > self.recovery_start {
            self.recovery_start = now;
            self.is_starting = false;
            self.set_window(if is_persistent { 0 } else { self.window / 2 });
        }
    }

    fn on_mtu_update(&mut self, mtu: u16) {
        self.mtu = mtu.into();
        self.set_window(self.window);
    }

    fn window(&self) -> u64 {
        // quinn sends a packet only while the bytes in flight stay below the window.
        self.window + 1
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(self.clone())
    }

    fn initial_window(&self) -> u64 {
        PACKETS_INITIAL * self.mtu
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The round trip after 200 rounds on a path with an unlimited queue, and the share of the path's
    /// rate that the window uses.
    fn settled(bytes_per_second: f64, empty: Duration) -> (Duration, f64) {
        let mut now = Instant::now();
        let mut control = Background::new(now, 1400);
        let transmission = |window: u64| Duration::from_secs_f64(window as f64 / bytes_per_second);
        for _ in 0..200 {
            let sent = now;
            now += empty.max(transmission(control.window));
            control.on_sample(now, sent, true);
        }
        let busy = transmission(control.window);
        (empty.max(busy), busy.div_duration_f64(empty).min(1.0))
    }

    #[test]
    fn fills_the_path_but_not_its_queue() {
        for (rate, empty_ms) in [(250_000.0, 60), (2_500_000.0, 20), (12_500_000.0, 100), (1e8, 1)]
        {
            let empty = Duration::from_millis(empty_ms);
            let (round_trip, used) = settled(rate, empty);
            let one_packet = Duration::from_secs_f64(1400.0 / rate);
            assert!(round_trip <= empty * 3 / 2 + one_packet, "{rate}: {round_trip:?}");
            assert!(used > 0.99, "{rate}: {used}");
        }
    }

    #[test]
    fn halves_once_for_each_loss_event() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut control = Background { window: 100_000, ..Background::new(start, 1400) };
        let windows = [(20, 10), (21, 11), (40, 30)].map(|(now, sent)| {
            control.on_congestion_event(at(now), at(sent), false, 1400);
            control.window
        });
        assert_eq!(windows, [50_000, 50_000, 25_000]);
    }
}
