//! When a user is notified: do not disturb, quiet hours, and what counts as a mention.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::wire::session::Line;

/// The minutes in a day.
pub const DAY_MINUTES: u16 = 24 * 60;
/// The maximum number of offsets in a [`TimeZone`].
pub const OFFSETS_MAX: usize = 16;
const MINUTE_MS: u64 = 60_000;
const WEEK_MS: u64 = 7 * DAY_MINUTES as u64 * MINUTE_MS;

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

/// A time zone as its offsets for the next years. Clients compute them, so servers need no time
/// zone database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct TimeZone {
    /// Its IANA name, if it is known.
    pub name: String,
    /// Pairs of a Unix millisecond and the minutes by which the zone is ahead of UTC from then on,
    /// oldest first. The first offset also applies to all earlier times.
    pub offsets: Vec<(u64, i16)>,
}

impl TimeZone {
    /// How many minutes it is ahead of UTC at this Unix millisecond.
    pub fn offset_at(&self, unix_ms: u64) -> i16 {
        let current = self.offsets.iter().rfind(|(from_ms, _)| *from_ms <= unix_ms);
        current.or(self.offsets.first()).map_or(0, |(_, minutes)| *minutes)
    }

    /// The minutes since the start of 1970 on the local clock.
    fn local_minutes(&self, unix_ms: u64) -> i128 {
        i128::from(unix_ms / MINUTE_MS) + i128::from(self.offset_at(unix_ms))
    }

    fn is_weekend(&self, unix_ms: u64) -> bool {
        let day = self.local_minutes(unix_ms).div_euclid(DAY_MINUTES.into());
        // Day 0 was a Thursday, so days 2 and 3 were a Saturday and a Sunday.
        matches!(day.rem_euclid(7), 2 | 3)
    }

    /// The local minute of the day at this Unix millisecond.
    pub fn minute_of_day(&self, unix_ms: u64) -> u16 {
        let minutes = self.local_minutes(unix_ms);
        u16::try_from(minutes.rem_euclid(DAY_MINUTES.into())).unwrap_or(0)
    }
}

impl NotificationPreferences {
    /// Whether do not disturb or quiet hours apply at this Unix millisecond.
    pub fn is_quiet(&self, unix_ms: u64) -> bool {
        if unix_ms < self.paused_until_ms {
            return true;
        }

        let hours = match self.weekend_quiet_hours {
            Some(hours) if self.time_zone.is_weekend(unix_ms) => Some(hours),
            _ => self.quiet_hours,
        };
        let Some((start, end)) = hours else { return false };

        let minute = self.time_zone.minute_of_day(unix_ms);
        if start < end {
            (start..end).contains(&minute)
        } else {
            // The quiet hours span midnight, or the whole day if `start` equals `end`.
            !(end..start).contains(&minute)
        }
    }

    /// The first Unix millisecond after this one at which [`Self::is_quiet`] changes, if it does
    /// within a week.
    pub fn next_change_ms(&self, unix_ms: u64) -> Option<u64> {
        // Minute 0 is a boundary too, because the weekend starts and ends at midnight.
        let hours = self.quiet_hours.into_iter().chain(self.weekend_quiet_hours);
        let boundaries: Vec<u16> = hours.flat_map(|(start, end)| [start, end, 0]).collect();

        let from_ms = unix_ms.max(self.paused_until_ms);
        let is_quiet = self.is_quiet(unix_ms);
        std::iter::successors(Some(from_ms), |at| self.next_possible_change_ms(*at, &boundaries))
            .take_while(|at| *at < from_ms.saturating_add(WEEK_MS))
            .find(|at| self.is_quiet(*at) != is_quiet)
    }

    /// The first Unix millisecond after `after_ms` at which the local clock reaches one of the
    /// `boundaries` (minutes of the day), the zone's offset changes, or do not disturb ends.
    fn next_possible_change_ms(&self, after_ms: u64, boundaries: &[u16]) -> Option<u64> {
        let minute = self.time_zone.minute_of_day(after_ms);
        let minute_start_ms = after_ms - after_ms % MINUTE_MS;
        let daily = boundaries.iter().map(|boundary| {
            // A boundary at the current minute is a whole day ahead.
            let minutes_ahead =
                (boundary % DAY_MINUTES + DAY_MINUTES - minute - 1) % DAY_MINUTES + 1;
            minute_start_ms.saturating_add(u64::from(minutes_ahead) * MINUTE_MS)
        });

        let offset_changes = self.time_zone.offsets.iter().map(|(from_ms, _)| *from_ms);
        let candidates = daily.chain(offset_changes).chain([self.paused_until_ms]);
        candidates.filter(|ms| *ms > after_ms).min()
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
