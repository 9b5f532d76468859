//! Limits the codes that one address can have tried. Otherwise anyone could get this server blocked by the provider.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use chatty_net::endpoint::network;

const WINDOW: Duration = Duration::from_mins(1);
/// The failed and unfinished attempts of one address in a window.
const ATTEMPTS_MAX: u32 = 20;
/// The addresses in a window.
const ADDRESSES_MAX: usize = 4096;

#[derive(Default)]
pub(super) struct Throttle {
    window_end: Option<Instant>,
    attempts: BTreeMap<IpAddr, u32>,
}

impl Throttle {
    /// Counts an attempt, and returns whether it is allowed.
    pub(super) fn try_attempt(&mut self, from: IpAddr, now: Instant) -> bool {
        if self.window_end.is_none_or(|end| end <= now) {
            *self = Self { window_end: Some(now + WINDOW), attempts: BTreeMap::new() };
        }
        if self.attempts.len() >= ADDRESSES_MAX {
            return false;
        }

        let attempts = self.attempts.entry(network(from)).or_default();
        let is_allowed = *attempts < ATTEMPTS_MAX;
        *attempts += u32::from(is_allowed);
        is_allowed
    }

    /// Stops counting an attempt that has succeeded.
    pub(super) fn refund(&mut self, from: IpAddr) {
        self.attempts.entry(network(from)).and_modify(|count| *count = count.saturating_sub(1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recent_failures_of_the_same_address_count() {
        let mut throttle = Throttle::default();
        let now = Instant::now();
        let from = [192, 0, 2, 1].into();
        assert_eq!((0..30).filter(|_| throttle.try_attempt(from, now)).count(), 20);
        assert!(throttle.try_attempt([192, 0, 2, 2].into(), now));
        throttle.refund(from);
        assert_eq!(
            [now, now, now + WINDOW].map(|at| throttle.try_attempt(from, at)),
            [true, false, true]
        );
    }
}
