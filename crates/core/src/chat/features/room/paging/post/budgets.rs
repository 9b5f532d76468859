//! The rate limits of paging webhooks on this server.
//!
//! Each kind of write has a bucket of its own, so that nothing else can keep an alert from firing.
//! The resolution of a known alert is free: there is at most one for each time that an alert fired.

use std::collections::BTreeMap;

use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::types::id::AccountId;
use crate::types::time::Time;

/// For alerts that begin to fire, and separately for resolutions of unknown alerts.
const ALERTS: TokenBucket = TokenBucket::with_burst(10, 2000);
/// For repeating any alert's state.
const REPEATS: TokenBucket = TokenBucket::with_burst(1, 100);
/// For repeating the state of a message that has not been edited for [`OVERDUE_AFTER_MS`]. Senders
/// list their alerts in a fixed order, so without this the first ones would get every repeat.
const OVERDUE_REPEATS: TokenBucket = TokenBucket::with_burst(5, 500);
/// At the rate of [`OVERDUE_REPEATS`], 3,000 alerts each get a turn within this time.
const OVERDUE_AFTER_MS: u64 = 10 * 60_000;

/// At this number of budgets, the unused ones are dropped. That loses nothing, because a new budget
/// starts full.
const WEBHOOKS_MAX: usize = 1024;

/// What one webhook can still write.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Budget {
    firing: TokenBucket,
    unknown_resolutions: TokenBucket,
    repeats: TokenBucket,
    overdue_repeats: TokenBucket,
}

impl Budget {
    const FULL: Self = Self {
        firing: ALERTS,
        unknown_resolutions: ALERTS,
        repeats: REPEATS,
        overdue_repeats: OVERDUE_REPEATS,
    };

    /// Charges an alert that begins to fire. Returns whether the budget allows it.
    pub(super) fn take_firing(&mut self, now: Time) -> bool {
        self.firing.take(now, 1).is_ok()
    }

    /// Charges a new message that is resolved from the start. Returns whether the budget allows it.
    pub(super) fn take_unknown_resolution(&mut self, now: Time) -> bool {
        self.unknown_resolutions.take(now, 1).is_ok()
    }

    /// Charges a repeat of a message's state. Returns whether the budget allows it. `edit_age_ms`
    /// is the age of the message's latest edit, if it has one.
    pub(super) fn take_repeat(&mut self, now: Time, edit_age_ms: Option<u64>) -> bool {
        let is_overdue = edit_age_ms.is_none_or(|age_ms| age_ms >= OVERDUE_AFTER_MS);
        (is_overdue && self.overdue_repeats.take(now, 1).is_ok())
            || self.repeats.take(now, 1).is_ok()
    }

    fn is_full(&self, now: Time) -> bool {
        let buckets = [self.firing, self.unknown_resolutions, self.repeats, self.overdue_repeats];
        buckets.iter().all(|bucket| bucket.is_full(now))
    }
}

/// The budgets of all paging webhooks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Budgets {
    by_webhook: BTreeMap<AccountId, Budget>,
}

impl Budgets {
    pub(super) fn of(&mut self, now: Time, webhook: AccountId) -> &mut Budget {
        if self.by_webhook.len() >= WEBHOOKS_MAX {
            self.by_webhook.retain(|_, budget| !budget.is_full(now));
        }
        self.by_webhook.entry(webhook).or_insert(Budget::FULL)
    }
}
