//! The lists that order records by time, so that a query reads only those that it returns.

use std::collections::BTreeSet;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;
use serde::Serialize;

use super::{ActivityRecord, EVERYONE, THREADS};
use crate::store::StoreReader;

/// How many entries of a list are read at once.
const STEP: usize = 64;

/// A list of messages, each at a key. It follows from the records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub enum ActivityList {
    /// The messages that mention a user.
    Mentions(AccountId),
    /// Those that they have not seen.
    UnseenMentions(AccountId),
    /// The threads that they follow, at their newest replies.
    Threads(AccountId),
    /// Those in which they may have unread replies.
    UnreadThreads(AccountId),
    /// The messages that they have saved, at the flags.
    Saved(AccountId),
    /// The same for those that they have marked as unread.
    MarkedUnread(AccountId),
    /// The messages that mention a whole room.
    RoomMentions(RoomId),
}

impl ActivityRecord {
    /// Where the lists have this record of an account, about a message in a room.
    pub fn listings(&self, account: AccountId, room: RoomId) -> BTreeSet<(ActivityList, Key)> {
        let mention = self.mention.map(|(key, _)| key);
        if account == EVERYONE || account == THREADS {
            return mention
                .map(|key| (ActivityList::RoomMentions(room), key))
                .into_iter()
                .collect::<BTreeSet<_>>();
        }

        let newest = self.newest_replies.values().max().copied();
        let has_unread = self.newest_replies.iter().any(|(log, key)| *key > self.position(*log));
        let flagged = self.flags.iter().filter_map(|(flag, key)| match flag {
            Flag::Saved(_, true) => Some((ActivityList::Saved(account), *key)),
            Flag::Unread(_, true) => Some((ActivityList::MarkedUnread(account), *key)),
            _ => None,
        });
        let others = [
            (ActivityList::Mentions(account), mention),
            (ActivityList::UnseenMentions(account), mention.filter(|_| !self.is_seen())),
            (ActivityList::Threads(account), newest),
            (ActivityList::UnreadThreads(account), newest.filter(|_| has_unread)),
        ];
        others.into_iter().filter_map(|(list, key)| Some((list, key?))).chain(flagged).collect()
    }
}

impl ActivityList {
    /// Computes a part of it from all records of its owner, for a store that keeps no lists.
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

/// A mention, or a thread at its newest reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Listed {
    pub(super) key: Key,
    pub(super) is_thread: bool,
    pub(super) message: Identity,
}

/// Reads several lists as one, newest first and without duplicates.
#[derive(Default)]
pub(super) struct Merged {
    /// The entries that were read and not taken yet.
    ahead: BTreeSet<Listed>,
    /// The lists that may have more, each with the key before which it continues, and its oldest wanted key.
    rest: BTreeSet<(Key, ActivityList, Key)>,
}

impl Merged {
    /// Adds the part of a list that is in a range.
    pub(super) fn add(&mut self, list: ActivityList, from: Key, before: Key) {
        self.rest.insert((before, list, from));
    }

    /// Takes all entries with the newest key.
    pub(super) fn take_newest<S: StoreReader>(
        &mut self,
        store: &S,
    ) -> Result<Vec<Listed>, S::Error> {
        while let Some((before, list, from)) = self.rest.last().copied()
            && self.ahead.last().is_none_or(|newest| newest.key < before)
        {
            self.rest.pop_last();
            let mut entries = store.activity_list(list, before, STEP)?;
            entries.retain(|(key, _)| *key >= from);
            if let Some((last, _)) = entries.get(STEP - 1) {
                self.rest.insert((*last, list, from));
            }

            let is_thread =
                matches!(list, ActivityList::Threads(_) | ActivityList::UnreadThreads(_));
            self.ahead.extend(entries.into_iter().map(|(key, message)| Listed {
                key,
                is_thread,
                message,
            }));
        }

        let key = self.ahead.last().map(|next| next.key);
        let mut newest = Vec::new();
        while self.ahead.last().is_some_and(|next| Some(next.key) == key) {
            newest.extend(self.ahead.pop_last());
        }
        Ok(newest)
    }
}
