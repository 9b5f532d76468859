//! Tracks which sessions need attention, and when.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::types::id::SessionId;
use crate::types::time::Time;

/// The blocked sessions and the per-session timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct SessionSchedule {
    /// Sessions with something that waits for the disk or for other servers.
    pub(crate) blocked: BTreeSet<SessionId>,
    /// Sessions that may have no account yet, by the time of their idle check.
    unattached: BTreeSet<(Time, SessionId)>,
    /// When each live session gets a newer token.
    pub(crate) tokens: BTreeSet<(Time, SessionId)>,
}

impl SessionSchedule {
    /// When the next idle check or token is due.
    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let token = self.tokens.first().map(|(at, _)| *at);
        let stranger = self.unattached.first().map(|(at, _)| *at);
        [token, stranger].into_iter().flatten().min()
    }

    /// Schedules the idle check of a session without an account.
    pub(crate) fn schedule_idle_check(&mut self, id: SessionId, at: Time) {
        self.unattached.insert((at, id));
    }

    /// The next session whose idle check is due.
    pub(crate) fn take_idle_check(&mut self, now: Time) -> Option<SessionId> {
        take(&mut self.unattached, now)
    }

    /// Schedules a session's next token. Times are rounded to a twentieth of the period, so that
    /// 20,000 sessions cause small batches of work, not one spike or one loop iteration each.
    pub(crate) fn schedule_token(&mut self, id: SessionId, now: Time, period: Duration) {
        let step = u64::try_from(period.as_micros() / 20).unwrap_or(u64::MAX).max(1);
        let at = (now + period).as_micros().div_ceil(step).saturating_mul(step);
        self.tokens.insert((Time::from_micros(at), id));
    }

    /// The next session whose token is due.
    pub(crate) fn take_token(&mut self, now: Time) -> Option<SessionId> {
        take(&mut self.tokens, now)
    }
}

fn take(all: &mut BTreeSet<(Time, SessionId)>, now: Time) -> Option<SessionId> {
    let (at, id) = all.first().copied()?;
    if at > now {
        return None;
    }
    all.pop_first();
    Some(id)
}
