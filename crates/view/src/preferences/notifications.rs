//! The account's preferences for do not disturb, quiet hours, and what counts as a mention.
//!
//! The servers store them. A change applies on this device at once, and is undone if it fails.

use std::time::Duration;

use chatty_protocol::client::Ticket;
use chatty_protocol::features::account::notifications::{
    NotificationPreferences, OFFSETS_MAX, SetNotificationPreferences, TimeZone,
};
use chatty_protocol::time::Time;

use crate::model::{ConversationId, DoNotDisturb, NotificationSettings};
use crate::requests::{AttentionRequest, RequestPurpose};
use crate::session::Session;

/// The longest timer that is set, because a pause can end arbitrarily far in the future.
const TIMER_MAX: Duration = Duration::from_hours(24);

/// The account's preferences, and this device's time zone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notifications {
    stored: NotificationPreferences,
    /// The latest change, until a server answers it.
    pending: Option<(Ticket, NotificationPreferences)>,
    pub(crate) time_zone: Option<TimeZone>,
    /// Whether the stored UTC offsets were compared with this device's. That happens once, so that
    /// two devices that disagree don't keep overwriting each other.
    is_zone_checked: bool,
    /// When the quiet time next starts or ends.
    changes_at: Option<Time>,
}

impl Notifications {
    /// The preferences in effect, including a change that no server has answered yet.
    pub(crate) fn current(&self) -> &NotificationPreferences {
        self.pending.as_ref().map_or(&self.stored, |(_, pending)| pending)
    }

    pub(crate) const fn deadline(&self) -> Option<Time> {
        self.changes_at
    }

    pub(crate) fn is_quiet(&self, session: &Session) -> bool {
        session.has_activity() && self.current().is_quiet(session.clock_ms())
    }

    pub(crate) fn requires_at(&self, session: &Session) -> bool {
        session.has_activity() && self.current().requires_at
    }

    pub(crate) fn on_update(&mut self, stored: NotificationPreferences) {
        self.stored = stored;
    }

    pub(crate) fn set_time_zone(&mut self, name: String, mut offsets: Vec<(u64, i16)>) {
        offsets.truncate(OFFSETS_MAX);
        self.time_zone = Some(TimeZone::new(name, offsets));
        self.is_zone_checked = false;
    }

    /// Applies `change` to a copy of the current preferences, and sends the result to the server.
    pub(crate) fn change(
        &mut self,
        change: impl FnOnce(&mut NotificationPreferences),
        session: &mut Session,
    ) {
        let mut preferences = self.current().clone();
        change(&mut preferences);
        let purpose = RequestPurpose::Attention(AttentionRequest::Preferences);
        let request = SetNotificationPreferences::new(preferences.clone());
        session.request_feature(ConversationId::default(), purpose, &request);
        self.pending = Some((session.last_ticket(), preferences));
    }

    pub(crate) fn on_response(&mut self, ticket: Ticket, is_accepted: bool) {
        if let Some((_, pending)) = self.pending.take_if(|(sent, _)| *sent == ticket)
            && is_accepted
        {
            self.stored = pending;
        }
    }

    /// Replaces the stored offsets if this device knows other ones for the same zone.
    pub(crate) fn refresh_offsets(&mut self, session: &mut Session) {
        if std::mem::replace(&mut self.is_zone_checked, true) {
            return;
        }

        let stored = &self.current().time_zone;
        let now_ms = session.clock_ms();
        if let Some(zone) = self.time_zone.clone()
            && has_other_offsets(&zone, stored, now_ms)
        {
            self.change(|preferences| preferences.time_zone = zone, session);
        }
    }

    /// Sets the timer for the next start or end of the quiet time. Returns whether the previous
    /// timer has expired.
    pub(crate) fn advance(&mut self, session: &Session) -> bool {
        let now_ms = session.clock_ms();
        let next = self.current().next_change_ms(now_ms).filter(|ms| *ms < u64::MAX);
        let next = next.map(|ms| session.now() + Duration::from_millis(ms - now_ms).min(TIMER_MAX));

        let previous = std::mem::replace(&mut self.changes_at, next);
        previous.is_some_and(|at| at <= session.now())
    }

    pub(crate) fn render(&self, session: &Session) -> NotificationSettings {
        let preferences = self.current();
        NotificationSettings {
            do_not_disturb: match preferences.paused_until_ms {
                u64::MAX => DoNotDisturb::On,
                until if session.clock_ms() < until => DoNotDisturb::Until(until),
                _ => DoNotDisturb::Off,
            },
            quiet_hours: preferences.quiet_hours,
            weekend_quiet_hours: preferences.weekend_quiet_hours,
            quiet_until_ms: preferences
                .next_change_ms(session.clock_ms())
                .filter(|ms| self.is_quiet(session) && *ms < u64::MAX),
            time_zone: preferences.time_zone.name.clone(),
            is_quiet: self.is_quiet(session),
            requires_at: preferences.requires_at,
            silences_urgent: preferences.silences_urgent,
        }
    }
}

/// Whether both are the same named zone, but disagree about its UTC offset now or later.
fn has_other_offsets(device: &TimeZone, stored: &TimeZone, now_ms: u64) -> bool {
    if device.name.is_empty() || device.name != stored.name {
        return false;
    }

    let changes = device.offsets.iter().chain(&stored.offsets);
    let mut times = changes.map(|(from_ms, _)| now_ms.max(*from_ms));
    times.any(|at| device.offset_at(at) != stored.offset_at(at))
}
