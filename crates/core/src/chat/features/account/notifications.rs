//! When a user is notified: do not disturb, quiet hours, and what counts as a mention.

use serde::{Deserialize, Serialize};

use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, TextField, cost,
};
use crate::chat::register_kinds::NOTIFICATIONS;
use crate::chat::rooms::Rooms;
use crate::text;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{Line, Why};

/// The minutes in a day.
pub const DAY_MINUTES: u16 = 24 * 60;
/// The maximum number of offsets in a [`TimeZone`].
pub const OFFSETS_MAX: usize = 16;
/// How far a time zone can be from UTC, in minutes.
const OFFSET_MINUTES_MAX: u16 = 18 * 60;
/// The maximum length of a time zone's name, in bytes.
const ZONE_NAME_BYTES_MAX: usize = 64;

/// An account's preferences, which its devices share. Sent to its followers initially, if it has any, and on each change.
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
}

/// A time zone as its offsets for the next years. Clients compute them, so servers need no time zone database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TimeZone {
    /// Its IANA name, if it is known.
    pub name: String,
    /// From which Unix millisecond it is how many minutes ahead of UTC, oldest first. The first also applies earlier.
    pub offsets: Vec<(u64, i16)>,
}

impl TimeZone {
    /// Creates a time zone.
    pub const fn new(name: String, offsets: Vec<(u64, i16)>) -> Self {
        Self { name, offsets }
    }

    /// How many minutes it is ahead of UTC at this Unix millisecond.
    pub fn offset_at(&self, unix_ms: u64) -> i16 {
        let current = self.offsets.iter().rfind(|(from_ms, _)| *from_ms <= unix_ms);
        current.or(self.offsets.first()).map_or(0, |(_, minutes)| *minutes)
    }

    /// The local minute of the day at this Unix millisecond.
    pub fn minute_of_day(&self, unix_ms: u64) -> u16 {
        let minutes = i128::from(unix_ms / 60_000) + i128::from(self.offset_at(unix_ms));
        u16::try_from(minutes.rem_euclid(DAY_MINUTES.into())).unwrap_or(0)
    }
}

impl NotificationPreferences {
    /// An account's preferences, if it ever set any.
    pub(crate) fn stored(rooms: &Rooms, account: AccountId) -> Option<Self> {
        let (value, _) = rooms.feature(NOTIFICATIONS, RoomId::own(account), 0)?;
        postcard::from_bytes(value).ok()
    }

    /// The preferences that apply to an account.
    pub(crate) fn of(rooms: &Rooms, account: AccountId) -> Self {
        Self::stored(rooms, account).unwrap_or_default()
    }

    fn check(&self) -> Result<(), Refusal> {
        let TimeZone { name, offsets } = &self.time_zone;
        let is_invalid = |(start, end): (u16, u16)| start == end || start.max(end) >= DAY_MINUTES;
        let reason = if self.quiet_hours.is_some_and(is_invalid) {
            text!("quiet-hours-invalid", "quiet hours need two different times from 00:00 to 23:59")
        } else if !name.bytes().all(|byte| byte.is_ascii_graphic()) {
            text!("time-zone-invalid", "a time zone needs a name like Europe/Paris")
        } else if offsets.len() > OFFSETS_MAX || !offsets.is_sorted_by_key(|(from_ms, _)| from_ms) {
            text!(
                "time-zone-offsets",
                "a time zone can have up to {max} offsets, oldest first",
                max = OFFSETS_MAX
            )
        } else if offsets.iter().any(|(_, minutes)| minutes.unsigned_abs() > OFFSET_MINUTES_MAX) {
            text!(
                "time-zone-too-far",
                "a time zone can be at most {max} hours from UTC",
                max = OFFSET_MINUTES_MAX / 60
            )
        } else {
            return Ok(());
        };
        Err((Why::Invalid, reason))
    }

    /// Whether do not disturb or quiet hours apply at this Unix millisecond.
    pub fn is_quiet(&self, unix_ms: u64) -> bool {
        let minute = self.time_zone.minute_of_day(unix_ms);
        let contains = |(start, end): (u16, u16)| {
            if start <= end {
                (start..end).contains(&minute)
            } else {
                !(end..start).contains(&minute)
            }
        };
        unix_ms < self.paused_until_ms || self.quiet_hours.is_some_and(contains)
    }
}

impl Tell for NotificationPreferences {}

/// Replaces the account's preferences.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SetNotificationPreferences {
    /// The new preferences.
    pub preferences: NotificationPreferences,
}

impl SetNotificationPreferences {
    /// Creates the request.
    pub const fn new(preferences: NotificationPreferences) -> Self {
        Self { preferences }
    }
}

impl Feature for SetNotificationPreferences {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for SetNotificationPreferences {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        let text = &self.preferences.time_zone.name;
        vec![TextField { what: "time zone", text, max: ZONE_NAME_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.preferences.check()?;
        let account = context.account();
        let current = NotificationPreferences::of(context.rooms(), account);
        if current != self.preferences || !context.is_caught_up() {
            // An account has one such register, so it needs no limit.
            context.change(
                NOTIFICATIONS,
                RoomId::own(account),
                0,
                Merge::Last,
                &self.preferences,
            )?;
        }
        context.done();
        Ok(())
    }
}

/// Notifies a session that [watches its Activity](crate::chat::features::timeline::activity::WatchActivity) of a
/// mention, a reply in a followed thread or an urgent message. The server has applied blocking, muting and the
/// preferences. Direct messages, highlight words and rooms that always notify are left to the client, which may
/// therefore learn of one message twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Alert {
    /// The message, in its current state.
    pub line: Line,
    /// The name of its room, or `None` for a direct message.
    pub room_name: Option<String>,
    /// 0 for a new message, and from 1 for the reminders of an urgent one.
    pub round: u8,
}

impl Alert {
    /// Creates an alert.
    pub const fn new(line: Line, room_name: Option<String>, round: u8) -> Self {
        Self { line, room_name, round }
    }
}

impl Tell for Alert {}
