//! What a user has read in a room, in a form that fits in one event.
//!
//! A [`ReadState`] has the last timeline entry that the user has read in each log. Every run of a
//! server starts a new log, so that list would grow for ever. The state therefore also has a
//! *bound*: one entry up to which everything counts as read. A log with nothing read after the
//! bound is left out.
//!
//! The bound is an entry that the user has read, and that is either more than 30 days old or too
//! far back to affect the unread count. It is an entry and not a time, so later messages never
//! count as read, whatever the servers' clocks say.
//!
//! The cost is that a message arriving more than 30 days late may not count as unread for a user
//! who has read past it. It still appears in its position, a month back in the history, where
//! nobody would look for it.
//!
//! Clients report what they displayed through `chat/features/timeline/mark_read.rs`.
//! `chat/history/read_markers.rs` buffers the resulting states, and writes them to their registers.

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
    /// The bound: everything up to this key counts as read.
    since: Key,
    /// The sequence number and timestamp of the last entry read in each log.
    logs: BTreeMap<Log, (u64, Hlc)>,
}

/// The key of the entry with this sequence number and timestamp in a log.
const fn entry_key(log: Log, seq: u64, hlc: Hlc) -> Key {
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

    /// The stored state, merged with the read marks that servers of the first release wrote. Those
    /// marks stay valid, and are never converted.
    pub(crate) fn with_legacy_marks(
        state: &ReplicatedState,
        room: RoomId,
        account: AccountId,
    ) -> Self {
        let mut read = Self::of(state, room, account);
        if let Some(Register::Mark { seen }) = state.register(&RegisterKey::Mark(room, account)) {
            // A mark has no timestamps. With the highest one, the bound never covers its logs.
            for (log, seq) in seen.iter() {
                read.raise(log, (seq, Key::MAX.hlc));
            }
        }
        read
    }

    /// The account and the state that an event writes, or `None` if it writes no read state.
    pub(crate) fn from_event(event: &Event) -> Option<(AccountId, Self)> {
        let change = event.change().filter(|change| change.feature == READ)?;
        let account = AccountId::new(change.about);
        Some((account, registers::read_state(event.room, account).decode(&change.value)?))
    }

    /// Advances a log to an entry, given as its sequence number and timestamp. Does nothing if a
    /// later entry of that log was read already.
    fn raise(&mut self, log: Log, entry: (u64, Hlc)) {
        let last_read = self.logs.entry(log).or_default();
        *last_read = entry.max(*last_read);
    }

    /// Records an entry as read, and with it the earlier entries of its log.
    pub(crate) fn add(&mut self, key: Key) {
        self.raise(key.event().log, (key.seq, key.hlc));
    }

    /// Advances the bound, so that everything up to this key counts as read.
    pub(crate) fn mark_read_upto(&mut self, key: Key) {
        self.since = key.max(self.since);
    }

    /// Merges another state into this one.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.mark_read_upto(other.since);
        for (log, last_read) in &other.logs {
            self.raise(*log, *last_read);
        }
    }

    /// A state with the same bound, and only the logs in which this state has read further than
    /// `known`.
    pub(crate) fn difference(&self, known: &Self) -> Self {
        let mut difference = Self { since: self.since, ..Self::default() };
        for (&log, &(seq, hlc)) in &self.logs {
            let is_known = known.logs.get(&log).is_some_and(|(known_seq, _)| *known_seq >= seq);
            if !is_known && entry_key(log, seq, hlc) > known.since {
                difference.raise(log, (seq, hlc));
            }
        }
        difference
    }

    /// Makes the state fit in an event. It drops the logs that the bound covers, and then those
    /// beyond [`LOGS_MAX`].
    pub(crate) fn compact(&mut self) {
        let bound = self.since;
        self.logs.retain(|log, (seq, hlc)| entry_key(*log, *seq, *hlc) > bound);
        while self.logs.len() > LOGS_MAX
            && let Some(log) = self.oldest_log()
        {
            self.logs.remove(&log);
        }
    }

    /// The log whose last read entry is the oldest.
    fn oldest_log(&self) -> Option<Log> {
        let (_, log) = self.logs.iter().map(|(log, (_, hlc))| (*hlc, *log)).min()?;
        Some(log)
    }

    /// The number of logs tracked.
    pub(crate) fn len(&self) -> usize {
        self.logs.len()
    }

    /// Whether no logs are tracked. For a [`Self::difference`], this means that nothing is new.
    pub(crate) fn is_empty(&self) -> bool {
        self.logs.is_empty()
    }

    /// The bound: the key up to which everything counts as read.
    pub(crate) const fn since(&self) -> Key {
        self.since
    }

    /// The sequence number of the last entry read in each tracked log. The bound is not included.
    pub(crate) fn to_vector(&self) -> Vector {
        self.logs.iter().map(|(log, (seq, _))| (*log, *seq)).collect()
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

    /// A state in which these entries were read.
    fn seen(keys: impl IntoIterator<Item = Key>) -> ReadState {
        let mut seen = ReadState::default();
        keys.into_iter().for_each(|key| seen.add(key));
        seen
    }

    #[test]
    fn log_is_dropped_once_covered_by_read_bound() {
        let mut read = seen([key_at(1, 7, 50), key_at(2, 8, 60), key_at(1, 6, 40)]);
        read.mark_read_upto(key_at(1, 7, 49));
        read.compact();
        assert_eq!(read.to_vector(), seen([key_at(1, 7, 50), key_at(2, 8, 60)]).to_vector());
        read.mark_read_upto(key_at(1, 7, 50));
        read.mark_read_upto(key_at(1, 6, 40));
        read.compact();
        assert_eq!(
            (read.to_vector(), read.since()),
            (seen([key_at(2, 8, 60)]).to_vector(), key_at(1, 7, 50))
        );
    }

    #[test]
    fn difference_omits_tracked_and_covered_entries() {
        let mut known = seen([key_at(1, 7, 70)]);
        known.mark_read_upto(key_at(3, 3, 30));
        let read = seen([key_at(1, 7, 70), key_at(2, 2, 20), key_at(3, 3, 30), key_at(4, 4, 40)]);
        assert_eq!(read.difference(&known), seen([key_at(4, 4, 40)]));
        known.merge(&read);
        assert!(read.difference(&known).is_empty());
    }

    #[test]
    fn compaction_keeps_newest_logs_and_fits_an_event() {
        let many = LOGS_MAX as u128;
        let newest: Vec<Key> = (0..many).map(|log| key_at(log, u64::MAX, 1 << 47)).collect();
        let mut read = seen([key_at(u128::MAX, 7, 20)]);
        read.merge(&seen(newest.clone()));
        read.compact();
        assert_eq!(read, seen(newest));
        assert!(
            registers::read_state(RoomId::new(1), AccountId::new(1)).change(&read).encode().len()
                < BODY_BYTES_MAX
        );
    }
}
