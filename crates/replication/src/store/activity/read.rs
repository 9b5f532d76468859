//! Turns a user's records into items.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::flag::Flag;
use chatty_protocol::types::id::{AccountId, Log, RoomId};
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;

use super::threads::FoundThread;
use super::{ActivityFilter, ActivityKind, ActivityRecord, EVERYONE};
use crate::store::annotations::AnnotationReader;
use crate::store::execute_query::{cutoff_ms, entry_at};
use crate::store::timeline::{Timeline, just_before};
use crate::store::{Successor, View, is_before_cutoff};

/// The most records that are read of one user, or of one room's mentions of everyone: years of heavy use.
const RECORDS_MAX: usize = 200_000;
/// The most items of one conversation that are marked as read in one step.
const CLEARED_MAX: usize = 1000;
/// Counts of messages end at this number.
pub(super) const COUNT_MAX: usize = 100;

/// Reads a user's Activity. The caller checks their access to the rooms in the result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ActivityQuery {
    /// The user.
    pub account: AccountId,
    /// One conversation, or `None` for all.
    pub room: Option<RoomId>,
    /// Their rooms and direct conversations. Elsewhere, only mentions by name count.
    pub memberships: BTreeMap<RoomId, Membership>,
    /// The first use of Activity. Older items are also read if their room's marker covers them.
    pub first_use: Key,
    /// The users whom they have blocked.
    pub blocked: BTreeSet<AccountId>,
    /// The events that can be shown.
    pub within: Arc<Vector>,
    /// What to return.
    pub detail: Detail,
}

/// A user's place in a conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Membership {
    /// When they joined.
    pub joined: Key,
    /// Their read marker covers everything up to this key.
    pub read_upto: Key,
    /// It also covers these events.
    pub seen: Vector,
}

impl Membership {
    fn has_read(&self, key: Key) -> bool {
        key <= self.read_upto || self.seen.covers(key.event())
    }
}

/// What an [`ActivityQuery`] returns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Detail {
    /// Up to this many unread items of each conversation without their text, and what is saved or marked as unread.
    Unread(usize),
    /// The same with a high limit, to mark them as read, and the newest messages of each conversation.
    Clearing,
    /// Items with their text.
    Page {
        /// Which items.
        filter: ActivityFilter,
        /// Only those before this key.
        before: Key,
        /// How many.
        limit: usize,
    },
    /// The summaries of these threads of the conversation, and what is marked as unread.
    Threads(Vec<MessageRef>),
}

/// The result of an [`ActivityQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct FoundActivity {
    /// The items, newest first.
    pub items: Vec<FoundItem>,
    /// For a page, the message or the newest reply of each item, and then the first messages of its threads.
    pub lines: Vec<Line>,
    /// For a page, whether older messages are still being indexed.
    pub is_indexing: bool,
    /// Where to continue, if items were left out.
    pub next: Option<Key>,
    /// The saved messages, newest first in each conversation.
    pub saved: Vec<Identity>,
    /// The messages that are marked as unread, each with its position and the number of messages from there on that
    /// the read marker covers. That is 0 for a reply that is only in its thread.
    pub marked_unread: Vec<(Identity, Key, usize)>,
    /// For each conversation, the last key of each log among its newest messages.
    pub newest: Vec<(RoomId, Key)>,
    /// The requested threads.
    pub threads: Vec<FoundThread>,
}

/// An item of a user's Activity.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FoundItem {
    /// Why it is there.
    pub kind: ActivityKind,
    /// The message, or the thread's first message.
    pub message: Identity,
    /// The position of the message, or of the thread's newest reply.
    pub key: Key,
    /// Whether the user has yet to see it.
    pub is_unread: bool,
    /// A thread's unread replies.
    pub new_replies: usize,
    /// The newest reply of each log in which a thread may have unread ones.
    pub newest_replies: Vec<(Log, Key)>,
}

/// A query in progress.
pub(super) struct Reading<'a, V> {
    pub(super) view: &'a V,
    pub(super) query: &'a ActivityQuery,
    pub(super) annotations: AnnotationReader<'a, V>,
    /// The user's records.
    pub(super) records: &'a BTreeMap<Identity, ActivityRecord>,
    cutoffs: BTreeMap<RoomId, u64>,
    /// From which key each room or thread is marked as unread.
    pub(super) marks: BTreeMap<(RoomId, Option<MessageRef>), Key>,
}

pub(in crate::store) fn answer<V: View>(
    view: &V,
    query: &ActivityQuery,
) -> Result<FoundActivity, V::Error> {
    let records = &BTreeMap::from_iter(view.activity_of(query.account, query.room, RECORDS_MAX)?);
    let annotations = AnnotationReader::new(view);
    let mut reading = Reading {
        view,
        query,
        annotations,
        records,
        cutoffs: BTreeMap::new(),
        marks: BTreeMap::new(),
    };
    let mut found = FoundActivity::default();
    reading.read_marks(&mut found)?;
    match &query.detail {
        Detail::Unread(limit) => {
            reading.unread(*limit, &mut found)?;
            found.saved = Vec::from_iter(reading.saved()?.into_iter().map(|item| item.message));
        }
        Detail::Clearing => {
            reading.unread(CLEARED_MAX, &mut found)?;
            for room in query.memberships.keys() {
                let mut keys = Timeline::stored(*room).before(view, Key::MAX, COUNT_MAX)?;
                let mut logs = BTreeSet::new();
                keys.retain(|key| query.within.covers(key.event()) && logs.insert(key.event().log));
                found.newest.extend(keys.into_iter().map(|key| (*room, key)));
            }
        }
        Detail::Page { filter, before, limit } => {
            reading.page(*filter, *before, *limit, &mut found)?;
            let queued = view.superseded(Some(just_before(query.first_use)), 1)?;
            found.is_indexing = matches!(queued[..], [(_, Successor::Activity(_))]);
            return Ok(found);
        }
        Detail::Threads(roots) => {
            for root in
                query.room.iter().flat_map(|room| roots.iter().map(|root| root.in_room(*room)))
            {
                found.threads.push(reading.thread(root)?);
            }
        }
    }

    Ok(found)
}

const fn item(kind: ActivityKind, message: Identity, key: Key, is_unread: bool) -> FoundItem {
    FoundItem { kind, message, key, is_unread, new_replies: 0, newest_replies: Vec::new() }
}

impl<V: View> Reading<'_, V> {
    /// Whether a message is retained, and its author neither blocked nor erased.
    pub(super) fn is_visible(&mut self, message: &Identity) -> Result<bool, V::Error> {
        let cutoff = match self.cutoffs.get(&message.room) {
            Some(cutoff) => *cutoff,
            None => {
                *self.cutoffs.entry(message.room).or_insert(cutoff_ms(self.view, message.room)?)
            }
        };
        Ok(!is_before_cutoff(message.mid, cutoff)
            && !self.query.blocked.contains(&message.account)
            && self.annotations.erasure(message.account)?.is_none())
    }

    /// Whether an entry is from before the first use of Activity, and was read then.
    pub(super) fn was_read_before(&self, room: RoomId, key: Key) -> bool {
        (key < self.query.first_use || bug!(MarkerCoversMentions))
            && self.query.memberships.get(&room).is_none_or(|it| it.has_read(key))
    }

    pub(super) fn is_seen(&self, message: &Identity) -> bool {
        self.records.get(message).is_some_and(ActivityRecord::is_seen)
    }

    fn read_marks(&mut self, found: &mut FoundActivity) -> Result<(), V::Error> {
        for (message, key) in self.flagged(|flag| matches!(flag, Flag::Unread(_, true)))? {
            let details =
                entry_at(self.view, key)?.map(|it| it.event.details()).unwrap_or_default();
            let root = details.reply.filter(|_| details.attention.is_thread_only).map(|it| it.root);
            self.marks.insert((message.room, root), key);
            let later =
                Timeline::stored(message.room).after(self.view, just_before(key), COUNT_MAX)?;
            let membership = self.query.memberships.get(&message.room);
            let read =
                later.into_iter().filter(|key| membership.is_none_or(|it| it.has_read(*key)));
            found.marked_unread.push((
                message,
                key,
                if root.is_some() { 0 } else { read.count().max(1) },
            ));
        }
        Ok(())
    }

    /// Whether a reply is an item by itself, so that its thread doesn't count it too.
    fn is_unread_mention(&self, reply: &Identity) -> Result<bool, V::Error> {
        let own = self.records.get(reply).and_then(|record| record.mention);
        let mention = own.or(self.view.activity(EVERYONE, reply)?.and_then(|it| it.mention));
        Ok(mention.is_some() && !self.is_seen(reply))
    }

    /// All mentions and followed threads, newest first. A thread counts as unread here if it may be.
    fn candidates(&self) -> Result<Vec<FoundItem>, V::Error> {
        let (query, mut items) = (self.query, Vec::new());
        let mention = |message: &Identity, (key, kind): (Key, ActivityKind), is_seen: bool| {
            let is_marked = self.marks.get(&(message.room, None)).is_some_and(|from| *from <= key);
            let is_unread = is_marked || (!is_seen && !self.was_read_before(message.room, key));
            query.within.covers(key.event()).then(|| item(kind, *message, key, is_unread))
        };
        for (message, record) in self.records {
            items.extend(record.mention.and_then(|it| mention(message, it, record.is_seen())));
            if let Some(newest) = record.newest_replies.values().max()
                && query.memberships.contains_key(&message.room)
            {
                let newest_replies = self.unread_logs(message.room, record);
                let is_marked = self.marks.contains_key(&(message.room, Some((*message).into())));
                let thread = item(
                    ActivityKind::Thread,
                    *message,
                    *newest,
                    is_marked || !newest_replies.is_empty(),
                );
                items.push(FoundItem { newest_replies, ..thread });
            }
        }
        for (room, membership) in &query.memberships {
            for (message, record) in self.view.activity_of(EVERYONE, Some(*room), RECORDS_MAX)? {
                let is_named = self.records.get(&message).is_some_and(|own| own.mention.is_some());
                let concerns = |(key, _): &(Key, _)| {
                    *key > membership.joined && message.account != query.account && !is_named
                };
                items.extend(
                    record
                        .mention
                        .filter(concerns)
                        .and_then(|it| mention(&message, it, self.is_seen(&message))),
                );
            }
        }
        items.sort_unstable_by_key(|item| Reverse((item.key, item.kind)));
        Ok(items)
    }

    /// Checks a candidate against the disk. Returns whether the user can see it.
    fn confirm(&mut self, item: &mut FoundItem) -> Result<bool, V::Error> {
        if item.kind != ActivityKind::Thread {
            return self.is_visible(&item.message);
        }
        item.new_replies = 0;
        for (_, reply) in self.unread_replies(&item.message, &item.newest_replies)? {
            item.new_replies += usize::from(!self.is_unread_mention(&reply)?);
        }
        item.is_unread = item.new_replies > 0;
        Ok(true)
    }

    fn unread(&mut self, limit: usize, found: &mut FoundActivity) -> Result<(), V::Error> {
        let mut counts: BTreeMap<RoomId, usize> = BTreeMap::new();
        for mut item in self.candidates()?.into_iter().filter(|item| item.is_unread) {
            let count = counts.entry(item.message.room).or_default();
            if *count >= limit {
                found.next = found.next.or(Some(item.key));
            } else if self.confirm(&mut item)? && item.is_unread {
                *count += 1;
                found.items.push(item);
            }
        }
        Ok(())
    }

    /// The messages that are here and have a certain flag, with their positions.
    fn flagged(&mut self, is_wanted: fn(Flag) -> bool) -> Result<Vec<(Identity, Key)>, V::Error> {
        let mut found = Vec::new();
        for (message, _) in self.records.iter().filter(|(_, record)| record.flags().any(is_wanted))
        {
            let key = self
                .view
                .keys(message)?
                .into_iter()
                .find(|key| self.query.within.covers(key.event()));
            if self.is_visible(message)? {
                found.extend(key.map(|key| (*message, key)));
            }
        }
        found.sort_unstable_by_key(|(_, key)| Reverse(*key));
        Ok(found)
    }

    fn saved(&mut self) -> Result<Vec<FoundItem>, V::Error> {
        let saved = self.flagged(|flag| matches!(flag, Flag::Saved(_, true)))?.into_iter();
        Ok(saved.map(|(message, key)| item(ActivityKind::Saved, message, key, false)).collect())
    }

    fn page(
        &mut self,
        filter: ActivityFilter,
        before: Key,
        limit: usize,
        found: &mut FoundActivity,
    ) -> Result<(), V::Error> {
        let passes = |item: &FoundItem| match filter {
            ActivityFilter::Unread => item.is_unread,
            ActivityFilter::Mentions => item.kind != ActivityKind::Thread,
            ActivityFilter::Threads => item.kind == ActivityKind::Thread,
            _ => true,
        };
        let candidates =
            if filter == ActivityFilter::Saved { self.saved()? } else { self.candidates()? };
        let is_mention =
            |item: &&FoundItem| item.kind != ActivityKind::Thread && filter == ActivityFilter::All;
        let mentions = BTreeSet::from_iter(candidates.iter().filter(is_mention).map(|it| it.key));
        let mut roots = Vec::new();
        for mut item in candidates.into_iter().filter(|item| item.key < before && passes(item)) {
            // A mention and its thread can have the same key, and must not be on different pages.
            if let Some(last) =
                found.items.last().filter(|last| found.items.len() >= limit && last.key != item.key)
            {
                found.next = Some(last.key);
                break;
            }
            if !self.confirm(&mut item)? || !passes(&item) {
                continue;
            }
            let entry = match item.kind {
                // The mention in its newest reply stands for it.
                ActivityKind::Thread if !item.is_unread && mentions.contains(&item.key) => None,
                ActivityKind::Thread => {
                    roots.extend(self.root(&item.message)?);
                    self.newest_reply(&item)?
                }
                _ => entry_at(self.view, item.key)?,
            };
            if let Some(entry) = entry {
                found.lines.push(self.annotations.current(entry)?);
                found.items.push(item);
            }
        }
        found.lines.extend(roots);
        Ok(())
    }
}
