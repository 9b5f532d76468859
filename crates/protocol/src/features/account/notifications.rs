//! When a user is notified: do not disturb, quiet hours, and what counts as a mention.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::wire::session::Line;

/// The minutes in a day.
pub const DAY_MINUTES: u16 = 24 * 60;
/// The maximum number of offsets in a [`TimeZone`].
pub const OFFSETS_MAX: usize = 16;

/// An account's preferences, which its devices share. Sent to its followers initially, if it has any, and on each change.
#[update(73)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NotificationPreferences {
    /// Do not disturb until this Unix millisecond. `u64::MAX` means until it is turned off.
    pub paused_until_ms: u64,
    /// The local minutes of the day at which quiet hours start and end.
    pub quiet_hours: Option<(u16, u16)>,
    /// The time zone of the quiet hours.
    pub time_zone: TimeZone,
    /// Whether only `@name` mentions the user, and their name alone does not.
    pub requires_at: bool,
    /// Whether urgent messages obey muting, do not disturb and quiet hours.
    pub silences_urgent: bool,
    /// The quiet hours of Saturdays and Sundays, if they differ. Equal minutes mean the whole day.
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Option::is_none")]
    pub weekend_quiet_hours: Option<(u16, u16)>,
}

/// A time zone as its offsets for the next years. Clients compute them, so servers need no time zone database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct TimeZone {
    /// Its IANA name, if it is known.
    pub name: String,
    /// From which Unix millisecond it is how many minutes ahead of UTC, oldest first. The first also applies earlier.
    pub offsets: Vec<(u64, i16)>,
}

impl TimeZone {
    /// How many minutes it is ahead of UTC at this Unix millisecond.
    pub fn offset_at(&self, unix_ms: u64) -> i16 {
        let current = self.offsets.iter().rfind(|(from_ms, _)| *from_ms <= unix_ms);
        current.or(self.offsets.first()).map_or(0, |(_, minutes)| *minutes)
    }

    fn is_weekend(&self, unix_ms: u64) -> bool {
        let minutes = i128::from(unix_ms / 60_000) + i128::from(self.offset_at(unix_ms));
        // Day 0 was a Thursday.
        matches!(minutes.div_euclid(DAY_MINUTES.into()).rem_euclid(7), 2 | 3)
    }

    /// The local minute of the day at this Unix millisecond.
    pub fn minute_of_day(&self, unix_ms: u64) -> u16 {
        let minutes = i128::from(unix_ms / 60_000) + i128::from(self.offset_at(unix_ms));
        u16::try_from(minutes.rem_euclid(DAY_MINUTES.into())).unwrap_or(0)
    }
}

impl NotificationPreferences {
    /// Whether do not disturb or quiet hours apply at this Unix millisecond.
    pub fn is_quiet(&self, unix_ms: u64) -> bool {
        let minute = self.time_zone.minute_of_day(unix_ms);
        let contains = |(start, end): (u16, u16)| {
            if start < end {
                (start..end).contains(&minute)
            } else {
                !(end..start).contains(&minute)
            }
        };
        let weekend = self.weekend_quiet_hours.filter(|_| self.time_zone.is_weekend(unix_ms));
        unix_ms < self.paused_until_ms || weekend.or(self.quiet_hours).is_some_and(contains)
    }

    /// The first Unix millisecond after this one at which [`Self::is_quiet`] changes, if it does within a week.
    pub fn next_change_ms(&self, unix_ms: u64) -> Option<u64> {
        const MINUTE_MS: u64 = 60_000;
        const WEEK_MS: u64 = 7 * DAY_MINUTES as u64 * MINUTE_MS;
        let hours = self.quiet_hours.into_iter().chain(self.weekend_quiet_hours);
        let boundaries: Vec<_> = hours.flat_map(|(start, end)| [start, end, 0]).collect();
        let next = |at: &u64| {
            let minute = self.time_zone.minute_of_day(*at);
            let daily = boundaries.iter().map(|boundary| {
                let minutes = (boundary % DAY_MINUTES + DAY_MINUTES - minute - 1) % DAY_MINUTES + 1;
                (at - at % MINUTE_MS).saturating_add(u64::from(minutes) * MINUTE_MS)
            });
            let offsets = self.time_zone.offsets.iter().map(|(from_ms, _)| *from_ms);
            daily.chain(offsets).chain([self.paused_until_ms]).filter(|ms| ms > at).min()
        };

        let from_ms = unix_ms.max(self.paused_until_ms);
        let is_quiet = self.is_quiet(unix_ms);
        std::iter::successors(Some(from_ms), next)
            .take_while(|at| *at < from_ms.saturating_add(WEEK_MS))
            .find(|at| self.is_quiet(*at) != is_quiet)
    }
}

/// Replaces the account's preferences.
///
/// - Response: `Done`. The account's followers get `NotificationPreferences` (73).
#[request(127, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetNotificationPreferences {
    /// The new preferences.
    pub preferences: NotificationPreferences,
}

/// Notifies a session that [watches its Activity](crate::features::timeline::activity::WatchActivity) of a
/// mention, a reply in a followed thread or an urgent message. The server has applied blocking, muting and the
/// preferences. Direct messages, highlight words and rooms that always notify are left to the client, which may
/// therefore learn of one message twice.
#[update(74)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Alert {
    /// The message, in its current state.
    pub line: Line,
    /// The name of its room, or `None` for a direct message.
    pub room_name: Option<String>,
    /// 0 for a new message, and from 1 for the reminders of an urgent one.
    pub round: u8,
}
