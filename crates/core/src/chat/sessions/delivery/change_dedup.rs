//! Shows a retried change only once in a room's timeline.
//!
//! A client that loses its server sends its change again to another one, so the change may be
//! written twice. For each topic, role, kick and retention policy, this file remembers the change
//! that was shown and is in effect. An identical change by the same user is a *duplicate*. It is
//! not shown, but it still takes effect.
//!
//! That matters if a different change arrives late, and sorts between the two. Suppose that the
//! topic is set to "tea" at time 1, and again at time 4, which is not shown. Then "milk" from time
//! 2 arrives. The topic is still "tea", so the duplicate is now shown after "milk". In this way the
//! timeline ends with the change that is in effect.
//!
//! `fanout.rs` calls [`RecentChanges::record`] for each of these changes before it delivers it.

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
    /// Show the change.
    Change,
    /// Show nothing, because an identical change was already shown.
    Repetition {
        /// The key of that change.
        of: Key,
    },
    /// Show the change, and then a duplicate of an earlier change, which was hidden until now and
    /// overrides this one.
    Superseded {
        /// The duplicate.
        by: Line,
    },
}

/// The change in effect, as far as this server knows.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct CurrentChange {
    /// The copy of the change that clients were shown.
    shown: Line,
    /// The hidden duplicate with the latest key, if one sorts after `shown`.
    duplicate: Option<Line>,
}

/// The change in effect for each register that was changed recently.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct RecentChanges(BTreeMap<RegisterKey, CurrentChange>);

impl RecentChanges {
    /// Records a change to a register, and decides what to show for it. `winner` is the key of the
    /// change that is in effect in the register, now that this one has been applied.
    pub(crate) fn record(
        &mut self,
        register: RegisterKey,
        entry: &Line,
        winner: Option<Key>,
    ) -> DedupOutcome {
        let Some(current) = self.0.get_mut(&register) else {
            // A change that has already lost to another is shown, but not remembered.
            if winner == Some(entry.key()) {
                self.remember(register, entry);
            }
            return DedupOutcome::Change;
        };
        let shown_key = current.shown.key();

        if is_duplicate(entry, &current.shown) {
            let latest_copy_key = current.duplicate.as_ref().map_or(shown_key, Line::key);
            if entry.key() > latest_copy_key {
                current.duplicate = Some(entry.clone());
            }
            return DedupOutcome::Repetition { of: shown_key };
        }

        // An older change takes its place in the timeline before the one that is in effect.
        if entry.key() < shown_key {
            return DedupOutcome::Change;
        }

        // The change overrides the shown one. A hidden duplicate with a later key overrides it in
        // turn.
        match current.duplicate.take() {
            Some(duplicate) if duplicate.key() > entry.key() => {
                current.shown = duplicate.clone();
                DedupOutcome::Superseded { by: duplicate }
            }
            _ => {
                current.shown = entry.clone();
                DedupOutcome::Change
            }
        }
    }

    /// Starts to remember a register's change. If that needs space, the register that sorts first
    /// is forgotten.
    fn remember(&mut self, register: RegisterKey, entry: &Line) {
        if self.0.len() >= CHANGES_MAX {
            self.0.pop_first();
        }
        self.0.insert(register, CurrentChange { shown: entry.clone(), duplicate: None });
    }

    /// The author of the change that is in effect in a register, or `None` if that is not
    /// remembered.
    pub(crate) fn by(&self, register: &RegisterKey) -> Option<AccountId> {
        self.0.get(register).map(|current| current.shown.event.actor)
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.0.len() <= CHANGES_MAX, "changes over their bound");
    }
}

/// Whether a change repeats the one that was shown for the same register.
fn is_duplicate(entry: &Line, shown: &Line) -> bool {
    // A user can come back and be kicked again, so only a kick with the same ID is a duplicate.
    let is_new_kick = entry.event.kind == Kick::KIND && shown.event.mid != entry.event.mid;
    shown.event.actor == entry.event.actor && shown.event.body == entry.event.body && !is_new_kick
}

/// The register that an event writes, or `None` if duplicates of such events are not hidden.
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

    /// A topic change, with `at` as both its timestamp and its sequence number.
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

    /// Records one user's topic changes, given by time and text, in this order of arrival. Returns
    /// the times of those that are shown.
    fn shown(changes: &[(u64, &str)]) -> Vec<u64> {
        let mut recent = RecentChanges::default();
        let mut winner = None;
        let mut shown = Vec::new();
        for (at, text) in changes {
            let entry = timeline_entry(*at, text, 1);
            winner = winner.max(Some(entry.key()));
            match recent.record(REGISTER, &entry, winner) {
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
        assert_eq!(
            shown(&[(1, "tea"), (2, "milk"), (3, "tea")]),
            [1, 2, 3],
            "returning to an earlier topic is not a duplicate"
        );
    }

    #[test]
    fn last_change_shown_is_the_one_in_effect() {
        assert_eq!(shown(&[(1, "tea"), (4, "tea"), (2, "milk")]), [1, 2, 4]);
        assert_eq!(shown(&[(1, "tea"), (2, "tea"), (3, "milk"), (4, "tea")]), [1, 3, 4]);
        assert_eq!(shown(&[(2, "milk"), (1, "tea"), (3, "tea")]), [2, 1, 3]);
    }

    #[test]
    fn identical_change_by_another_user_is_shown() {
        let mut recent = RecentChanges::default();
        let ann = timeline_entry(1, "tea", 1);
        let bob = timeline_entry(2, "tea", 2);
        assert_eq!(recent.record(REGISTER, &ann, Some(ann.key())), DedupOutcome::Change);
        assert_eq!(recent.record(REGISTER, &bob, Some(bob.key())), DedupOutcome::Change);
    }

    #[test]
    fn already_superseded_change_is_not_remembered() {
        let mut recent = RecentChanges::default();
        let old = timeline_entry(1, "tea", 1);
        let winner = timeline_entry(2, "milk", 1);
        let repeated = timeline_entry(3, "tea", 1);
        assert_eq!(recent.record(REGISTER, &old, Some(winner.key())), DedupOutcome::Change);
        assert_eq!(recent.record(REGISTER, &repeated, Some(repeated.key())), DedupOutcome::Change);
    }

    #[test]
    fn changes_remembered_are_bounded() {
        let mut recent = RecentChanges::default();
        let entry = timeline_entry(1, "tea", 1);
        for room in 0..=CHANGES_MAX as u128 {
            recent.record(RegisterKey::Topic(RoomId::new(room)), &entry, Some(entry.key()));
            recent.assert_invariants();
        }
        assert_eq!(recent.0.len(), CHANGES_MAX);
    }

    #[test]
    #[should_panic(expected = "changes over their bound")]
    fn too_many_changes_violate_invariant() {
        let mut caches = RecentCaches::new(&Limits::default(), Vector::new(), 0);
        let current = CurrentChange { shown: timeline_entry(1, "tea", 1), duplicate: None };
        let rooms = (0..=CHANGES_MAX as u128).map(|room| RegisterKey::Topic(RoomId::new(room)));
        caches.changes.0.extend(rooms.map(|register| (register, current.clone())));
        caches.assert_invariants();
    }
}
