//! Indexes this server's sessions by account and by open room.
//!
//! Delivery uses the index to find the recipients of an event without scanning all sessions. A
//! session is added when its client attaches and when it opens a room. An account or a room has an
//! entry only while it has at least one session.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::id::{AccountId, RoomId, SessionId};

/// The sessions of each account and of each open room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct SessionIndex {
    /// The attached sessions of each account.
    accounts: BTreeMap<AccountId, BTreeSet<SessionId>>,
    /// The total number of sessions in `accounts`.
    attached: usize,
    /// The sessions that have each room open.
    pub(crate) rooms: BTreeMap<RoomId, BTreeSet<SessionId>>,
    /// The sessions whose items need their room IDs translated. Their older clients derive a room's
    /// ID from its name, which may not give the real ID: see `rooms/legacy_ids.rs`.
    pub(crate) with_aliases: BTreeSet<SessionId>,
}

impl SessionIndex {
    /// Adds a session to an account's sessions.
    pub(crate) fn attach(&mut self, account: AccountId, id: SessionId) {
        let is_new = self.accounts.entry(account).or_default().insert(id);
        self.attached += usize::from(is_new);
    }

    /// Removes a session from an account's sessions. Returns `true` if it was one of them.
    pub(crate) fn detach(&mut self, account: AccountId, id: SessionId) -> bool {
        let Some(ids) = self.accounts.get_mut(&account) else { return false };
        let was_attached = ids.remove(&id);
        if ids.is_empty() {
            self.accounts.remove(&account);
        }
        self.attached -= usize::from(was_attached);
        was_attached
    }

    /// The number of attached sessions.
    pub(crate) const fn attached(&self) -> usize {
        self.attached
    }

    /// The number of accounts that have a session.
    pub(crate) fn accounts(&self) -> usize {
        self.accounts.len()
    }

    /// Whether an account has a session.
    pub(crate) fn has(&self, account: AccountId) -> bool {
        self.accounts.contains_key(&account)
    }

    /// The sessions of an account.
    pub(crate) fn of(&self, account: AccountId) -> impl Iterator<Item = SessionId> + '_ {
        self.accounts.get(&account).into_iter().flatten().copied()
    }

    /// All attached sessions with their accounts.
    pub(crate) fn all(&self) -> impl Iterator<Item = (AccountId, SessionId)> + '_ {
        self.accounts.iter().flat_map(|(account, ids)| ids.iter().map(|id| (*account, *id)))
    }

    /// Records that a session opened a room.
    pub(crate) fn open(&mut self, room: RoomId, id: SessionId) {
        self.rooms.entry(room).or_default().insert(id);
    }

    /// Records that a session closed a room.
    pub(crate) fn close(&mut self, room: RoomId, id: SessionId) {
        if let Some(sessions) = self.rooms.get_mut(&room) {
            sessions.remove(&id);
            if sessions.is_empty() {
                self.rooms.remove(&room);
            }
        }
    }

    /// The sessions that have a room open.
    pub(crate) fn in_room(&self, room: RoomId) -> impl Iterator<Item = SessionId> + '_ {
        self.rooms.get(&room).into_iter().flatten().copied()
    }

    /// Whether a session has a room open.
    pub(crate) fn has_open(&self, room: RoomId, id: SessionId) -> bool {
        self.rooms.get(&room).is_some_and(|sessions| sessions.contains(&id))
    }

    /// Panics if the count of attached sessions is wrong.
    pub(crate) fn assert_invariants(&self) {
        let attached: usize = self.accounts.values().map(BTreeSet::len).sum();
        assert_eq!(attached, self.attached, "who is attached is counted");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "who is attached is counted")]
    fn uncounted_session_violates_invariant() {
        let mut index = SessionIndex::default();
        index.attach(AccountId::new(1), SessionId(1));
        index.attached = 0;
        index.assert_invariants();
    }
}
