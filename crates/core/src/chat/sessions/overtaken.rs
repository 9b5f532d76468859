//! Changes that are asked for once more, because the server that was asked died before it answered.
//!
//! A change that was made is known by its name, and is not made twice. But a change that had no effect is written
//! nowhere, as when a member of a room asks to join it. If he was put out since, his program must not bring him back
//! by asking again. So what somebody else changed after a late change was asked for stays as it is.
//!
//! The name of a change says when it was asked for, by its client's clock. A clock that is ahead, or minutes behind,
//! makes no change late: it only lets a repetition through. Of two changes by one person the last one counts: his
//! program asks for them in their order.

use super::turn::Turn;
use crate::bugs::bug;
use crate::chat::features::Refusal;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::id::Mid;
use crate::wire::session::Why;

/// Programs ask again for less than this, in milliseconds. If a change says that it was asked for longer before the
/// welcome, that client's clock is behind.
const AGAIN_MS: u64 = 60_000;

impl Turn<'_> {
    /// Refuses a late change of a register that somebody else has changed since it was asked for.
    pub(super) fn must_not_undo(&self, register: &RegisterKey) -> Result<(), Refusal> {
        if !self.is_overtaken(register) {
            return Ok(());
        }
        let why = "someone else changed that in the meantime; try again if you still want to";
        Err((Why::Conflict, why.into()))
    }

    /// Whether this is late, and somebody put the asker out of that room since he asked.
    pub(crate) fn was_put_out_since(&mut self, said: &str) -> bool {
        let found = self.chat.room_meant(self.node, self.id, said);
        found.is_ok_and(|(room, _)| self.is_overtaken(&RegisterKey::Member(room, self.account())))
    }

    fn is_overtaken(&self, register: &RegisterKey) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        let welcomed_ms = session.map_or(0, |session| session.past.welcomed_ms);
        // 0: the program is old, or says no time.
        let asked_ms = self.mid.map_or(0, Mid::unix_ms);
        let changed_ms = self.rooms().winner(register).map_or(0, |key| key.hlc.ms());
        let late_from = welcomed_ms.saturating_sub(AGAIN_MS).max(1);
        (late_from..welcomed_ms.min(changed_ms)).contains(&asked_ms)
            && self.is_of_another(register)
            // A change of which a part was made is finished.
            && self.made().is_none()
            && !bug!(LateUndoes)
    }

    /// Whether the last change of a register is known to be somebody else's.
    fn is_of_another(&self, register: &RegisterKey) -> bool {
        let me = self.account();
        match (register, self.rooms().register(register)) {
            // People join and leave by themselves, and are put out by others.
            (RegisterKey::Member(_, whose), Some(Register::Member { state, .. })) => {
                matches!(state, Membership::Kicked { .. }) == (*whose == me)
            }
            (_, Some(Register::Feature { by, .. })) => *by != me,
            _ => self.chat.sessions.newest.changes.by(register).is_some_and(|by| by != me),
        }
    }
}
