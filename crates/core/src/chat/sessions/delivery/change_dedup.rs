//! Deduplicates recent changes: one that is retried after a failover may be written twice, but is
//! shown once.
//!
//! The current change is remembered for each topic, rank, kick and retention policy. An identical one by
//! the same user is suppressed but still takes effect. If another change arrives that sorts between
//! the two, the suppressed one is shown after it, so that the last one shown is always the one in
//! effect.

use std::collections::BTreeMap;

use crate::store::register::RegisterKey;
use crate::types::event::{Body, Kick};
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::wire::session::Line;

/// The maximum number of changes remembered. A duplicate of a forgotten change is shown.
const CHANGES_MAX: usize = 4096;

/// What to show for a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DedupOutcome {
    /// The change.
    Change,
    /// Nothing: an identical change was already shown.
    Repetition {
        /// The key of that change.
        of: Key,
    },
    /// The change, followed by a suppressed duplicate that supersedes it.
    Superseded {
        /// The duplicate.
        by: Line,
    },
}

/// The change in effect, as far as this server knows.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct CurrentChange {
    shown: Line,
    /// Its latest duplicate, if that sorts after it.
    duplicate: Option<Line>,
}

/// The recently shown change of each register.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct RecentChanges(BTreeMap<RegisterKey, CurrentChange>);

impl RecentChanges {
    /// Records a change to a register, given the register's winner after it was applied.
    pub(crate) fn record(
        &mut self,
        register: RegisterKey,
        entry: &Line,
        winner: Option<Key>,
    ) -> DedupOutcome {
        let Some(CurrentChange { shown, duplicate: again }) = self.0.get_mut(&register) else {
            if winner == Some(entry.key()) {
                if self.0.len() >= CHANGES_MAX {
                    self.0.pop_first();
                }
                self.0.insert(register, CurrentChange { shown: entry.clone(), duplicate: None });
            }
            return DedupOutcome::Change;
        };
        let of = shown.key();

        // A user can come back and be kicked again, so only a kick with the same ID is a repetition.
        let is_new_kick = entry.event.kind == Kick::KIND && shown.event.mid != entry.event.mid;
        if shown.event.actor == entry.event.actor
            && shown.event.body == entry.event.body
            && !is_new_kick
        {
            if entry.key() > again.as_ref().map_or(of, Line::key) {
                *again = Some(entry.clone());
            }
            return DedupOutcome::Repetition { of };
        }
        if entry.key() < of {
            return DedupOutcome::Change;
        }

        match again.take().filter(|again| again.key() > entry.key()) {
            Some(by) => {
                *shown = by.clone();
                DedupOutcome::Superseded { by }
            }
            None => {
                *shown = entry.clone();
                DedupOutcome::Change
            }
        }
    }

    /// The author of the change in effect, if it is recent.
    pub(crate) fn by(&self, register: &RegisterKey) -> Option<AccountId> {
        self.0.get(register).map(|current| current.shown.event.actor)
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.0.len() <= CHANGES_MAX, "changes over their bound");
    }
}

/// The register that an event sets, if its duplicates are suppressed.
pub(crate) const fn register_of(room: RoomId, body: &Body) -> Option<RegisterKey> {
    match body {
        Body::Topic(_) => Some(RegisterKey::Topic(room)),
        Body::Role(role) => Some(RegisterKey::Role(room, role.account)),
        Body::Kick(kick) => Some(RegisterKey::Member(room, kick.account)),
        Body::Keep(_) => Some(RegisterKey::Keep(room)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::super::super::messages::recent::RecentCaches;
    use super::*;
    use crate::config::Limits;
    use crate::types::event::Event;
    use crate::types::id::{AccountId, Mid, Origin};
    use crate::types::time::Hlc;
    use crate::types::vector::Vector;

    const REGISTER: RegisterKey = RegisterKey::Topic(RoomId::new(1));

    fn timeline_entry(at: u64, text: &str, actor: u128) -> Line {
        let event = Event {
            seq: at,
            hlc: Hlc::from_bits(at),
            wall_ms: 0,
            room: RoomId::new(1),
            actor: AccountId::new(actor),
            mid: Mid::new(at.into()),
            kind: 8,
            body: text.into(),
        };
        Line { origin: Origin::new(1), event: Arc::new(event) }
    }

    /// The positions of what is shown when ann's changes arrive in this order.
    fn shown(changes: &[(u64, &str)]) -> Vec<u64> {
        let mut held = RecentChanges::default();
        let mut winner = None;
        let mut shown = Vec::new();
        for (at, text) in changes {
            let entry = timeline_entry(*at, text, 1);
            winner = winner.max(Some(entry.key()));
            match held.record(REGISTER, &entry, winner) {
                DedupOutcome::Change => shown.push(*at),
                DedupOutcome::Repetition { .. } => {}
                DedupOutcome::Superseded { by } => shown.extend([*at, by.event.seq]),
            }
        }
        shown
    }

    #[test]
    fn duplicate_is_suppressed_in_any_order() {
        assert_eq!(shown(&[(1, "tea"), (3, "tea"), (2, "tea")]), [1]);
        assert_eq!(shown(&[(3, "tea"), (1, "tea")]), [3]);
        assert_eq!(shown(&[(1, "tea"), (2, "milk"), (3, "tea")]), [1, 2, 3], "it was changed");
    }

    #[test]
    fn last_change_shown_is_the_one_in_effect() {
        assert_eq!(shown(&[(1, "tea"), (4, "tea"), (2, "milk")]), [1, 2, 4]);
        assert_eq!(shown(&[(1, "tea"), (2, "tea"), (3, "milk"), (4, "tea")]), [1, 3, 4]);
        assert_eq!(shown(&[(2, "milk"), (1, "tea"), (3, "tea")]), [2, 1, 3]);
    }

    #[test]
    fn identical_change_by_another_user_is_shown() {
        let mut held = RecentChanges::default();
        let ann = timeline_entry(1, "tea", 1);
        let bob = timeline_entry(2, "tea", 2);
        assert_eq!(held.record(REGISTER, &ann, Some(ann.key())), DedupOutcome::Change);
        assert_eq!(held.record(REGISTER, &bob, Some(bob.key())), DedupOutcome::Change);
    }

    #[test]
    fn already_superseded_change_is_not_remembered() {
        let mut held = RecentChanges::default();
        let old = timeline_entry(1, "tea", 1);
        let beats = timeline_entry(2, "milk", 1);
        let again = timeline_entry(3, "tea", 1);
        assert_eq!(held.record(REGISTER, &old, Some(beats.key())), DedupOutcome::Change);
        assert_eq!(held.record(REGISTER, &again, Some(again.key())), DedupOutcome::Change);
    }

    #[test]
    fn changes_remembered_are_bounded() {
        let mut held = RecentChanges::default();
        let entry = timeline_entry(1, "tea", 1);
        for room in 0..=CHANGES_MAX as u128 {
            held.record(RegisterKey::Topic(RoomId::new(room)), &entry, Some(entry.key()));
            held.assert_invariants();
        }
        assert_eq!(held.0.len(), CHANGES_MAX);
    }

    #[test]
    #[should_panic(expected = "changes over their bound")]
    fn too_many_changes_violate_invariant() {
        let mut newest = RecentCaches::new(&Limits::default(), Vector::new(), 0);
        let current = CurrentChange { shown: timeline_entry(1, "tea", 1), duplicate: None };
        let rooms = (0..=CHANGES_MAX as u128).map(|room| RegisterKey::Topic(RoomId::new(room)));
        newest.changes.0.extend(rooms.map(|register| (register, current.clone())));
        newest.assert_invariants();
    }
}
