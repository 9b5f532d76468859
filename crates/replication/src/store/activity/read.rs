//! Answers an [`ActivityQuery`], by turning a user's [records](ActivityRecord) into the items of
//! their Activity: mentions, followed threads and saved messages.
//!
//! The lists of `lists.rs` yield *candidates*, newest first. Each is then *confirmed*, which checks
//! that a message is visible, or counts a thread's unread replies. A *mark* is a message that the
//! user has marked as unread. It makes its room or thread unread from there on.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, Log, RoomId};
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;

use super::lists::{ActivityList, Listed, Merged};
use super::threads::FoundThread;
use super::{ActivityFilter, ActivityKind, ActivityRecord, EVERYONE};
use crate::store::annotations::AnnotationReader;
use crate::store::execute_query::{cutoff_ms, entry_at};
use crate::store::timeline::{Timeline, just_before};
use crate::store::{StoreReader, Successor, is_before_cutoff};

/// The most saved messages, or marks, that are read of one user.
const FLAGGED_MAX: usize = 200_000;
/// The most items of one conversation that are marked as read in one step.
const CLEARED_MAX: usize = 1000;
/// Messages are counted only up to this number.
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
    /// Many unread items, so that they can be marked as read, and the newest messages of each
    /// conversation.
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
    /// Why the item is in the user's Activity.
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
pub(super) struct Reading<'a, S> {
    pub(super) store: &'a S,
    pub(super) query: &'a ActivityQuery,
    pub(super) annotations: AnnotationReader<'a, S>,
    /// The retention cutoffs that were looked up so far, in Unix milliseconds.
    cutoffs: BTreeMap<RoomId, u64>,
    /// From which key each room or thread is marked as unread. A thread is identified by its first
    /// message, and the room itself by `None`.
    pub(super) marks: BTreeMap<(RoomId, Option<MessageRef>), Key>,
}

pub(in crate::store) fn answer<S: StoreReader>(
    store: &S,
    query: &ActivityQuery,
) -> Result<FoundActivity, S::Error> {
    let annotations = AnnotationReader::new(store);
    let mut reading =
        Reading { store, query, annotations, cutoffs: BTreeMap::new(), marks: BTreeMap::new() };
    let mut found = FoundActivity::default();
    reading.read_marks(&mut found)?;

    match &query.detail {
        Detail::Unread(limit) => {
            reading.unread(*limit, &mut found)?;
            found.saved = reading.saved()?.into_iter().map(|item| item.message).collect::<Vec<_>>();
        }
        Detail::Clearing => {
            reading.unread(CLEARED_MAX, &mut found)?;
            reading.read_newest(&mut found)?;
        }
        Detail::Page { filter, before, limit } => {
            reading.page(*filter, *before, *limit, &mut found)?;

            // Until older messages are indexed, the first use stays in the compaction queue.
            let queued = store.superseded(Some(just_before(query.first_use)), 1)?;
            found.is_indexing = matches!(queued[..], [(_, Successor::Activity(_))]);
        }
        Detail::Threads(roots) => {
            if let Some(room) = query.room {
                for root in roots {
                    found.threads.push(reading.thread(root.in_room(room))?);
                }
            }
        }
    }

    Ok(found)
}

const fn item(kind: ActivityKind, message: Identity, key: Key, is_unread: bool) -> FoundItem {
    FoundItem { kind, message, key, is_unread, new_replies: 0, newest_replies: Vec::new() }
}

impl<S: StoreReader> Reading<'_, S> {
    /// Whether a message is retained, and its author neither blocked nor erased.
    pub(super) fn is_visible(&mut self, message: &Identity) -> Result<bool, S::Error> {
        let cutoff = self.cached_cutoff_ms(message.room)?;
        Ok(!is_before_cutoff(message.mid, cutoff)
            && !self.query.blocked.contains(&message.account)
            && self.annotations.erasure(message.account)?.is_none())
    }

    fn cached_cutoff_ms(&mut self, room: RoomId) -> Result<u64, S::Error> {
        if let Some(cutoff) = self.cutoffs.get(&room) {
            return Ok(*cutoff);
        }
        let cutoff = cutoff_ms(self.store, room)?;
        self.cutoffs.insert(room, cutoff);
        Ok(cutoff)
    }

    /// Whether an entry is from before the first use of Activity, and was read then.
    pub(super) fn was_read_before(&self, room: RoomId, key: Key) -> bool {
        (key < self.query.first_use || bug!(MarkerCoversMentions))
            && self.query.memberships.get(&room).is_none_or(|membership| membership.has_read(key))
    }

    /// The user's record of a message.
    pub(super) fn record(&self, message: &Identity) -> Result<ActivityRecord, S::Error> {
        Ok(self.store.activity(self.query.account, message)?.unwrap_or_default())
    }

    fn is_in_scope(&self, message: &Identity) -> bool {
        self.query.room.is_none_or(|room| room == message.room)
    }

    /// Fills in `self.marks` and [`FoundActivity::marked_unread`].
    fn read_marks(&mut self, found: &mut FoundActivity) -> Result<(), S::Error> {
        for (message, key) in self.flagged(ActivityList::MarkedUnread(self.query.account))? {
            let entry = entry_at(self.store, key)?;
            let details = entry.map(|entry| entry.event.details()).unwrap_or_default();
            // The mark belongs to a thread only if its message is not shown in the room.
            let root = match details.reply {
                Some(reply) if details.attention.is_thread_only => Some(reply.root),
                _ => None,
            };
            self.marks.insert((message.room, root), key);

            let later =
                Timeline::stored(message.room).after(self.store, just_before(key), COUNT_MAX)?;
            let membership = self.query.memberships.get(&message.room);
            let read = later
                .into_iter()
                .filter(|key| membership.is_none_or(|membership| membership.has_read(*key)));
            let read_count = if root.is_some() { 0 } else { read.count().max(1) };
            found.marked_unread.push((message, key, read_count));
        }
        Ok(())
    }

    /// Fills in [`FoundActivity::newest`].
    fn read_newest(&self, found: &mut FoundActivity) -> Result<(), S::Error> {
        for room in self.query.memberships.keys() {
            // The keys are newest first, so the first that appears of each log is its last.
            let mut logs = BTreeSet::new();
            for key in Timeline::stored(*room).before(self.store, Key::MAX, COUNT_MAX)? {
                if self.query.within.covers(key.event()) && logs.insert(key.event().log) {
                    found.newest.push((*room, key));
                }
            }
        }
        Ok(())
    }

    /// Whether a reply is an item by itself, so that its thread doesn't count it too.
    fn is_unread_mention(&self, reply: &Identity) -> Result<bool, S::Error> {
        let own = self.record(reply)?;
        let everyone = self.store.activity(EVERYONE, reply)?;
        let mentions_room = everyone.is_some_and(|record| record.mention.is_some());
        Ok((own.mention.is_some() || mentions_room) && !own.is_seen())
    }

    /// The lists that have all items of a filter before a key.
    fn lists(&self, filter: ActivityFilter, before: Key) -> Merged {
        let account = self.query.account;
        let mut lists = Merged::default();
        let mentions = ActivityList::Mentions(account);
        let threads = ActivityList::Threads(account);
        let wanted = match filter {
            ActivityFilter::Unread => {
                vec![ActivityList::UnseenMentions(account), ActivityList::UnreadThreads(account)]
            }
            ActivityFilter::Mentions => vec![mentions],
            ActivityFilter::Threads => vec![threads],
            _ => vec![mentions, threads],
        };
        for list in wanted {
            lists.add(list, Key::MIN, before);
        }

        // Items from a mark onwards are unread again, even if the user has seen them.
        if filter == ActivityFilter::Unread {
            for ((_, root), from) in &self.marks {
                lists.add(if root.is_some() { threads } else { mentions }, *from, before);
            }
        }

        if filter != ActivityFilter::Threads {
            for (room, membership) in &self.query.memberships {
                lists.add(ActivityList::RoomMentions(*room), membership.joined, before);
            }
        }
        lists
    }

    /// The item for an entry of a list, if it concerns the user. A thread that may have unread
    /// replies counts as unread, until [`Self::confirm`] has counted them.
    fn candidate(&self, listed: Listed) -> Result<Option<FoundItem>, S::Error> {
        let query = self.query;
        let Listed { key, is_thread, message } = listed;
        let membership = query.memberships.get(&message.room);
        if !self.is_in_scope(&message) || (is_thread && membership.is_none()) {
            return Ok(None);
        }

        let record = self.record(&message)?;
        if is_thread {
            let newest_replies = self.unread_logs(message.room, &record);
            let is_unread = !newest_replies.is_empty()
                || self.marks.contains_key(&(message.room, Some(message.into())));
            let thread = item(ActivityKind::Thread, message, key, is_unread);
            return Ok(Some(FoundItem { newest_replies, ..thread }));
        }

        if !query.within.covers(key.event()) {
            return Ok(None);
        }

        // A mention of the whole room addresses those who had joined by then, except its author.
        let is_addressed = membership.is_some_and(|membership| key > membership.joined)
            && message.account != query.account;
        let kind = match record.mention {
            Some((_, kind)) => kind,
            None if is_addressed => ActivityKind::RoomMention,
            None => return Ok(None),
        };

        let is_marked = self.marks.get(&(message.room, None)).is_some_and(|from| *from <= key);
        let is_unread =
            is_marked || (!record.is_seen() && !self.was_read_before(message.room, key));
        Ok(Some(item(kind, message, key, is_unread)))
    }

    /// Returns whether the user can see a candidate. For a thread, it also counts the unread
    /// replies and corrects `is_unread`.
    fn confirm(&mut self, item: &mut FoundItem) -> Result<bool, S::Error> {
        if item.kind != ActivityKind::Thread {
            return self.is_visible(&item.message);
        }

        item.new_replies = 0;
        for (_, reply) in self.unread_replies(&item.message, &item.newest_replies)? {
            if !self.is_unread_mention(&reply)? {
                item.new_replies += 1;
            }
        }
        item.is_unread = item.new_replies > 0;
        Ok(true)
    }

    /// Finds up to `limit` unread items of each conversation, newest first.
    fn unread(&mut self, limit: usize, found: &mut FoundActivity) -> Result<(), S::Error> {
        let mut counts: BTreeMap<RoomId, usize> = BTreeMap::new();
        let mut lists = self.lists(ActivityFilter::Unread, Key::MAX);
        loop {
            let newest = lists.take_newest(self.store)?;
            if newest.is_empty() {
                break;
            }

            for listed in newest {
                let count = counts.entry(listed.message.room).or_default();
                if *count >= limit && found.next.is_some() {
                    continue;
                }
                let Some(mut item) = self.candidate(listed)?.filter(|item| item.is_unread) else {
                    continue;
                };

                if *count >= limit {
                    found.next = Some(item.key);
                } else if self.confirm(&mut item)? && item.is_unread {
                    *count += 1;
                    found.items.push(item);
                }
            }

            // A query for all conversations goes on, since the others may not be full yet.
            if self.query.room.is_some() && found.next.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// The visible messages in a list of saved or marked ones, with their positions, newest first.
    fn flagged(&mut self, list: ActivityList) -> Result<Vec<(Identity, Key)>, S::Error> {
        let mut found = Vec::new();
        let mut flagged = self.store.activity_list(list, Key::MAX, FLAGGED_MAX)?;
        flagged.retain(|(_, message)| self.is_in_scope(message));

        for (_, message) in &flagged {
            let keys = self.store.keys(message)?;
            let key = keys.into_iter().find(|key| self.query.within.covers(key.event()));
            if self.is_visible(message)?
                && let Some(key) = key
            {
                found.push((*message, key));
            }
        }
        found.sort_unstable_by_key(|(_, key)| Reverse(*key));
        Ok(found)
    }

    fn saved(&mut self) -> Result<Vec<FoundItem>, S::Error> {
        let saved = self.flagged(ActivityList::Saved(self.query.account))?.into_iter();
        Ok(saved.map(|(message, key)| item(ActivityKind::Saved, message, key, false)).collect())
    }

    /// Finds about `limit` items before a key, with their text.
    fn page(
        &mut self,
        filter: ActivityFilter,
        before: Key,
        limit: usize,
        found: &mut FoundActivity,
    ) -> Result<(), S::Error> {
        let passes = |item: &FoundItem| item.is_unread || filter != ActivityFilter::Unread;
        // The items come either from the saved messages or from the lists. The other source is
        // empty.
        let (mut saved, mut lists) = match filter {
            ActivityFilter::Saved => (self.saved()?.into_iter(), Merged::default()),
            _ => (Vec::new().into_iter(), self.lists(filter, before)),
        };

        let mut roots = Vec::new();
        loop {
            // A mention and its thread can have the same key, and must not be on different pages.
            let newest = lists.take_newest(self.store)?;
            let mut items: Vec<_> = saved.find(|item| item.key < before).into_iter().collect();
            if newest.is_empty() && items.is_empty() {
                break;
            }

            for listed in newest {
                items.extend(self.candidate(listed)?.filter(passes));
            }
            if found.items.len() >= limit && !items.is_empty() {
                found.next = found.items.last().map(|last| last.key);
                break;
            }

            let has_mention = filter == ActivityFilter::All
                && items.iter().any(|item| item.kind != ActivityKind::Thread);
            for mut item in items {
                if !self.confirm(&mut item)? || !passes(&item) {
                    continue;
                }

                let entry = match item.kind {
                    // A read thread is left out if its newest reply is listed as a mention.
                    ActivityKind::Thread if !item.is_unread && has_mention => None,
                    ActivityKind::Thread => {
                        roots.extend(self.root(&item.message)?);
                        self.newest_reply(&item)?
                    }
                    _ => entry_at(self.store, item.key)?,
                };
                if let Some(entry) = entry {
                    found.lines.push(self.annotations.current(entry)?);
                    found.items.push(item);
                }
            }
        }
        found.lines.extend(roots);
        Ok(())
    }
}
