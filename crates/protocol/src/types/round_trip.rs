//! Estimates a connection's round-trip time, so that its timeouts can grow on a slow link.
//!
//! The owner of a connection passes each measured round trip, called a *sample*, to
//! [`RoundTrip::add`]. It can then ask how long to wait for a response, and how often to ping.

use std::time::Duration;

/// A response may take at most this many times the shortest round trip. That allows for a queue on
/// a slow link. Even slower samples come from a stalled process or an outage, and must not delay
/// the next failover on a fast network.
const SLOWDOWN_MAX: u32 = 8;
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(6);
const PING_PERIOD_MAX: Duration = Duration::from_secs(3);

/// An estimate of the round-trip time, based on that of TCP (RFC 6298). All its times are zero
/// before the first sample.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct RoundTrip {
    /// A moving average of the samples: the RFC's SRTT.
    #[doc(hidden)]
    pub smoothed: Duration,
    /// Roughly the shortest recent sample, which is the round trip without any queueing.
    pub(crate) shortest: Duration,
    /// A moving average of how far the samples are from `smoothed`: the RFC's RTTVAR.
    variation: Duration,
}

impl RoundTrip {
    /// Updates the estimate with a measured round trip.
    #[doc(hidden)]
    pub fn add(&mut self, sample: Duration) {
        let is_first_sample = self.smoothed.is_zero();
        if is_first_sample {
            self.smoothed = sample;
            self.shortest = sample;
            return;
        }

        // As in the RFC, the sample has a weight of 1/4 in one average and 1/8 in the other.
        self.variation = (self.variation * 3 + self.smoothed.abs_diff(sample)) / 4;
        self.smoothed = (self.smoothed * 7 + sample) / 8;

        // `shortest` drops to a shorter sample at once. It also rises with longer ones, because the
        // route may have changed, but only by about 1/16 each time.
        let raised = self.shortest + self.shortest / 16 + Duration::from_micros(1);
        self.shortest = sample.min(raised);
    }

    /// How long a response may take if no packet is lost.
    #[doc(hidden)]
    pub fn response_time(self) -> Duration {
        let rfc_timeout = self.smoothed + self.variation * 4;
        rfc_timeout.min(self.shortest * SLOWDOWN_MAX).min(RESPONSE_TIME_MAX)
    }

    /// The time between pings: two round trips, but no less than the period that suits a fast
    /// network.
    #[doc(hidden)]
    pub fn ping_period(self, fast_network_period: Duration) -> Duration {
        (self.shortest * 2).min(PING_PERIOD_MAX).max(fast_network_period)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The response time after these samples. All times are in milliseconds.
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
