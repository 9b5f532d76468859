//! A conversation's timeline, ordered by key whatever the arrival order.
//!
//! A message is identified by its author and message ID, so it appears once even if its key changes. Outgoing messages
//! follow all other entries until they have a key. All other entries are *positioned*. These include *notes*, which are
//! entries that this client has generated, such as the output of a command.
//!
//! Only a range of the history is loaded, and that range must have no gaps. As on the screen, older entries are *above*
//! and newer ones *below*. A *live* entry is one that arrives as it happens, and not in a page. A parameter `wanted`
//! selects the entries that count, such as those that are not hidden from the user.

mod cached;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use chatty_protocol::client::Ticket;
use chatty_protocol::event::Identity;
use chatty_protocol::features::app_views::AppView;
use chatty_protocol::features::apps::PrivateReply;
use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::time::Key;
use chatty_protocol::types::alert::AlertContent;
use chatty_protocol::types::attention::Attention;
use chatty_protocol::types::button::Button;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::layout::Layout;
use chatty_protocol::types::markup::Markup;
use chatty_protocol::types::mentioned::MentionedUsers;
use chatty_protocol::types::message::{MessageRef, Reaction, Reply};
use chatty_protocol::types::note::Notes;

use crate::model::{DeliveryState, EntryId, EntryKind, HistoryState, MembershipChange};

/// The maximum number of entries loaded for the active conversation. Beyond it the far end is
/// evicted, and refetched on demand.
pub(crate) const ACTIVE_ENTRIES_MAX: usize = 5000;
/// The maximum number of entries for any other conversation.
pub(crate) const INACTIVE_ENTRIES_MAX: usize = 200;
/// For how many deleted entries the position is remembered.
const VACATED_MAX: usize = 64;

/// An entry's position. An event is at its key and 0. Any other entry, such as a note, is at the key of the entry that it
/// follows and a number from [`Timeline::last_note`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct EntryPosition(Key, u64);

/// A timeline entry before rendering.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RawEntry {
    pub(crate) id: EntryId,
    pub(crate) kind: EntryKind,
    pub(crate) membership: Option<MembershipChange>,
    /// Whom a moderator's event is about. Few entries have one.
    pub(crate) target: Option<Box<(AccountId, String)>>,
    /// Its author, with their nickname at the time.
    pub(crate) who: Option<(AccountId, String)>,
    pub(crate) mid: Option<Mid>,
    /// Its key, or `None` for local notes.
    pub(crate) key: Option<Key>,
    pub(crate) time_ms: u64,
    /// Its text, without its file's label.
    pub(crate) text: String,
    pub(crate) message_kind: Kind,
    /// Whether its sender has set `message_kind` explicitly, so that no edit changes it.
    pub(crate) is_kind_fixed: bool,
    pub(crate) file: Option<Arc<Attachment>>,
    /// Its parsed text, if that has markup.
    pub(crate) markup: Option<Arc<Markup>>,
    pub(crate) state: DeliveryState,
    /// Whether its server found a mention of the user in it.
    pub(crate) mentions_me: bool,
    /// What it replies to.
    pub(crate) reply: Option<Reply>,
    /// The ID of the edit that its text is from.
    pub(crate) edit: Option<Mid>,
    /// Whether its author has edited it. The repair of an import doesn't count as an edit.
    pub(crate) is_edited: bool,
    pub(crate) reactions: Vec<Reaction>,
    /// The number of replies in the thread that it starts.
    pub(crate) replies: u32,
    /// How it asks for attention. Only a server knows the recipients of an urgent message.
    pub(crate) attention: Attention,
    pub(crate) is_urgent: bool,
    /// The first message of the thread for which it is a placeholder.
    pub(crate) stands_for: Option<MessageRef>,
    /// Whether it is a note or a failed message with the only copy of something that the user wrote.
    pub(crate) has_unsaved_text: bool,
    /// Whom its text names with `@`.
    pub(crate) mentioned: MentionedUsers,
    pub(crate) buttons: Vec<Button>,
    pub(crate) layout: Option<Arc<Layout>>,
    pub(crate) alert: Option<Arc<AlertContent>>,
    pub(crate) notes: Notes,
    /// The private reply that it shows.
    pub(crate) private: Option<Box<PrivateReply>>,
    /// The blocks of that reply.
    pub(crate) private_view: Option<Box<AppView>>,
}

/// The loaded entries of one conversation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timeline {
    positioned: BTreeMap<EntryPosition, RawEntry>,
    /// Outgoing messages, in the order sent.
    outgoing: VecDeque<(Ticket, RawEntry)>,
    /// The position of each positioned entry.
    ids: BTreeMap<EntryId, EntryPosition>,
    /// The user's messages that a server has refused, or that were given up. They are never evicted.
    refused: BTreeSet<EntryId>,
    /// The position of each positioned message, by its author and message ID.
    by_identity: BTreeMap<(AccountId, Mid), EntryPosition>,
    /// A counter that orders the entries that follow the same event.
    last_note: u64,
    above: OlderEntries,
    below: NewerEntries,
    /// Whether the user jumped to these entries and has not reached the newest since.
    is_detached: bool,
    /// Whether it has ever held a reply.
    had_replies: bool,
    /// Where the last deleted entries were, because a front end may use one as its scroll position.
    vacated: VecDeque<(EntryId, EntryPosition)>,
    /// The keys of the entries from the cache, while it stands in for the newest page.
    cached: Option<BTreeSet<Key>>,
}

/// What precedes the first loaded entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum OlderEntries {
    #[default]
    Unloaded,
    Loading,
    Nothing,
}

/// What follows the last loaded entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum NewerEntries {
    /// Only outgoing messages.
    #[default]
    Nothing,
    /// Entries that were evicted to make room for older ones. Live entries are not inserted.
    Evicted,
    /// Evicted entries, while the newest page loads. That page will not hold live entries, so they
    /// are inserted.
    Loading,
    /// Evicted entries, while the page after this key loads. Live entries are inserted in case it is the last page, and
    /// stay hidden until that is known.
    Paging(Key),
}

/// The result of searching for an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryLocation {
    /// There is none.
    Nowhere,
    /// It precedes all loaded entries.
    OlderEntries,
    /// It is this loaded entry.
    Here(EntryId),
}

/// A range of entries, oldest first.
pub(crate) struct Window<'a> {
    pub(crate) lines: Vec<&'a RawEntry>,
    /// What precedes the range.
    pub(crate) older: HistoryState,
    /// How many wanted entries follow the range.
    pub(crate) newer: usize,
}

impl Timeline {
    /// Inserts a live entry, unless that would leave a gap, in which case it loads with its page
    /// later. Returns whether it was new.
    pub(crate) fn insert_live(&mut self, key: Key, entry: RawEntry) -> bool {
        if self.position_of(key, &entry).is_none() {
            let is_below_loaded = self.below == NewerEntries::Evicted
                && self.newest().is_some_and(|newest| newest < key);
            if self.is_above_loaded(key) || is_below_loaded {
                return true;
            }
        }
        self.insert(key, entry)
    }

    /// Inserts an entry at its key. Returns whether it was new.
    pub(crate) fn insert(&mut self, key: Key, mut entry: RawEntry) -> bool {
        let existing = self.position_of(key, &entry).and_then(|position| self.take(position));
        let is_new = existing.is_none();
        if let Some(existing) = existing {
            entry.id = existing.id;
            entry.keep_later_edit(&existing);
            // The delivery state stays, unless it was unconfirmed: that message turns out to have been sent.
            if !matches!(existing.state, DeliveryState::Unconfirmed(_)) {
                entry.state = existing.state;
            }
        }

        entry.key = Some(key);
        self.put(EntryPosition(key, 0), entry);
        is_new
    }

    /// Inserts an entry that has no event of its own, such as a placeholder, after the event with this key. It gets the
    /// same key, so it is evicted with that event.
    pub(crate) fn insert_beside(&mut self, key: Key, entry: RawEntry) {
        self.last_note += 1;
        self.put(EntryPosition(key, self.last_note), RawEntry { key: Some(key), ..entry });
    }

    /// Moves a message to an earlier key, if it is here under a later one. Returns whether anything changed.
    pub(crate) fn move_up(&mut self, message: Identity, key: Key, time_ms: u64) -> bool {
        let Some(&position) = self.by_identity.get(&(message.account, message.mid)) else {
            return false;
        };
        let EntryPosition(old_key, note_number) = position;
        let is_event = note_number == 0;
        if !is_event || old_key <= key || self.has(key) {
            return false;
        }

        // Above the loaded entries the message would hide a gap, so it is only removed. It comes back with its page.
        let is_above = self.is_above_loaded(key);
        let entry = self.take(position);
        if !is_above && let Some(entry) = entry {
            self.put(EntryPosition(key, 0), RawEntry { key: Some(key), time_ms, ..entry });
        }
        true
    }

    /// Whether unloaded entries may lie between this key and the first loaded one.
    fn is_above_loaded(&self, key: Key) -> bool {
        self.above != OlderEntries::Nothing && self.oldest().is_some_and(|oldest| key < oldest)
    }

    /// The position of this entry, if it is loaded.
    fn position_of(&self, key: Key, entry: &RawEntry) -> Option<EntryPosition> {
        let identity = entry.who.as_ref().map(|(account, _)| *account).zip(entry.mid);
        let position = identity.and_then(|identity| self.by_identity.get(&identity).copied());
        position.or_else(|| self.has(key).then_some(EntryPosition(key, 0)))
    }

    /// Appends a local note after all positioned entries.
    pub(crate) fn note(&mut self, entry: RawEntry) {
        let last = self.positioned.last_key_value().map_or(Key::MIN, |(position, _)| position.0);
        self.last_note += 1;
        self.put(EntryPosition(last, self.last_note), entry);
    }

    /// Moves notes from before the first event to the end, because nobody would see them at the
    /// top.
    pub(crate) fn lower_notes(&mut self) {
        let early = self.positioned.range(..=EntryPosition(Key::MIN, u64::MAX));
        let early: Vec<EntryPosition> = early.map(|(position, _)| *position).collect();
        for position in early {
            if let Some(entry) = self.take(position) {
                self.note(entry);
            }
        }
    }

    /// Appends an outgoing message.
    pub(crate) fn push_outgoing(&mut self, ticket: Ticket, entry: RawEntry) {
        self.had_replies |= entry.reply.is_some();
        self.outgoing.push_back((ticket, entry));
    }

    /// An outgoing message and its ticket.
    pub(crate) fn outgoing_entry(&self, id: EntryId) -> Option<(Ticket, &RawEntry)> {
        self.outgoing
            .iter()
            .find(|(_, entry)| entry.id == id)
            .map(|(ticket, entry)| (*ticket, entry))
    }

    pub(crate) fn rewrite_outgoing(&mut self, ticket: Ticket, text: &str) {
        if let Some((_, entry)) = self.outgoing.iter_mut().find(|(queued, _)| *queued == ticket) {
            entry.set_text(text);
        }
    }

    /// Removes the outgoing message with this ticket.
    pub(crate) fn take_outgoing(&mut self, ticket: Ticket) -> Option<RawEntry> {
        let index = self.outgoing.iter().position(|(queued, _)| *queued == ticket)?;
        self.outgoing.remove(index).map(|(_, entry)| entry)
    }

    /// A positioned message, by its author and message ID.
    pub(crate) fn message_mut(&mut self, account: AccountId, mid: Mid) -> Option<&mut RawEntry> {
        let position = self.by_identity.get(&(account, mid))?;
        self.positioned.get_mut(position)
    }

    /// A message that a server has stored.
    pub(crate) fn message(&self, message: MessageRef) -> Option<&RawEntry> {
        let position = self.by_identity.get(&(message.author, message.mid))?;
        self.positioned.get(position).filter(|entry| entry.key.is_some())
    }

    /// Removes a deleted message.
    pub(crate) fn delete(&mut self, message: MessageRef) {
        if let Some(position) = self.by_identity.get(&(message.author, message.mid)).copied()
            && let Some(entry) = self.take(position)
        {
            self.vacated.truncate(VACATED_MAX - 1);
            self.vacated.push_front((entry.id, position));
        }
    }

    /// Where an entry is, or was until it was deleted.
    fn position_by_id(&self, id: EntryId) -> Option<EntryPosition> {
        if let Some(position) = self.ids.get(&id) {
            return Some(*position);
        }
        self.vacated.iter().find(|(deleted, _)| *deleted == id).map(|(_, position)| *position)
    }

    /// The entries that no server has stored: notes and failed messages, and then outgoing ones.
    pub(crate) fn unsent(&self) -> impl Iterator<Item = &RawEntry> {
        let local = self.positioned.values().filter(|entry| entry.key.is_none());
        local.chain(self.outgoing())
    }

    /// The user's messages that a server has refused, or that were given up, oldest first.
    pub(crate) fn refused(&self) -> impl Iterator<Item = &RawEntry> {
        self.refused.iter().filter_map(|id| self.get(*id))
    }

    /// The parent and the thread of each reply, including the outgoing ones.
    pub(crate) fn replies(&self) -> impl Iterator<Item = Reply> {
        self.positioned.values().chain(self.outgoing()).filter_map(|entry| entry.reply)
    }

    pub(crate) const fn had_replies(&self) -> bool {
        self.had_replies
    }

    /// Any positioned entry.
    pub(crate) fn get(&self, id: EntryId) -> Option<&RawEntry> {
        self.positioned.get(self.ids.get(&id)?)
    }

    pub(crate) fn remove(&mut self, id: EntryId) -> Option<RawEntry> {
        let position = self.ids.get(&id).copied()?;
        self.take(position)
    }

    /// Stores an entry, and adds it to the indexes.
    fn put(&mut self, position: EntryPosition, entry: RawEntry) {
        self.had_replies |= entry.reply.is_some();
        self.ids.insert(entry.id, position);
        if entry.has_unsaved_text && entry.state != DeliveryState::Replicated {
            self.refused.insert(entry.id);
        }
        if let (Some((account, _)), Some(mid)) = (&entry.who, entry.mid) {
            self.by_identity.insert((*account, mid), position);
        }
        self.positioned.insert(position, entry);
    }

    /// Removes an entry, also from the indexes.
    fn take(&mut self, position: EntryPosition) -> Option<RawEntry> {
        let entry = self.positioned.remove(&position)?;
        self.ids.remove(&entry.id);
        self.refused.remove(&entry.id);
        if let (Some((account, _)), Some(mid)) = (&entry.who, entry.mid) {
            self.by_identity.remove(&(*account, mid));
        }
        Some(entry)
    }

    /// Removes all entries that have a key from a server.
    pub(crate) fn clear(&mut self) {
        self.drop_cached(&[]);
        self.forget(|_| true);
        self.vacated.clear();
        self.above = OlderEntries::Unloaded;
        self.below = NewerEntries::Nothing;
        self.is_detached = false;
    }

    /// Replaces all entries with one that may lie far before them. Only the user's unsent messages stay.
    pub(crate) fn detach_at(&mut self, key: Key, entry: RawEntry) {
        self.clear();

        // Only notes and failed messages are left. A note has the default state, which is `Replicated`.
        let notes: Vec<EntryId> = self
            .positioned
            .values()
            .filter(|note| note.state == DeliveryState::Replicated && !note.has_unsaved_text)
            .map(|note| note.id)
            .collect();
        for id in notes {
            self.remove(id);
        }

        self.insert(key, entry);
        self.below = NewerEntries::Evicted;
        self.is_detached = true;
    }

    pub(crate) const fn is_detached(&self) -> bool {
        self.is_detached
    }

    /// Whether the loaded entries end before the newest.
    pub(crate) const fn has_unloaded_newer(&self) -> bool {
        matches!(self.below, NewerEntries::Evicted | NewerEntries::Paging(_))
    }

    /// Inserts the page that follows the loaded entries.
    pub(crate) fn append(&mut self, page: Vec<(Key, RawEntry)>, has_more: bool) {
        if has_more {
            self.stop_paging();
        } else {
            self.below = NewerEntries::Nothing;
            self.is_detached = false;
        }
        for (key, entry) in page {
            self.insert(key, entry);
        }
    }

    /// Drops the live entries that arrived while a following page was loading, because they lie beyond a gap.
    pub(crate) fn stop_paging(&mut self) {
        if let NewerEntries::Paging(after) = self.below {
            self.forget(|key| after < key);
            self.below = NewerEntries::Evicted;
        }
    }

    /// Removes the entries whose keys match. Entries without a key stay.
    fn forget(&mut self, is_gone: impl Fn(Key) -> bool) {
        let gone = self.positioned.iter().filter(|(_, entry)| entry.key.is_some_and(&is_gone));
        let gone: Vec<EntryPosition> = gone.map(|(position, _)| *position).collect();
        for position in gone {
            self.take(position);
        }
    }

    /// Inserts the newest page, oldest first, and sets what precedes it. Later loaded entries stay:
    /// they arrived since, or the server lacks them. Earlier ones may have gaps, so they are
    /// dropped and refetched.
    pub(crate) fn replace_newest(&mut self, newest: Vec<(Key, RawEntry)>, above: OlderEntries) {
        self.drop_cached(&newest);
        if above != OlderEntries::Nothing
            && let Some((first, _)) = newest.first()
        {
            self.forget(|key| key < *first);
        }

        self.above = above;
        self.below = NewerEntries::Nothing;
        self.is_detached = false;
        for (key, entry) in newest {
            self.insert(key, entry);
        }
    }

    /// Whether an entry has this key.
    pub(crate) fn has(&self, key: Key) -> bool {
        self.positioned.contains_key(&EntryPosition(key, 0))
    }

    /// The key of the last entry.
    pub(crate) fn newest(&self) -> Option<Key> {
        self.positioned.values().rev().find_map(|entry| entry.key)
    }

    /// The key of the first entry.
    pub(crate) fn oldest(&self) -> Option<Key> {
        self.positioned.values().find_map(|entry| entry.key)
    }

    pub(crate) const fn above(&self) -> OlderEntries {
        self.above
    }

    pub(crate) const fn set_above(&mut self, above: OlderEntries) {
        self.above = above;
    }

    pub(crate) const fn below(&self) -> NewerEntries {
        self.below
    }

    pub(crate) const fn set_below(&mut self, below: NewerEntries) {
        self.below = below;
    }

    /// The messages that no server has acknowledged yet.
    pub(crate) fn outgoing(&self) -> impl DoubleEndedIterator<Item = &RawEntry> {
        self.outgoing.iter().map(|(_, entry)| entry)
    }

    /// The positioned entries, newest first.
    pub(crate) fn newest_first(&self) -> impl Iterator<Item = &RawEntry> {
        self.positioned.values().rev()
    }

    /// Evicts entries over the limit: the oldest, or the newest while the user reads far back.
    pub(crate) fn trim(&mut self, max: usize, keep: KeepEnd) {
        if self.positioned.len() > max && keep == KeepEnd::Oldest {
            self.stop_paging();
        }

        while self.positioned.len() > max {
            let mut evictable =
                self.positioned.iter().filter(|(_, entry)| !self.refused.contains(&entry.id));
            let end = match keep {
                KeepEnd::Newest => evictable.next(),
                KeepEnd::Oldest => evictable.next_back(),
            };
            let Some(position) = end.map(|(position, _)| *position) else { return };
            self.take(position);

            match keep {
                KeepEnd::Newest => self.above = OlderEntries::Unloaded,
                KeepEnd::Oldest => self.below = NewerEntries::Evicted,
            }
        }
    }

    /// Evicts entries from the end that is further from `seen`, the lowest entry on screen.
    pub(crate) fn trim_around(&mut self, max: usize, seen: Option<EntryId>) {
        if self.positioned.len() <= max {
            return;
        }

        let position = seen.and_then(|id| self.ids.get(&id));
        let is_far_from_newest = position
            .is_some_and(|position| self.positioned.range(*position..).nth(max / 2).is_some());
        self.trim(max, if is_far_from_newest { KeepEnd::Oldest } else { KeepEnd::Newest });
    }

    /// The wanted entry that is `by` wanted entries after `from`. Without `from`, it counts from the start.
    pub(crate) fn entry_after(
        &self,
        from: Option<EntryId>,
        by: usize,
        wanted: impl Fn(&RawEntry) -> bool,
    ) -> Option<EntryId> {
        let from = match from {
            Some(id) => Bound::Excluded(self.position_by_id(id)?),
            None => Bound::Unbounded,
        };
        let below = self.positioned.range((from, Bound::Unbounded)).map(|(_, entry)| entry);
        below.filter(|entry| wanted(entry)).nth(by.saturating_sub(1)).map(|entry| entry.id)
    }

    /// The first wanted entry at or after a key.
    pub(crate) fn first_from(&self, key: Key, wanted: impl Fn(&RawEntry) -> bool) -> EntryLocation {
        if self.above != OlderEntries::Nothing && self.oldest().is_none_or(|oldest| key < oldest) {
            return EntryLocation::OlderEntries;
        }
        let mut below = self.positioned.range(EntryPosition(key, 0)..).map(|(_, entry)| entry);
        let first = below.find(|entry| entry.key.is_some() && wanted(entry));
        first.map_or(EntryLocation::Nowhere, |entry| EntryLocation::Here(entry.id))
    }

    /// The first wanted entry after the last read one.
    pub(crate) fn first_below(
        &self,
        is_read: impl Fn(Key) -> bool,
        wanted: impl Fn(&RawEntry) -> bool,
    ) -> EntryLocation {
        let mut first = EntryLocation::Nowhere;
        for entry in self.newest_first() {
            if entry.key.is_some_and(&is_read) {
                return first;
            }
            if entry.key.is_some() && wanted(entry) {
                first = EntryLocation::Here(entry.id);
            }
        }
        if self.above == OlderEntries::Nothing { first } else { EntryLocation::OlderEntries }
    }

    /// The key up to which everything has been seen if this entry is on screen: the last key before
    /// the next wanted entry. Notes have no key, and outgoing messages follow all others.
    pub(crate) fn seen_upto(&self, id: EntryId, wanted: impl Fn(&RawEntry) -> bool) -> Option<Key> {
        let end = match self.ids.get(&id) {
            Some(position) => {
                let mut below =
                    self.positioned.range((Bound::Excluded(*position), Bound::Unbounded));
                let next = below.find(|(_, entry)| wanted(entry)).map(|(next, _)| *next);
                next.map_or(Bound::Unbounded, Bound::Excluded)
            }
            None if self.outgoing.iter().any(|(_, entry)| entry.id == id) => Bound::Unbounded,
            None => return None,
        };

        let mut seen = self.positioned.range((Bound::Unbounded, end)).rev();
        seen.find_map(|(_, entry)| entry.key)
    }

    /// Whether one entry precedes another. Outgoing messages follow all others.
    pub(crate) fn is_above(&self, id: EntryId, other: EntryId) -> bool {
        match (self.ids.get(&id), self.ids.get(&other)) {
            (Some(position), Some(other_position)) => position < other_position,
            (Some(_), None) => true,
            (None, _) => false,
        }
    }

    /// Up to `count` wanted entries, ending at `upto` or at the newest.
    pub(crate) fn window(
        &self,
        count: usize,
        upto: Option<EntryId>,
        wanted: impl Fn(&RawEntry) -> bool,
    ) -> Window<'_> {
        let upto = upto.and_then(|id| self.position_by_id(id));
        let outgoing = self.outgoing().rev().filter(|entry| wanted(entry));

        // The entries are collected newest first, and reversed at the end.
        let mut entries: Vec<&RawEntry> = Vec::new();
        let mut newer = 0;
        match upto {
            None => entries.extend(outgoing.take(count)),
            Some(upto) => {
                let below = self.positioned.range((Bound::Excluded(upto), Bound::Unbounded));
                newer = outgoing.count() + below.filter(|(_, entry)| wanted(entry)).count();
            }
        }

        // Live entries after a page that is still loading stay hidden, because a gap may precede them.
        let end = if let NewerEntries::Paging(after) = self.below { after } else { Key::MAX };
        let last = upto.unwrap_or(EntryPosition(end, u64::MAX));
        let mut above = self
            .positioned
            .range(..=last)
            .rev()
            .map(|(_, entry)| entry)
            .filter(|entry| wanted(entry));
        entries.extend(above.by_ref().take(count.saturating_sub(entries.len())));

        let older = match self.above {
            _ if above.next().is_some() => HistoryState::Loaded,
            OlderEntries::Unloaded => HistoryState::Unloaded,
            OlderEntries::Loading => HistoryState::Loading,
            OlderEntries::Nothing => HistoryState::Complete,
        };
        entries.reverse();
        Window { lines: entries, older, newer }
    }
}

/// Which end of the timeline to keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeepEnd {
    Newest,
    Oldest,
}

#[cfg(test)]
mod tests;
