//! Lists the sessions that the server has to come back to, so that it need not scan all of them.
//!
//! A *blocked* session waits for the disk or for other servers, and is retried when those make
//! progress. There are also two timers per session. The *idle check* ends a session that stays idle
//! without attaching (`connect/lifecycle.rs`). The token timer renews the token with which an
//! attached client identifies itself to its next server (`connect/tokens.rs`). A session whose
//! request is delayed has a third timer, for its *resumption*.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::types::id::SessionId;
use crate::types::time::Time;

/// The number of points in time, per renewal period, at which tokens are renewed.
const TOKEN_BATCHES_PER_PERIOD: u32 = 20;

/// The blocked sessions and the per-session timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct SessionSchedule {
    /// The sessions whose attach, requests or responses wait for the disk or for other servers.
    pub(crate) blocked: BTreeSet<SessionId>,
    /// When each idle check is due. Its session may have attached or ended since it was scheduled.
    idle_checks: BTreeSet<(Time, SessionId)>,
    /// When each delayed request is executed again.
    resumptions: BTreeSet<(Time, SessionId)>,
    /// When each attached session's token is due for renewal.
    pub(crate) tokens: BTreeSet<(Time, SessionId)>,
}

impl SessionSchedule {
    /// When the next timer is due.
    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let next_token = self.tokens.first().map(|(at, _)| *at);
        let next_idle_check = self.idle_checks.first().map(|(at, _)| *at);
        let next_resumption = self.resumptions.first().map(|(at, _)| *at);
        [next_token, next_idle_check, next_resumption].into_iter().flatten().min()
    }

    /// Schedules the end of the delay of a session's request.
    pub(crate) fn schedule_resumption(&mut self, id: SessionId, at: Time) {
        self.resumptions.insert((at, id));
    }

    /// Removes the earliest resumption if it is due, and returns its session.
    pub(crate) fn take_resumption(&mut self, now: Time) -> Option<SessionId> {
        take_due(&mut self.resumptions, now)
    }

    /// Schedules the idle check of a session that has not attached.
    pub(crate) fn schedule_idle_check(&mut self, id: SessionId, at: Time) {
        self.idle_checks.insert((at, id));
    }

    /// Removes the earliest idle check if it is due, and returns its session.
    pub(crate) fn take_idle_check(&mut self, now: Time) -> Option<SessionId> {
        take_due(&mut self.idle_checks, now)
    }

    /// Schedules the renewal of a session's token for about one `period` from now.
    pub(crate) fn schedule_token(&mut self, id: SessionId, now: Time, period: Duration) {
        let step_micros = period.as_micros() / u128::from(TOKEN_BATCHES_PER_PERIOD);
        let step_micros = u64::try_from(step_micros).unwrap_or(u64::MAX).max(1);

        // Round up to a multiple of the step. Thousands of sessions are then renewed in small
        // batches, instead of all at once or each in its own iteration of the event loop.
        let exact_micros = (now + period).as_micros();
        let rounded_micros = exact_micros.div_ceil(step_micros).saturating_mul(step_micros);
        self.tokens.insert((Time::from_micros(rounded_micros), id));
    }

    /// Removes the earliest token renewal if it is due, and returns its session.
    pub(crate) fn take_token(&mut self, now: Time) -> Option<SessionId> {
        take_due(&mut self.tokens, now)
    }
}

/// Removes the earliest of these timers if it is due, and returns its session.
fn take_due(timers: &mut BTreeSet<(Time, SessionId)>, now: Time) -> Option<SessionId> {
    let (at, id) = timers.first().copied()?;
    if at > now {
        return None;
    }
    timers.pop_first();
    Some(id)
}
