//! A connection's round-trip time, from which its timeouts are derived.

use std::time::Duration;

/// A response may take this many of the shortest round trips. Slower ones come from a stalled process or an outage, which
/// must not delay the next failover on a fast network.
const QUEUE_FACTOR: u32 = 8;
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(6);
const PING_PERIOD_MAX: Duration = Duration::from_secs(3);

/// The estimator of RFC 6298. All its times are zero before the first sample.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct RoundTrip {
    #[doc(hidden)]
    pub smoothed: Duration,
    pub(crate) shortest: Duration,
    variation: Duration,
}

impl RoundTrip {
    #[doc(hidden)]
    pub fn add(&mut self, sample: Duration) {
        if self.smoothed.is_zero() {
            self.smoothed = sample;
            self.shortest = sample;
            return;
        }

        self.variation = (self.variation * 3 + self.smoothed.abs_diff(sample)) / 4;
        self.smoothed = (self.smoothed * 7 + sample) / 8;
        // It rises slowly, since the route may have changed.
        self.shortest = sample.min(self.shortest + self.shortest / 16 + Duration::from_micros(1));
    }

    /// How long a response may take if no packet is lost.
    #[doc(hidden)]
    pub fn response_time(self) -> Duration {
        (self.smoothed + self.variation * 4)
            .min(self.shortest * QUEUE_FACTOR)
            .min(RESPONSE_TIME_MAX)
    }

    /// How often to ping, given the period on a fast network.
    #[doc(hidden)]
    pub fn ping_period(self, least: Duration) -> Duration {
        (self.shortest * 2).min(PING_PERIOD_MAX).max(least)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response_ms(samples: &[u64]) -> u128 {
        let mut round_trip = RoundTrip::default();
        samples.iter().for_each(|ms| round_trip.add(Duration::from_millis(*ms)));
        round_trip.response_time().as_millis()
    }

    #[test]
    fn a_queue_on_a_slow_link_extends_timeouts_but_a_stall_on_a_fast_one_does_not() {
        assert_eq!(response_ms(&[1200, 1200]), 1200);
        assert_eq!(response_ms(&[1200, 5200]), 5700);
        assert_eq!(response_ms(&[1, 5200]), 8);
    }
}
