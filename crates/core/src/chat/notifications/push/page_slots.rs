//! Shares out the pages that can be in flight, so that subscriptions and hosts that hang leave space
//! for those that work. Other pushes have limits of their own, and never take these slots.

use std::collections::{BTreeMap, BTreeSet};

use super::Pushes;
use super::attempts::Purpose;
use super::destination::{Destination, Revision};
use crate::types::push::Authority;

/// The most pages in flight.
pub(super) const PAGES_MAX: usize = 256;
/// The most pages in flight to one push service.
const HOST_PAGES_MAX: usize = PAGES_MAX / 2;
/// With this many pages in flight, a subscription whose last attempt has failed must wait.
const RETRIES_UP_TO: usize = HOST_PAGES_MAX / 2;

/// A count of the pages in flight.
#[derive(Default)]
pub(super) struct PageSlots {
    subscriptions: BTreeSet<Revision>,
    by_host: BTreeMap<Option<Authority>, usize>,
}

impl PageSlots {
    pub(super) fn in_use(pushes: &Pushes) -> Self {
        let mut slots = Self::default();
        for attempt in pushes.attempts.values().filter(|attempt| attempt.purpose == Purpose::Page) {
            slots.take(&attempt.destination);
        }
        slots
    }

    /// Whether a page can be sent now. `has_failed` says that the previous attempt has failed.
    ///
    /// A subscription gets one page at a time. Otherwise a revoked token would be refused once for
    /// each webhook, before the first refusal could start the delay.
    pub(super) fn has_space(&self, destination: &Destination, has_failed: bool) -> bool {
        let pages_max = if has_failed { RETRIES_UP_TO } else { PAGES_MAX };
        let to_host = self.by_host.get(&destination.host).copied().unwrap_or(0);
        self.subscriptions.len() < pages_max
            && to_host < HOST_PAGES_MAX
            && !self.subscriptions.contains(&destination.revision)
    }

    pub(super) fn take(&mut self, destination: &Destination) {
        self.subscriptions.insert(destination.revision);
        *self.by_host.entry(destination.host.clone()).or_default() += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::AccountId;
    use crate::types::push::Subscription;
    use crate::types::time::Hlc;

    fn browser(user: u128, host: &str) -> Destination {
        let subscription = Subscription::new(format!("https://{host}/a"), Vec::new(), Vec::new());
        let revision = Revision {
            account: AccountId::new(user),
            subscription: subscription.id(),
            stored_at: Hlc::at_ms(1),
        };
        Destination { revision, subscription, host: Authority::parse(host) }
    }

    /// The slots after a thousand subscriptions at one host have tried to get one.
    fn crowded(has_failed: bool) -> PageSlots {
        let mut slots = PageSlots::default();
        for user in 1..=1000 {
            let destination = browser(user, "hangs.example");
            if slots.has_space(&destination, has_failed) {
                slots.take(&destination);
            }
        }
        slots
    }

    #[test]
    fn hanging_host_leaves_space_for_other_hosts() {
        let slots = crowded(false);
        assert!(!slots.has_space(&browser(0, "hangs.example"), false));
        assert!(slots.has_space(&browser(0, "works.example"), false));
    }

    #[test]
    fn retries_leave_space_for_working_subscriptions_at_the_same_host() {
        let slots = crowded(true);
        assert!(!slots.has_space(&browser(0, "hangs.example"), true));
        assert!(slots.has_space(&browser(0, "hangs.example"), false));
    }
}
