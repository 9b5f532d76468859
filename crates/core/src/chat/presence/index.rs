//! An index of the presence entries of all servers by room, so that a query costs only as much as
//! the room has users. `presence.rs` keeps it up to date.
//!
//! An *entry* says that an account has a room open, or with `None` for the room, that it is
//! attached. A user can be connected to several servers, so the index counts the servers that
//! report each entry. The entry exists while any server does.

use std::collections::{BTreeMap, BTreeSet};

use super::PresenceKey;
use crate::types::id::{AccountId, RoomId};

/// Presence entries by room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct PresenceIndex {
    /// For each room and account, how many servers, including this one, report that entry. Counts
    /// of zero and empty rooms are removed.
    reporters: BTreeMap<Option<RoomId>, BTreeMap<AccountId, usize>>,
    /// The entries that have appeared or disappeared since [`Self::take_changed`] was last called.
    changed: BTreeSet<PresenceKey>,
}

impl PresenceIndex {
    /// Counts one more server that reports an entry.
    pub(super) fn add(&mut self, key: PresenceKey) {
        let (account, room) = key;
        let count = self.reporters.entry(room).or_default().entry(account).or_insert(0);
        *count += 1;
        if *count == 1 {
            self.changed.insert(key);
        }
    }

    /// Counts one server fewer that reports an entry.
    pub(super) fn remove(&mut self, key: PresenceKey) {
        let (account, room) = key;
        let Some(accounts) = self.reporters.get_mut(&room) else { return };
        let Some(count) = accounts.get_mut(&account) else { return };
        *count -= 1;
        if *count > 0 {
            return;
        }

        accounts.remove(&account);
        if accounts.is_empty() {
            self.reporters.remove(&room);
        }
        self.changed.insert(key);
    }

    pub(super) fn has(&self, key: PresenceKey) -> bool {
        let (account, room) = key;
        self.reporters.get(&room).is_some_and(|accounts| accounts.contains_key(&account))
    }

    /// The users who have a room open.
    pub(super) fn accounts(&self, room: RoomId) -> impl Iterator<Item = AccountId> + '_ {
        self.reporters.get(&Some(room)).into_iter().flat_map(BTreeMap::keys).copied()
    }

    /// The number of users who have a room open.
    pub(super) fn count(&self, room: RoomId) -> usize {
        self.reporters.get(&Some(room)).map_or(0, BTreeMap::len)
    }

    /// Rooms that at least one user has open.
    pub(super) fn rooms(&self) -> impl Iterator<Item = RoomId> + '_ {
        // `flatten` skips the key `None`, which is no room.
        self.reporters.keys().flatten().copied()
    }

    pub(super) fn take_changed(&mut self) -> BTreeSet<PresenceKey> {
        std::mem::take(&mut self.changed)
    }

    /// Panics unless the index holds exactly these entries. `keys` yields an entry once for each
    /// server that reports it.
    pub(super) fn assert_matches(&self, keys: impl Iterator<Item = PresenceKey>) {
        let mut expected = Self::default();
        keys.for_each(|key| expected.add(key));
        assert_eq!(self.reporters, expected.reporters, "a room knows who has it open");
    }
}
