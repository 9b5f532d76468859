//! Answers an [`ActivityQuery`], by turning a user's [records](ActivityRecord) into the *items* of
//! their Activity: mentions, followed threads and saved messages.
//!
//! The lists of `lists.rs` yield entries, newest first. An entry that concerns the user becomes a
//! *candidate* item. A candidate that is needed is then *confirmed*, which takes more reads: it
//! checks that a message is visible, or counts a thread's unread replies.
//!
//! Whether an item is unread normally depends on the user's flags, and not on their *read marker*,
//! which says how far they have read a conversation. There are two exceptions:
//!
//! - Messages from before the cluster first used Activity have no flags. They count as read if the
//!   read marker covers them.
//! - A *mark* is a message that the user has marked as unread. It makes its room or thread unread
//!   from that message on.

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

use super::lists::{ActivityList, ListEntry, MergedLists};
use super::threads::FoundThread;
use super::{ActivityFilter, ActivityKind, ActivityRecord, EVERYONE, blocks};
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
    /// The user's rooms and direct conversations. In other rooms, only mentions by name count.
    pub memberships: BTreeMap<RoomId, Membership>,
    /// The key of the event that marks the cluster's first use of Activity. An older item also
    /// counts as read if the user's read marker covers it.
    pub first_use: Key,
    /// The users whom this user has blocked.
    pub blocked: BTreeSet<AccountId>,
    /// The events that can be shown.
    pub within: Arc<Vector>,
    /// What to return.
    pub detail: Detail,
}

/// When a user joined a conversation, and how far they have read it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Membership {
    /// The position in the conversation's timeline at which the user joined.
    pub joined: Key,
    /// The user's read marker covers everything up to this key.
    pub read_upto: Key,
    /// The read marker also covers these events.
    pub seen: Vector,
}

impl Membership {
    /// Whether the user's read marker covers the message at this key.
    fn has_read(&self, key: Key) -> bool {
        key <= self.read_upto || self.seen.covers(key.event())
    }
}

/// What an [`ActivityQuery`] returns. The messages that are marked as unread are always returned
/// too.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Detail {
    /// Up to this many unread items of each conversation, without their text, and the saved
    /// messages.
    Unread(usize),
    /// What is needed to mark everything as read: many unread items, and the keys of each
    /// conversation's newest messages.
    Clearing,
    /// A page of items with their text.
    Page {
        /// Which items.
        filter: ActivityFilter,
        /// Only items before this key.
        before: Key,
        /// How many items. Items with the same key stay together, so a page may have more.
        limit: usize,
    },
    /// The summaries of the threads with these first messages, in [`ActivityQuery::room`].
    Threads(Vec<MessageRef>),
}

/// The result of an [`ActivityQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct FoundActivity {
    /// The items, newest first.
    pub items: Vec<FoundItem>,
    /// For a page: one message for each item, in the order of `items`. For a thread, that is its
    /// newest reply. The first messages of the page's threads follow after those.
    pub lines: Vec<Line>,
    /// For a page, whether older messages are still being indexed.
    pub is_indexing: bool,
    /// If items were left out, the key at which to continue.
    pub next: Option<Key>,
    /// The saved messages, newest first in each conversation.
    pub saved: Vec<Identity>,
    /// The messages that are marked as unread, newest first, as `(message, key, count)`. The count
    /// says how many messages the mark makes unread again: those from the marked one on that the
    /// read marker covers, and at least 1. It is 0 for a reply that is shown only in its thread.
    pub marked_unread: Vec<(Identity, Key, usize)>,
    /// For [`Detail::Clearing`]: the keys to which the read markers can advance. Among each
    /// conversation's newest messages, these are the last of each log.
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
    /// The key of the message, or of the thread's newest reply.
    pub key: Key,
    /// Whether the item is unread.
    pub is_unread: bool,
    /// For a thread, the number of unread replies. Replies that are unread mentions are not
    /// counted, because they are items of their own.
    pub new_replies: usize,
    /// For a thread, the logs in which it may have unread replies, each with the key of its newest
    /// reply.
    pub newest_replies: Vec<(Log, Key)>,
}

impl FoundItem {
    /// An item without any information about replies.
    const fn new(kind: ActivityKind, message: Identity, key: Key, is_unread: bool) -> Self {
        Self { kind, message, key, is_unread, new_replies: 0, newest_replies: Vec::new() }
    }
}

/// What a mark makes unread.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct MarkScope {
    room: RoomId,
    /// The first message of a thread, or `None` for the room itself.
    thread: Option<MessageRef>,
}

/// The state of one query while it is answered. `threads.rs` has more of its methods.
pub(super) struct ActivityReader<'a, S> {
    pub(super) store: &'a S,
    pub(super) query: &'a ActivityQuery,
    pub(super) annotations: AnnotationReader<'a, S>,
    /// The retention cutoffs that were looked up so far, in Unix milliseconds.
    cutoffs: BTreeMap<RoomId, u64>,
    /// For each room or thread that has a mark, the key from which it is unread.
    marks: BTreeMap<MarkScope, Key>,
}

/// Answers a query for a user's Activity.
pub(in crate::store) fn answer<S: StoreReader>(
    store: &S,
    query: &ActivityQuery,
) -> Result<FoundActivity, S::Error> {
    let mut reader = ActivityReader {
        store,
        query,
        annotations: AnnotationReader::new(store),
        cutoffs: BTreeMap::new(),
        marks: BTreeMap::new(),
    };
    let mut found = FoundActivity::default();
    reader.read_marks(&mut found)?;

    match &query.detail {
        Detail::Unread(limit) => {
            reader.read_unread(*limit, &mut found)?;
            found.saved = reader.saved_items()?.into_iter().map(|item| item.message).collect();
        }
        Detail::Clearing => {
            reader.read_unread(CLEARED_MAX, &mut found)?;
            reader.read_newest(&mut found)?;
        }
        Detail::Page { filter, before, limit } => {
            reader.read_page(*filter, *before, *limit, &mut found)?;

            // Indexing the older messages is a job in the compaction queue, at the key of the first
            // use. It stays there until it is finished.
            let queued = store.superseded(Some(just_before(query.first_use)), 1)?;
            found.is_indexing = matches!(queued[..], [(_, Successor::Activity(_))]);
        }
        Detail::Threads(roots) => {
            if let Some(room) = query.room {
                for root in roots {
                    found.threads.push(reader.thread_summary(root.in_room(room))?);
                }
            }
        }
    }

    Ok(found)
}

impl<S: StoreReader> ActivityReader<'_, S> {
    /// Whether a message can be shown: it has not expired, and its author is neither blocked by the
    /// user nor deleted with all their messages.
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

    /// Whether the message at `key` counts as read because it is from before the first use of
    /// Activity, and the user's read marker covers it. Outside their conversations, all such old
    /// messages count as read.
    pub(super) fn is_read_by_old_marker(&self, room: RoomId, key: Key) -> bool {
        let is_old = key < self.query.first_use || bug!(MarkerCoversMentions);
        is_old
            && self.query.memberships.get(&room).is_none_or(|membership| membership.has_read(key))
    }

    /// The user's record of a message, or an empty one if they have none.
    pub(super) fn record(&self, message: &Identity) -> Result<ActivityRecord, S::Error> {
        Ok(self.store.activity(self.query.account, message)?.unwrap_or_default())
    }

    /// Whether a message is in a conversation that the query asks for.
    fn is_in_scope(&self, message: &Identity) -> bool {
        self.query.room.is_none_or(|room| room == message.room)
    }

    /// The key from which the user has marked a room as unread, if they have.
    fn room_mark(&self, room: RoomId) -> Option<Key> {
        self.marks.get(&MarkScope { room, thread: None }).copied()
    }

    /// The key from which the user has marked the thread of `root` as unread, if they have.
    pub(super) fn thread_mark(&self, root: &Identity) -> Option<Key> {
        let scope = MarkScope { room: root.room, thread: Some(MessageRef::from(*root)) };
        self.marks.get(&scope).copied()
    }

    /// Fills in `self.marks` and [`FoundActivity::marked_unread`].
    fn read_marks(&mut self, found: &mut FoundActivity) -> Result<(), S::Error> {
        let marked = self.flagged_messages(ActivityList::MarkedUnread(self.query.account))?;
        for (message, marked_key) in marked {
            let entry = entry_at(self.store, marked_key)?;
            let details = entry.map(|entry| entry.event.details()).unwrap_or_default();
            // The mark belongs to a thread only if its message is not shown in the room.
            let thread = match details.reply {
                Some(reply) if details.attention.is_thread_only => Some(reply.root),
                _ => None,
            };
            // The marks come newest first, so the oldest one of each scope remains.
            self.marks.insert(MarkScope { room: message.room, thread }, marked_key);

            // Count the room's messages that were read, and that the mark makes unread again.
            let timeline = Timeline::stored(message.room);
            let from_mark = timeline.after(self.store, just_before(marked_key), COUNT_MAX)?;
            let membership = self.query.memberships.get(&message.room);
            let already_read = from_mark
                .into_iter()
                .filter(|key| membership.is_none_or(|membership| membership.has_read(*key)));
            let read_count = if thread.is_some() { 0 } else { already_read.count().max(1) };
            found.marked_unread.push((message, marked_key, read_count));
        }
        Ok(())
    }

    /// Fills in [`FoundActivity::newest`].
    fn read_newest(&self, found: &mut FoundActivity) -> Result<(), S::Error> {
        for room in self.query.memberships.keys() {
            // The keys are newest first, so the first key of each log is that log's newest.
            let mut seen_logs = BTreeSet::new();
            for key in Timeline::stored(*room).before(self.store, Key::MAX, COUNT_MAX)? {
                if !self.query.within.covers(key.event()) {
                    continue;
                }

                let is_first_of_log = seen_logs.insert(key.event().log);
                if is_first_of_log {
                    found.newest.push((*room, key));
                }
            }
        }
        Ok(())
    }

    /// Whether a reply mentions the user or the whole room, and the user has not seen it. Such a
    /// reply is an item by itself, so its thread doesn't count it too.
    fn is_unread_mention(&self, reply: &Identity) -> Result<bool, S::Error> {
        let user_record = self.record(reply)?;
        let room_record = self.store.activity(EVERYONE, reply)?;
        let mentions_room = room_record.is_some_and(|record| record.mention.is_some());
        Ok((user_record.mention.is_some() || mentions_room) && !user_record.is_seen())
    }

    /// Selects the lists that together have all items that pass `filter`, up to the key `before`.
    fn lists(&self, filter: ActivityFilter, before: Key) -> MergedLists {
        let account = self.query.account;
        let mut lists = MergedLists::default();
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
            for (scope, marked_key) in &self.marks {
                let list = if scope.thread.is_some() { threads } else { mentions };
                lists.add(list, *marked_key, before);
            }
        }

        if filter != ActivityFilter::Threads {
            for (room, membership) in &self.query.memberships {
                lists.add(ActivityList::RoomMentions(*room), membership.joined, before);
            }
        }
        lists
    }

    /// The candidate item for an entry of a list, or `None` if the entry doesn't concern the user
    /// or the query. A thread that may have unread replies counts as unread, until
    /// [`Self::confirm`] has counted them.
    fn candidate(&self, listed: ListEntry) -> Result<Option<FoundItem>, S::Error> {
        let query = self.query;
        let ListEntry { key, is_thread, message } = listed;
        let membership = query.memberships.get(&message.room);
        if !self.is_in_scope(&message) || (is_thread && membership.is_none()) {
            return Ok(None);
        }

        let record = self.record(&message)?;
        if is_thread {
            if !blocks::follows(self.store, query.account, &message, &record)? {
                return Ok(None);
            }

            let newest_replies = self.unread_logs(message.room, &record);
            let is_unread = !newest_replies.is_empty() || self.thread_mark(&message).is_some();
            let thread = FoundItem::new(ActivityKind::Thread, message, key, is_unread);
            return Ok(Some(FoundItem { newest_replies, ..thread }));
        }

        if !query.within.covers(key.event()) {
            return Ok(None);
        }

        // If the user's record has no mention, the entry is a mention of the whole room. That
        // addresses those who had joined by then, except its author.
        let is_addressed = membership.is_some_and(|membership| key > membership.joined)
            && message.account != query.account;
        let kind = match record.mention {
            Some((_, kind)) => kind,
            None if is_addressed => ActivityKind::RoomMention,
            None => return Ok(None),
        };

        let is_marked = self.room_mark(message.room).is_some_and(|marked_key| marked_key <= key);
        let is_unread =
            is_marked || (!record.is_seen() && !self.is_read_by_old_marker(message.room, key));
        Ok(Some(FoundItem::new(kind, message, key, is_unread)))
    }

    /// Completes a candidate, and returns whether it can be shown. For a thread, this counts the
    /// unread replies into `item`, and corrects its `is_unread`.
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

    /// Finds up to `limit` unread items of each conversation, newest first. Sets `found.next` if a
    /// conversation may have more.
    fn read_unread(&mut self, limit: usize, found: &mut FoundActivity) -> Result<(), S::Error> {
        let mut items_by_room: BTreeMap<RoomId, usize> = BTreeMap::new();
        let mut lists = self.lists(ActivityFilter::Unread, Key::MAX);
        loop {
            let newest = lists.take_newest(self.store)?;
            if newest.is_empty() {
                break;
            }

            for listed in newest {
                // The entries of a full conversation are read only to learn that there are more.
                let item_count = items_by_room.entry(listed.message.room).or_default();
                let is_full = *item_count >= limit;
                if is_full && found.next.is_some() {
                    continue;
                }

                let Some(mut item) = self.candidate(listed)?.filter(|item| item.is_unread) else {
                    continue;
                };
                if is_full {
                    found.next = Some(item.key);
                    continue;
                }

                let can_show = self.confirm(&mut item)?;
                if can_show && item.is_unread {
                    *item_count += 1;
                    found.items.push(item);
                }
            }

            // A query for one conversation ends when that is full. A query for all goes on, since
            // the others may not be full yet.
            if self.query.room.is_some() && found.next.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// The visible messages in the user's list of saved or of marked ones, newest first. Each comes
    /// with its own key, instead of the key of the flag at which it is listed.
    fn flagged_messages(&mut self, list: ActivityList) -> Result<Vec<(Identity, Key)>, S::Error> {
        let mut found = Vec::new();
        let mut flagged = self.store.activity_list(list, Key::MAX, FLAGGED_MAX)?;
        flagged.retain(|(_, message)| self.is_in_scope(message));

        for (_, message) in &flagged {
            // A resent message has several keys. It is shown at the smallest that `within` covers.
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

    /// The items for the user's saved messages, newest first. They are never unread.
    fn saved_items(&mut self) -> Result<Vec<FoundItem>, S::Error> {
        let saved = self.flagged_messages(ActivityList::Saved(self.query.account))?.into_iter();
        let is_unread = false;
        Ok(saved
            .map(|(message, key)| FoundItem::new(ActivityKind::Saved, message, key, is_unread))
            .collect())
    }

    /// Finds about `limit` items before a key, with their text.
    fn read_page(
        &mut self,
        filter: ActivityFilter,
        before: Key,
        limit: usize,
        found: &mut FoundActivity,
    ) -> Result<(), S::Error> {
        // The choice of lists applies the filter, except that a listed item may have been read.
        let passes_filter = |item: &FoundItem| item.is_unread || filter != ActivityFilter::Unread;

        // The items come either from the saved messages or from the lists. The other source is
        // empty.
        let (mut saved, mut lists) = match filter {
            ActivityFilter::Saved => (self.saved_items()?.into_iter(), MergedLists::default()),
            _ => (Vec::new().into_iter(), self.lists(filter, before)),
        };

        let mut roots = Vec::new();
        loop {
            // Each round handles all candidates with one key. A mention and its thread can have the
            // same key, and must not be on different pages.
            let newest = lists.take_newest(self.store)?;
            let next_saved = saved.find(|item| item.key < before);
            if newest.is_empty() && next_saved.is_none() {
                break;
            }

            let mut candidates: Vec<FoundItem> = next_saved.into_iter().collect();
            for listed in newest {
                candidates.extend(self.candidate(listed)?.filter(passes_filter));
            }

            if found.items.len() >= limit && !candidates.is_empty() {
                // The page is full and these candidates are left over, so there is a next page.
                found.next = found.items.last().map(|last| last.key);
                break;
            }

            let has_mention = filter == ActivityFilter::All
                && candidates.iter().any(|item| item.kind != ActivityKind::Thread);
            for mut item in candidates {
                let can_show = self.confirm(&mut item)?;
                if !can_show || !passes_filter(&item) {
                    continue;
                }

                let entry = match item.kind {
                    // A read thread is left out if its newest reply is listed as a mention.
                    ActivityKind::Thread if !item.is_unread && has_mention => None,
                    ActivityKind::Thread => {
                        roots.extend(self.visible_root(&item.message)?);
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
