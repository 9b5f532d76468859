//! Guards against stale retries of changes whose first server died before responding.
//!
//! An applied change is recognised by its ID and not applied twice. But a change that had no
//! effect, such as a member's join, is not written anywhere. If that user has since been kicked,
//! their client's retry must not bring them back. So whatever someone else changed after the
//! original request is preserved.
//!
//! A change ID holds the request time by the client's clock. A clock that is ahead, or minutes
//! behind, never makes a change stale; it only lets a retry through. Of two changes by the same
//! user the last wins, because their client sends them in order.

use crate::bugs::bug;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::text;
use crate::types::id::Mid;
use crate::wire::session::ErrorReason;

/// Clients retry for less than this many milliseconds. A change dated further before the welcome
/// comes from a clock that is behind.
const RETRY_WINDOW_MS: u64 = 60_000;

impl RequestContext<'_> {
    /// Refuses a stale change to a register that someone else has written since the request.
    pub(crate) fn check_not_superseded(&self, register: &RegisterKey) -> Result<(), Refusal> {
        if !self.is_superseded(register) {
            return Ok(());
        }
        let reason = text!(
            "changed-meanwhile",
            "someone else changed that in the meantime; try again if you still want to"
        );
        Err((ErrorReason::Conflict, reason))
    }

    /// Whether this is a retry and the requester was kicked from the room after the original
    /// request.
    pub(crate) fn was_kicked_since_request(&mut self, room_ref: &str) -> bool {
        let found = self.chat.resolve_room(self.node, self.id, room_ref);
        found.is_ok_and(|(room, _)| self.is_superseded(&RegisterKey::Member(room, self.account())))
    }

    fn is_superseded(&self, register: &RegisterKey) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        let welcomed_ms = session.map_or(0, |session| session.causal.welcomed_ms);

        // 0 means an old client, or an ID without a time.
        let requested_ms = self.mid.map_or(0, Mid::unix_ms);
        let changed_ms = self.state().winner(register).map_or(0, |key| key.hlc.ms());
        let late_from = welcomed_ms.saturating_sub(RETRY_WINDOW_MS).max(1);
        (late_from..welcomed_ms.min(changed_ms)).contains(&requested_ms)
            && self.is_written_by_another(register)
            // A partly applied change is completed.
            && self.applied_change().is_none()
            && !bug!(LateUndoes)
    }

    /// Whether a register's last write is known to be by another user.
    fn is_written_by_another(&self, register: &RegisterKey) -> bool {
        let me = self.account();
        match (register, self.state().register(register)) {
            // Users join and leave by themselves, but are kicked by others.
            (RegisterKey::Member(_, account), Some(Register::Member { state, .. })) => {
                matches!(state, Membership::Kicked { .. }) == (*account == me)
            }
            (_, Some(Register::Feature { by, .. })) => *by != me,
            _ => self.chat.sessions.recent.changes.by(register).is_some_and(|by| by != me),
        }
    }
}
