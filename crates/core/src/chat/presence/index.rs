//! The presence entries of all servers by room, so that a query costs only as much as the room has
//! users.

use std::collections::{BTreeMap, BTreeSet};

use super::PresenceKey;
use crate::types::id::{AccountId, RoomId};

/// Presence entries by room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct PresenceIndex {
    /// How many servers, including this one, report each entry. The key `None` lists attached
    /// accounts.
    reporters: BTreeMap<Option<RoomId>, BTreeMap<AccountId, usize>>,
    /// Entries that gained their first or lost their last reporter since they were last taken.
    moved: BTreeSet<PresenceKey>,
}

impl PresenceIndex {
    /// Counts one more server that reports an entry.
    pub(super) fn add(&mut self, key: PresenceKey) {
        let (account, room) = key;
        let reporters = self.reporters.entry(room).or_default().entry(account).or_insert(0);
        *reporters += 1;
        if *reporters == 1 {
            self.moved.insert(key);
        }
    }

    /// Counts one server fewer.
    pub(super) fn remove(&mut self, key: PresenceKey) {
        let (account, room) = key;
        let Some(accounts) = self.reporters.get_mut(&room) else { return };
        let Some(reporters) = accounts.get_mut(&account) else { return };
        *reporters -= 1;
        if *reporters > 0 {
            return;
        }

        accounts.remove(&account);
        if accounts.is_empty() {
            self.reporters.remove(&room);
        }
        self.moved.insert(key);
    }

    pub(super) fn has(&self, key: PresenceKey) -> bool {
        let (account, room) = key;
        self.reporters.get(&room).is_some_and(|accounts| accounts.contains_key(&account))
    }

    pub(super) fn accounts(&self, room: RoomId) -> impl Iterator<Item = AccountId> + '_ {
        self.reporters.get(&Some(room)).into_iter().flat_map(BTreeMap::keys).copied()
    }

    pub(super) fn count(&self, room: RoomId) -> usize {
        self.reporters.get(&Some(room)).map_or(0, BTreeMap::len)
    }

    /// Rooms that at least one user has open.
    pub(super) fn rooms(&self) -> impl Iterator<Item = RoomId> + '_ {
        self.reporters.keys().flatten().copied()
    }

    pub(super) fn take_moved(&mut self) -> BTreeSet<PresenceKey> {
        std::mem::take(&mut self.moved)
    }

    /// Panics unless the index holds exactly these entries, with the same multiplicity.
    pub(super) fn assert_is(&self, keys: impl Iterator<Item = PresenceKey>) {
        let mut counted = Self::default();
        keys.for_each(|key| counted.add(key));
        assert_eq!(self.reporters, counted.reporters, "a room knows who has it open");
    }
}
