//! Limits how many single sign-on logins can fail for one IP address on this server.
//!
//! An *attempt* is a browser's request to finish a login, for which the server sends the browser's
//! authorization code to the identity provider. Without a limit, anyone could submit made-up codes
//! until the provider blocks this server.
//!
//! An attempt is counted when it starts, and *refunded* if the provider authenticates the user. So
//! only failed and unfinished attempts count. All counts are reset together when the current
//! *window* of time ends.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use chatty_net::endpoint::network;

/// The length of a window. It starts with the first attempt after the previous window has ended.
const WINDOW: Duration = Duration::from_mins(1);
/// The maximum number of failed and unfinished attempts of one address in a window.
const ATTEMPTS_MAX: u32 = 20;
/// The maximum number of addresses in a window. Once it is reached, all attempts are refused until
/// the window ends.
const ADDRESSES_MAX: usize = 4096;

/// The attempts of the current window.
#[derive(Default)]
pub(super) struct Throttle {
    /// When the current window ends, or `None` before the first attempt.
    window_end: Option<Instant>,
    /// The number of failed and unfinished attempts of each address. The key comes from
    /// [`network`], so all IPv6 addresses in a /64 network count as one address.
    attempts: BTreeMap<IpAddr, u32>,
}

impl Throttle {
    /// Returns whether the address `from` may make another attempt. If so, the attempt is counted.
    pub(super) fn try_attempt(&mut self, from: IpAddr, now: Instant) -> bool {
        let needs_new_window = self.window_end.is_none_or(|end| end <= now);
        if needs_new_window {
            *self = Self { window_end: Some(now + WINDOW), attempts: BTreeMap::new() };
        }
        if self.attempts.len() >= ADDRESSES_MAX {
            return false;
        }

        let count = self.attempts.entry(network(from)).or_default();
        if *count >= ATTEMPTS_MAX {
            return false;
        }
        *count += 1;
        true
    }

    /// Stops counting an attempt that has succeeded.
    pub(super) fn refund(&mut self, from: IpAddr) {
        // A new window may have started during the attempt, so the count can be missing or zero.
        if let Some(count) = self.attempts.get_mut(&network(from)) {
            *count = count.saturating_sub(1);
        }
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

        // A refund allows exactly one more attempt. The next has to wait for a new window.
        throttle.refund(from);
        assert_eq!(
            [now, now, now + WINDOW].map(|at| throttle.try_attempt(from, at)),
            [true, false, true]
        );
    }
}
