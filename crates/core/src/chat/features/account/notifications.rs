//! Checks and stores a user's preferences for when they are notified: do not disturb, quiet hours,
//! and what counts as a mention.

pub use chatty_protocol::features::account::notifications::{
    Alert, DAY_MINUTES, NotificationPreferences, OFFSETS_MAX, SetNotificationPreferences, TimeZone,
};

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

/// How far a time zone can be from UTC, in minutes.
const OFFSET_MINUTES_MAX: u16 = 18 * 60;
/// The maximum length of a time zone's name, in bytes.
const ZONE_NAME_BYTES_MAX: usize = 64;

/// An account's preferences, if it ever set any.
pub(crate) fn stored_preferences(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<NotificationPreferences> {
    state.get(registers::notifications(account))
}

/// The preferences that apply to an account.
pub(crate) fn preferences_of(
    state: &ReplicatedState,
    account: AccountId,
) -> NotificationPreferences {
    stored_preferences(state, account).unwrap_or_default()
}

fn check_preferences(preferences: &NotificationPreferences) -> Result<(), Refusal> {
    let TimeZone { name, offsets, .. } = &preferences.time_zone;
    let is_invalid = |(start, end): (u16, u16)| start == end || start.max(end) >= DAY_MINUTES;
    // At the weekend, equal times mean the whole day.
    let is_weekend_invalid = |(start, end): (u16, u16)| start.max(end) >= DAY_MINUTES;

    let reason = if preferences.quiet_hours.is_some_and(is_invalid)
        || preferences.weekend_quiet_hours.is_some_and(is_weekend_invalid)
    {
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
    Err((ErrorReason::Invalid, reason))
}

impl FeatureHandler for SetNotificationPreferences {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let text = &self.preferences.time_zone.name;
        vec![TextField { what: "time zone", text, max: ZONE_NAME_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_preferences(&self.preferences)?;
        let account = context.account();
        let current = preferences_of(context.state(), account);

        // A server that is behind can't tell whether the write is redundant.
        if current != self.preferences || !context.is_caught_up() {
            // An account has one such register, so it needs no limit.
            context.change(registers::notifications(account), &self.preferences)?;
        }
        context.done();
        Ok(())
    }
}
