//! Derives the ID of an alert's message from its report.
//!
//! Senders repeat their reports, possibly to several servers. With a derived ID, repeats and both
//! sides of a partition give one message. Every ID contains a time, and here that is the alert's
//! start, moved by whole days into the last 24 hours. An alert that starts on Monday at 9:00 and
//! keeps firing gets a new ID, and so a new message, at about 9:00 on each following day.
//!
//! Nothing in the reports of a keyed alert tells two outages apart. Its IDs only agree between
//! servers that get the same report at the same time.

use crate::bugs::bug;
use crate::store::is_before_cutoff;
use crate::types::alert::Report;
use crate::types::id::Mid;
use crate::types::{first_sixteen, to_bytes};

pub(super) const DAY_MS: u64 = 24 * 3_600_000;
/// How far a sender's clock can be ahead without giving an alert a second message on its first day.
/// Every start is moved back by this much, so that it doesn't lie in the future.
const SENDER_SKEW_MS: u64 = 10 * 60_000;
/// For at least this long, a report without a start time is recognised when it is sent again.
pub(super) const RETRY_PERIOD_MS: u64 = 10 * 60_000;
/// The maximum number of earlier days whose messages a resolution also marks as resolved.
const RESOLVED_DAYS_MAX: u64 = 30;
/// Copies of a keyed report get the same ID if they arrive in the same period of this length.
const KEYED_PERIOD_MS: u64 = 10_000;

/// The ID that every server derives for a key's new message. `previous` is the key's newest one.
pub(super) fn shared_keyed_id(report: &Report, previous: Option<Mid>, now_ms: u64) -> Mid {
    let key = to_bytes(&(report.fingerprint, &report.labels, report.is_resolved(), previous));
    let hash = first_sixteen(&blake3::derive_key("chatty keyed alerts", &key).into());

    // A key's IDs keep the order of its messages.
    let period_ms = now_ms - now_ms % KEYED_PERIOD_MS;
    let earliest_ms = previous.map_or(0, |mid| mid.unix_ms() + 1);
    Mid::at(period_ms.max(earliest_ms), hash)
}

/// The IDs that the messages of one alert can have. An ID consists of a time and of bits that are
/// usually random.
pub(super) struct AlertIds {
    /// A hash that identifies the alert, and takes the place of the random bits in all its IDs.
    hash: u128,
    /// The time of the ID for a new message.
    current_ms: u64,
    /// A firing report updates a message whose ID has this time or a later one. If there is only
    /// an older message, it posts a new one.
    pub(super) updates_from_ms: u64,
    /// The times of all the IDs to look up on the disk.
    lookup_times_ms: Vec<u64>,
}

impl AlertIds {
    /// The IDs for a report that arrives at `now_ms`.
    pub(super) fn of(report: &Report, now_ms: u64) -> Self {
        // The fingerprint distinguishes the alert from the sender's other alerts.
        let key = to_bytes(&(report.fingerprint, report.started_ms));
        let hash = first_sixteen(&blake3::derive_key("chatty alerts", &key).into());

        let Some(started_ms) = report.started_ms else {
            // Without a start, the current time is rounded down to a period. A retry finds the same
            // message by also looking in the neighbouring periods.
            let current_ms = now_ms - now_ms % RETRY_PERIOD_MS;
            let previous_ms = current_ms.saturating_sub(RETRY_PERIOD_MS);
            let lookup_times_ms = vec![previous_ms, current_ms, current_ms + RETRY_PERIOD_MS];
            return Self { hash, current_ms, updates_from_ms: previous_ms, lookup_times_ms };
        };

        // Move the alert's start by whole days into the last 24 hours. The age of the resulting
        // time is `now_ms - first_ms` modulo one day, computed so that it can't underflow.
        let first_ms = started_ms.saturating_sub(SENDER_SKEW_MS);
        let age_ms = (now_ms % DAY_MS + DAY_MS - first_ms % DAY_MS) % DAY_MS;
        let current_ms = now_ms.saturating_sub(age_ms);

        // A resolution also applies to the messages of earlier days.
        let days_firing = current_ms.saturating_sub(first_ms) / DAY_MS;
        let earlier_days =
            if report.is_resolved() { days_firing.clamp(1, RESOLVED_DAYS_MAX) } else { 0 };
        let earlier_times_ms =
            (1..=earlier_days).map(|days| current_ms.saturating_sub(days * DAY_MS));

        // A server whose clock is ahead may already have posted the next day's message.
        let lookup_times_ms = earlier_times_ms.chain([current_ms, current_ms + DAY_MS]).collect();
        Self { hash, current_ms, updates_from_ms: current_ms, lookup_times_ms }
    }

    /// The alert's ID that has this time.
    const fn at(&self, time_ms: u64) -> Mid {
        Mid::at(time_ms, self.hash)
    }

    /// The ID for a new message in a room with this retention cutoff.
    pub(super) fn for_new_message(&self, cutoff_ms: u64, now_ms: u64) -> Mid {
        // Retention would erase a message whose ID is before the cutoff. Such a message gets the
        // current time instead.
        let mid = self.at(self.current_ms);
        if is_before_cutoff(mid, cutoff_ms) || bug!(AlertIdIsFresh) { self.at(now_ms) } else { mid }
    }

    /// The IDs that the messages to which the report applies are likely to have.
    pub(super) fn to_look_up(&self) -> impl Iterator<Item = Mid> {
        self.lookup_times_ms.iter().map(|time_ms| self.at(*time_ms))
    }

    /// For a report without a start: every ID that it may have been given in the last 24 hours.
    pub(super) fn of_last_day(&self) -> impl Iterator<Item = Mid> {
        // A server whose clock is ahead may be in the next period.
        let next_ms = self.current_ms + RETRY_PERIOD_MS;
        let periods = 0..=DAY_MS / RETRY_PERIOD_MS + 1;
        periods.map(move |period| self.at(next_ms.saturating_sub(period * RETRY_PERIOD_MS)))
    }

    /// Whether `mid` is one of the alert's IDs, whatever its time.
    pub(super) fn includes(&self, mid: Mid) -> bool {
        mid == self.at(mid.unix_ms())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    /// The ID that a new message would get at `now_ms`, for an alert with this start.
    fn current_id(started_ms: u64, now_ms: u64) -> Mid {
        let ids =
            AlertIds::of(&Report { started_ms: Some(started_ms), ..Report::default() }, now_ms);
        ids.at(ids.current_ms)
    }

    #[test]
    fn alert_keeps_its_id_for_a_day_even_if_its_senders_clock_is_ahead() {
        for started_ms in [0, NOW_MS - 400 * DAY_MS, NOW_MS, NOW_MS + 60_000, u64::MAX] {
            let age_ms = NOW_MS - current_id(started_ms, NOW_MS).unix_ms();
            assert!(age_ms < DAY_MS, "{started_ms}");
        }
        let first = current_id(NOW_MS + 60_000, NOW_MS);
        assert_eq!(first, current_id(NOW_MS + 60_000, NOW_MS + DAY_MS - SENDER_SKEW_MS));
        assert_ne!(first, current_id(NOW_MS + 60_000, NOW_MS + DAY_MS));
    }

    #[test]
    fn resolution_looks_for_the_messages_of_earlier_days() {
        let report = Report { started_ms: Some(NOW_MS), resolved_ms: Some(0), ..Report::default() };
        let ids = AlertIds::of(&report, NOW_MS + 3 * DAY_MS);
        let looked_up: Vec<_> = ids.to_look_up().collect();
        assert!((0..=4).all(|day| looked_up.contains(&current_id(NOW_MS, NOW_MS + day * DAY_MS))));
    }
}
