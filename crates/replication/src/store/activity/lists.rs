//! The lists that order Activity records by time, so that a query reads only the records it needs.
//!
//! An entry of a list is a message and a key, by which the list is sorted. The entries follow from
//! the records: [`ActivityRecord::listings`] says where a record is listed, and the database
//! updates its lists whenever a record changes. A query reads several lists at once, with
//! [`MergedLists`].

use std::collections::BTreeSet;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;
use serde::Serialize;

use super::{ActivityRecord, EVERYONE, THREADS};
use crate::store::StoreReader;

/// How many entries of a list are read at once.
const READ_STEP: usize = 64;

/// Identifies a list of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub enum ActivityList {
    /// The messages that mention a user, each at its own key.
    Mentions(AccountId),
    /// The mentions that the user has not seen.
    UnseenMentions(AccountId),
    /// The first messages of the threads that a user follows, each at the key of its newest reply.
    Threads(AccountId),
    /// The followed threads in which the user may have unread replies.
    UnreadThreads(AccountId),
    /// The messages that a user has saved, each at the key of the flag that saved it.
    Saved(AccountId),
    /// The messages that a user has marked as unread, each at the key of the flag that marked it.
    MarkedUnread(AccountId),
    /// The messages that mention a whole room, each at its own key.
    RoomMentions(RoomId),
}

impl ActivityRecord {
    /// The lists that this record is in, each with its key there. `account` is the record's user,
    /// and `room` is the room of its message.
    pub fn listings(&self, account: AccountId, room: RoomId) -> BTreeSet<(ActivityList, Key)> {
        let mut listings = BTreeSet::new();

        // These two accounts are not users, and have no lists of their own.
        if account == EVERYONE || account == THREADS {
            if let Some((key, _)) = self.mention {
                listings.insert((ActivityList::RoomMentions(room), key));
            }
            return listings;
        }

        if let Some((key, _)) = self.mention {
            listings.insert((ActivityList::Mentions(account), key));
            if !self.is_seen() {
                listings.insert((ActivityList::UnseenMentions(account), key));
            }
        }

        if let Some(&newest_reply) = self.newest_replies.values().max() {
            listings.insert((ActivityList::Threads(account), newest_reply));
            if self.newest_replies.iter().any(|(log, key)| *key > self.read_position(*log)) {
                listings.insert((ActivityList::UnreadThreads(account), newest_reply));
            }
        }

        for (flag, key) in &self.flags {
            let list = match flag {
                Flag::Saved(_, true) => ActivityList::Saved(account),
                Flag::Unread(_, true) => ActivityList::MarkedUnread(account),
                _ => continue,
            };
            listings.insert((list, *key));
        }
        listings
    }
}

impl ActivityList {
    /// Computes up to `limit` entries of this list before a key, newest first. It reads all records
    /// of the list's user or room, and is for a store that keeps no lists.
    pub(in crate::store) fn scan<S: StoreReader + ?Sized>(
        self,
        store: &S,
        before: Key,
        limit: usize,
    ) -> Result<Vec<(Key, Identity)>, S::Error> {
        let (account, room) = match self {
            Self::RoomMentions(room) => (EVERYONE, Some(room)),
            Self::Mentions(account)
            | Self::UnseenMentions(account)
            | Self::Threads(account)
            | Self::UnreadThreads(account)
            | Self::Saved(account)
            | Self::MarkedUnread(account) => (account, None),
        };

        let mut found = BTreeSet::new();
        for (message, record) in store.activity_of(account, room, usize::MAX)? {
            let listings = record.listings(account, message.room).into_iter();
            let wanted = listings.filter(|(list, key)| *list == self && *key < before);
            found.extend(wanted.map(|(_, key)| (key, message)));
        }
        Ok(found.into_iter().rev().take(limit).collect())
    }
}

/// An entry of a list of mentions or of threads. Entries are ordered by their keys first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ListEntry {
    /// The key of the mentioning message, or of the thread's newest reply.
    pub(super) key: Key,
    pub(super) is_thread: bool,
    /// The mentioning message, or the thread's first message.
    pub(super) message: Identity,
}

/// The keys `from..before` of a list. Ranges are ordered by `before` first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ListRange {
    before: Key,
    list: ActivityList,
    from: Key,
}

/// Reads several lists as one, newest first and without duplicates.
#[derive(Default)]
pub(super) struct MergedLists {
    /// The entries that were read from disk and not taken yet.
    buffered: BTreeSet<ListEntry>,
    /// The parts of the lists that have not been read from disk yet.
    remaining: BTreeSet<ListRange>,
}

impl MergedLists {
    /// Adds the entries of a list whose keys are in `from..before`.
    pub(super) fn add(&mut self, list: ActivityList, from: Key, before: Key) {
        self.remaining.insert(ListRange { before, list, from });
    }

    /// Removes and returns all entries that share the newest key. The result is empty at the end.
    pub(super) fn take_newest<S: StoreReader>(
        &mut self,
        store: &S,
    ) -> Result<Vec<ListEntry>, S::Error> {
        // Read on until no remaining range can have an entry as new as the newest buffered one.
        while let Some(range) = self.remaining.last().copied()
            && self.buffered.last().is_none_or(|newest| newest.key < range.before)
        {
            self.remaining.pop_last();
            self.read_step(store, range)?;
        }

        let newest_key = self.buffered.last().map(|entry| entry.key);
        let mut newest = Vec::new();
        while self.buffered.last().is_some_and(|entry| Some(entry.key) == newest_key) {
            newest.extend(self.buffered.pop_last());
        }
        Ok(newest)
    }

    /// Buffers the newest entries of a range. If it may have more, the rest of the range remains.
    fn read_step<S: StoreReader>(&mut self, store: &S, range: ListRange) -> Result<(), S::Error> {
        let mut entries = store.activity_list(range.list, range.before, READ_STEP)?;
        entries.retain(|(key, _)| *key >= range.from);
        if let Some((oldest_key, _)) = entries.get(READ_STEP - 1) {
            self.remaining.insert(ListRange { before: *oldest_key, ..range });
        }

        let is_thread =
            matches!(range.list, ActivityList::Threads(_) | ActivityList::UnreadThreads(_));
        for (key, message) in entries {
            self.buffered.insert(ListEntry { key, is_thread, message });
        }
        Ok(())
    }
}
