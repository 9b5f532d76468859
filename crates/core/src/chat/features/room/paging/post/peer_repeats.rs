//! Remembers the keys that another server has just repeated as firing.
//!
//! A stall of about a second can fall between two timers, so `stalls.rs` misses it. The other
//! servers notice it, because they get no answer, and so they store their reports as repeats. After
//! the stall, those turn up together with the requests that have waited here, in an unknown order.

use std::collections::BTreeMap;
use std::time::Duration;

use super::stalls::AlertKey;
use crate::types::time::Time;

/// An older repeat is not from a stall that went unnoticed.
pub(super) const REPEAT_AGE_MAX_MS: u64 = 2000;
/// A request that arrives within this time after a repeat may have waited together with it. This is
/// short because reports are also stored as repeats for as long as any server is down.
const BACKLOG_PERIOD: Duration = Duration::from_secs(1);
/// The most keys that are remembered. A webhook's burst of repeats is 600.
const KEYS_MAX: usize = 4096;

/// When the latest repeat of each key reached this server's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PeerRepeats {
    arrivals: BTreeMap<AlertKey, Time>,
}

impl PeerRepeats {
    pub(super) fn record(&mut self, now: Time, alert: AlertKey) {
        if self.arrivals.len() >= KEYS_MAX {
            self.arrivals.retain(|_, arrived| now.since(*arrived) <= BACKLOG_PERIOD);
        }
        if self.arrivals.len() < KEYS_MAX {
            self.arrivals.insert(alert, now);
        }
    }

    /// Whether a key's repeat arrived just before a request of this age, or after it.
    pub(super) fn is_concurrent(&self, now: Time, alert: AlertKey, request_age: Duration) -> bool {
        let arrived = self.arrivals.get(&alert);
        arrived.is_some_and(|arrived| now.since(*arrived) <= request_age + BACKLOG_PERIOD)
    }
}
