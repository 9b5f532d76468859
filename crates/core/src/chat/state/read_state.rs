//! A user's read position in a room, stored as one compact change that replaces the previous one.
//!
//! The position is a sequence number per log, and every server run starts a new log. To stay small,
//! the change also names one entry up to which everything counts as read, and omits logs with
//! nothing read after it. The user has read that entry, and it is either more than 30 days old or
//! too far back to affect the unread count.
//!
//! The bound is an entry and not a time, so later messages never count as read, whatever the
//! servers' clocks say.
//!
//! The cost is that a message arriving more than 30 days late may not count as unread for a user
//! who has read past it. It still appears in its position, a month back in the history, where
//! nobody would look for it.
//!
//! Clients report what they displayed with `mark_read.rs`. It is persisted later: see
//! `chat/history/read_markers.rs`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::READ;
use crate::store::register::{Register, RegisterKey};
use crate::types::event::Event;
use crate::types::id::{AccountId, Log, RoomId};
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;

/// How late a message can arrive and still be unread for a user who has read past it.
pub(crate) const LATE_MS: u64 = 30 * 24 * 60 * 60 * 1000;
/// The maximum number of logs tracked per room. Beyond it, those with the oldest read entries are
/// dropped.
pub(crate) const LOGS_MAX: usize = 256;

/// What an account has read in one room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ReadState {
    /// Everything up to this key counts as read.
    since: Key,
    /// The sequence number and timestamp of the last entry read in each log.
    logs: BTreeMap<Log, (u64, Hlc)>,
}

/// The key of the last entry read in a log.
const fn last_of(log: Log, seq: u64, hlc: Hlc) -> Key {
    Key { hlc, origin: log.origin, seq }
}

impl Default for ReadState {
    fn default() -> Self {
        Self { since: Key::MIN, logs: BTreeMap::new() }
    }
}

impl ReadState {
    /// The stored state of an account in a room.
    pub(crate) fn of(state: &ReplicatedState, room: RoomId, account: AccountId) -> Self {
        state.get(registers::read_state(room, account)).unwrap_or_default()
    }

    /// The stored state, merged with marks from before changes existed. Those stay valid and are
    /// not rewritten.
    pub(crate) fn with_legacy_marks(
        state: &ReplicatedState,
        room: RoomId,
        account: AccountId,
    ) -> Self {
        let mut known = Self::of(state, room, account);
        if let Some(Register::Mark { seen }) = state.register(&RegisterKey::Mark(room, account)) {
            seen.iter().for_each(|(log, upto)| known.raise(log, (upto, Key::MAX.hlc)));
        }
        known
    }

    /// Decodes the account and state from an event of this feature.
    pub(crate) fn from_event(event: &Event) -> Option<(AccountId, Self)> {
        let change = event.change().filter(|change| change.feature == READ)?;
        let account = AccountId::new(change.about);
        Some((account, registers::read_state(event.room, account).decode(&change.value)?))
    }

    fn raise(&mut self, log: Log, read: (u64, Hlc)) {
        let held = self.logs.entry(log).or_default();
        *held = read.max(*held);
    }

    /// Records an entry as read.
    pub(crate) fn add(&mut self, key: Key) {
        self.raise(key.event().log, (key.seq, key.hlc));
    }

    /// Marks everything up to this key as read.
    pub(crate) fn mark_read_upto(&mut self, key: Key) {
        self.since = key.max(self.since);
    }

    /// Merges another state into this one.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.mark_read_upto(other.since);
        other.logs.iter().for_each(|(log, read)| self.raise(*log, *read));
    }

    /// The part of this state that `known` does not cover.
    pub(crate) fn difference(&self, known: &Self) -> Self {
        let mut news = Self { since: self.since, ..Self::default() };
        for (log, read) in &self.logs {
            let is_known = known.logs.get(log).is_some_and(|held| held.0 >= read.0);
            if !is_known && last_of(*log, read.0, read.1) > known.since {
                news.raise(*log, *read);
            }
        }
        news
    }

    /// Drops redundant logs, so that the state fits in an event.
    pub(crate) fn compact(&mut self) {
        let since = self.since;
        self.logs.retain(|log, read| last_of(*log, read.0, read.1) > since);
        while self.logs.len() > LOGS_MAX
            && let Some((_, oldest)) = self.logs.iter().map(|(log, (_, hlc))| (*hlc, *log)).min()
        {
            self.logs.remove(&oldest);
        }
    }

    /// The number of logs tracked.
    pub(crate) fn len(&self) -> usize {
        self.logs.len()
    }

    /// Whether it tracks no logs, and so carries nothing new.
    pub(crate) fn is_empty(&self) -> bool {
        self.logs.is_empty()
    }

    /// The key up to which everything counts as read.
    pub(crate) const fn since(&self) -> Key {
        self.since
    }

    /// What was read beyond that key.
    pub(crate) fn to_vector(&self) -> Vector {
        self.logs.iter().map(|(log, (upto, _))| (*log, *upto)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::event::BODY_BYTES_MAX;
    use crate::types::id::Origin;

    /// The key with this log, sequence number and millisecond.
    fn key_at(log: u128, seq: u64, ms: u64) -> Key {
        Key { hlc: Hlc::at_ms(ms), origin: Origin::new(log), seq }
    }

    fn seen(keys: impl IntoIterator<Item = Key>) -> ReadState {
        let mut seen = ReadState::default();
        keys.into_iter().for_each(|key| seen.add(key));
        seen
    }

    #[test]
    fn log_is_dropped_once_covered_by_read_bound() {
        let mut all = seen([key_at(1, 7, 50), key_at(2, 8, 60), key_at(1, 6, 40)]);
        all.mark_read_upto(key_at(1, 7, 49));
        all.compact();
        assert_eq!(all.to_vector(), seen([key_at(1, 7, 50), key_at(2, 8, 60)]).to_vector());
        all.mark_read_upto(key_at(1, 7, 50));
        all.mark_read_upto(key_at(1, 6, 40));
        all.compact();
        assert_eq!(
            (all.to_vector(), all.since()),
            (seen([key_at(2, 8, 60)]).to_vector(), key_at(1, 7, 50))
        );
    }

    #[test]
    fn difference_omits_tracked_and_covered_entries() {
        let mut known = seen([key_at(1, 7, 70)]);
        known.mark_read_upto(key_at(3, 3, 30));
        let all = seen([key_at(1, 7, 70), key_at(2, 2, 20), key_at(3, 3, 30), key_at(4, 4, 40)]);
        assert_eq!(all.difference(&known), seen([key_at(4, 4, 40)]));
        known.merge(&all);
        assert!(all.difference(&known).is_empty());
    }

    #[test]
    fn compaction_keeps_newest_logs_and_fits_an_event() {
        let many = LOGS_MAX as u128;
        let newest: Vec<Key> = (0..many).map(|log| key_at(log, u64::MAX, 1 << 47)).collect();
        let mut all = seen([key_at(u128::MAX, 7, 20)]);
        all.merge(&seen(newest.clone()));
        all.compact();
        assert_eq!(all, seen(newest));
        assert!(
            registers::read_state(RoomId::new(1), AccountId::new(1)).change(&all).encode().len()
                < BODY_BYTES_MAX
        );
    }
}
