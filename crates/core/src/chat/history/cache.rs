//! A cache of the latest messages of rooms, from which the server computes unread counts.
//!
//! A caller asks for a room with [`HistoryCache::want`]. If the room is not cached, it is queued,
//! and [`Chat::load_histories`] reads it from disk. From then on, each message that reaches the
//! disk updates the cached room. Messages that arrive during the load are applied after it. When
//! the cache can no longer tell what a room's latest messages are, as after a deletion, it evicts
//! the room and loads it again on demand.
//!
//! A message that servers accepted twice has several keys, and seeing any of them counts as reading
//! it. The disk returns only the first; the others are known only if they arrived while the room
//! was cached.
//!
//! A *highlight word* is a word that a user wants to be notified of. Instead of a message's text,
//! the cache keeps the numbers of the highlight words in it. Words are numbered in the order in
//! which the cache learns them. A word that is added after a room was loaded has not been searched
//! for there, so the room is reloaded if the word's user has unread messages in it.
//!
//! - `cache/room_history.rs`: one room's messages, and how many are unread for a user
//! - `cache/reader.rs`: a user and the settings that determine their unread and mention counts

mod reader;
mod room_history;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::chat::{Chat, registers};
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::register::{Register, RegisterKey};
use crate::store::{Entry, LoadedState, Outcome, Query, Rows, Selection, is_before_cutoff};
use crate::types::event::Identity;
use crate::types::id::{AccountId, ReadToken, RoomId};
use crate::types::text::HighlightIndex;
use crate::types::time::{Key, Now};
use crate::wire::session::Line;

use chatty_protocol::features::account::settings::{Setting, Settings};
pub(crate) use reader::Reader;
pub(crate) use room_history::Unread;
use room_history::{HistoryChange, MESSAGES_MAX, MessageSummary, RoomHistory, summarize};

/// The maximum number of messages cached for a *deep* room. A room becomes deep when its last
/// [`MESSAGES_MAX`] messages are too few to count someone's unread ones, because that user ignores
/// some of the authors.
const DEEP_MESSAGES_MAX: usize = 5 * MESSAGES_MAX;
/// The maximum number of deep rooms.
const DEEP_MAX: usize = 512;
/// The maximum number of cached rooms, about 110 MiB if all are full. The least recently used is
/// evicted.
const ROOMS_MAX: usize = 8192;
/// The maximum number of rooms loaded concurrently. Others wait.
const LOADS_MAX: usize = 32;
/// The maximum number of changes buffered while a room loads. If there are more, it is loaded
/// again.
const PENDING_CHANGES_MAX: usize = 1024;

/// The latest messages of the rooms that were needed most recently, and the loads in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct HistoryCache {
    /// The cached rooms.
    rooms: BTreeMap<RoomId, RoomHistory>,
    /// The eviction order: each cached room after its `last_used`, least recently used first.
    order: BTreeSet<(u64, RoomId)>,
    /// Counts the uses of all rooms. It is the clock from which a room's `last_used` is set.
    use_counter: u64,
    /// Rooms that are being loaded from disk.
    reading: BTreeMap<RoomId, RoomLoad>,
    /// Rooms waiting to be loaded, without duplicates.
    queue: VecDeque<RoomId>,
    /// The same rooms as in `queue`, for fast lookup.
    queued: BTreeSet<RoomId>,
    /// The deep rooms, for which up to [`DEEP_MESSAGES_MAX`] messages are cached.
    deep: BTreeSet<RoomId>,
    /// Every highlight word that any user has ever set, with its number. The stored settings bound
    /// how many there are.
    words: HighlightIndex,
}

/// A room that is being loaded.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RoomLoad {
    /// Identifies the disk query, and comes back with its result.
    token: ReadToken,
    /// The changes since the load started, in order.
    changes: Vec<HistoryChange>,
    /// Whether the result must be discarded, because the room has changed in a way that `changes`
    /// does not record.
    is_stale: bool,
    /// The number of the newest highlight word when the load started. All of the room's messages
    /// are searched for the words up to this one.
    words: usize,
}

impl HistoryCache {
    /// An empty cache with the highlight words stored on disk.
    pub(crate) fn load(loaded: &LoadedState) -> Self {
        let mut cache = Self::default();
        for (key, register) in &loaded.registers {
            // Each setting of a user has a register, whose value also says whether it is on.
            if let RegisterKey::Feature(registers::SETTINGS, _, subkey) = key
                && let Register::Feature { value, by: user, .. } = register
                && let Some((setting, _switch)) = registers::setting(*user, *subkey).decode(value)
            {
                cache.learn_highlight(&setting);
            }
        }
        cache
    }

    /// Searches new messages for the highlight word in a changed setting, if it has one. This
    /// includes a word that was switched off, because its user may add it again.
    pub(crate) fn learn_highlight(&mut self, setting: &Setting) {
        if let Setting::Word(word) = setting {
            self.words.insert(word);
        }
    }

    /// A reader for an account with these settings.
    pub(crate) fn reader(&self, account: AccountId, settings: &Settings) -> Reader {
        Reader::of(account, settings, &self.words)
    }

    /// A room's latest messages, if they are cached. This does not count as a use of the room.
    pub(crate) fn get(&self, room: RoomId) -> Option<&RoomHistory> {
        self.rooms.get(&room)
    }

    /// Asks for a room to be cached. Returns true if it is cached now, and false if it is queued or
    /// being loaded.
    ///
    /// `message_count` is the number of messages in the room. An empty room needs no disk read.
    pub(crate) fn want(&mut self, room: RoomId, message_count: u64) -> bool {
        if self.touch(room) {
            return true;
        }
        if self.reading.contains_key(&room) {
            return false;
        }

        // A queued room must complete its load, which notifies those waiting for it.
        if message_count == 0 && !self.queued.contains(&room) {
            let last_word_searched = self.words.last();
            self.insert(room, RoomHistory { last_word_searched, ..RoomHistory::default() });
            return true;
        }
        self.enqueue(room);
        false
    }

    fn enqueue(&mut self, room: RoomId) {
        if self.queued.insert(room) {
            self.queue.push_back(room);
        }
    }

    /// Takes the next room to load from the queue. Returns `None` if there is none, or if too many
    /// rooms are being loaded already.
    fn dequeue(&mut self) -> Option<RoomId> {
        if self.reading.len() >= LOADS_MAX {
            return None;
        }
        let room = self.queue.pop_front()?;
        self.queued.remove(&room);
        Some(room)
    }

    /// Marks a room as used, and returns whether it is cached.
    fn touch(&mut self, room: RoomId) -> bool {
        let Some(history) = self.rooms.get_mut(&room) else { return false };
        self.order.remove(&(history.last_used, room));
        self.use_counter += 1;
        history.last_used = self.use_counter;
        self.order.insert((self.use_counter, room));
        true
    }

    /// Caches a room's history. If the cache is full, this evicts the least recently used room.
    fn insert(&mut self, room: RoomId, history: RoomHistory) {
        self.rooms.insert(room, history);
        self.touch(room);
        if self.rooms.len() > ROOMS_MAX
            && let Some((_, oldest)) = self.order.first().copied()
        {
            self.evict(oldest);
        }
    }

    fn evict(&mut self, room: RoomId) {
        if let Some(history) = self.rooms.remove(&room) {
            self.order.remove(&(history.last_used, room));
        }
    }

    /// Updates an event's room, once the event has reached the disk. `outcome` says how the event
    /// affected the timeline there.
    pub(crate) fn apply(&mut self, entry: &Entry, outcome: Outcome) {
        let room = entry.event.room;
        if !self.rooms.contains_key(&room) && !self.reading.contains_key(&room) {
            return;
        }

        let timeline_entry = Line { origin: entry.log.origin, event: entry.event.clone() };
        let message_change = |moved_from| {
            let (summary, preview) = summarize(&timeline_entry, &self.words)?;
            Some(HistoryChange::Message { moved_from, summary, preview })
        };
        let change = match outcome {
            Outcome::New => message_change(None),
            Outcome::Moved { from } => message_change(Some(from)),
            Outcome::Alias { of } => Some(HistoryChange::Alias { of, alias: timeline_entry.key() }),
            Outcome::Expired | Outcome::Deleted | Outcome::NoMessage => None,
        };
        let Some(change) = change else { return };

        if let Some(load) = self.reading.get_mut(&room) {
            if load.changes.len() < PENDING_CHANGES_MAX {
                load.changes.push(change);
            } else {
                load.is_stale = true;
            }
        } else if let Some(history) = self.rooms.get_mut(&room) {
            let is_still_valid = history.apply(change);
            if !is_still_valid {
                self.evict(room);
            }
        }
    }

    /// Handles a room's new retention cutoff. The room is evicted if a cached message has expired.
    pub(crate) fn apply_cutoff(&mut self, room: RoomId, cutoff_ms: u64) {
        self.discard_load(room);

        let is_expired = |summary: &MessageSummary| is_before_cutoff(summary.mid, cutoff_ms);
        if self.get(room).is_some_and(|history| history.messages.iter().any(is_expired)) {
            self.evict(room);
        }
    }

    /// Evicts a room, and discards any load of it that is in progress. The room is loaded again on
    /// demand.
    pub(crate) fn invalidate(&mut self, room: RoomId) {
        self.discard_load(room);
        self.evict(room);
    }

    /// If a room is being loaded, has the result discarded and the load repeated.
    fn discard_load(&mut self, room: RoomId) {
        if let Some(load) = self.reading.get_mut(&room) {
            load.is_stale = true;
        }
    }

    /// Invalidates the room of a message that was edited or deleted, if the cache may have that
    /// message.
    pub(crate) fn invalidate_message(&mut self, message: &Identity) {
        let may_have_message = match self.get(message.room) {
            Some(history) => history.messages.iter().any(|summary| summary.mid == message.mid),
            // A load that is in progress may have read the message already.
            None => true,
        };
        if may_have_message {
            self.invalidate(message.room);
        }
    }

    /// Makes a room deep and invalidates it, so that its next load reads more messages. This does
    /// nothing if the room is deep already, or if too many cached rooms are.
    pub(crate) fn read_deeper(&mut self, room: RoomId) {
        if self.deep.len() >= DEEP_MAX {
            // Make space by dropping the rooms that are no longer cached.
            self.deep.retain(|deep_room| self.rooms.contains_key(deep_room));
        }
        if self.deep.len() >= DEEP_MAX {
            return;
        }

        let is_newly_deep = self.deep.insert(room);
        if is_newly_deep {
            self.invalidate(room);
        }
    }

    /// The maximum number of messages to cache for a room.
    fn depth(&self, room: RoomId) -> usize {
        if self.deep.contains(&room) { DEEP_MESSAGES_MAX } else { MESSAGES_MAX }
    }

    /// Whether a disk query belongs to this cache.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.room_loaded_by(token).is_some()
    }

    /// The room that the disk query with this token is loading.
    fn room_loaded_by(&self, token: ReadToken) -> Option<RoomId> {
        let (room, _) = self.reading.iter().find(|(_, load)| load.token == token)?;
        Some(*room)
    }

    /// Caches the history that a room's load has read, with the changes that arrived meanwhile.
    /// Returns whether the room is cached now. If the history is outdated, the room is queued
    /// again.
    fn finish_load(&mut self, room: RoomId, mut history: RoomHistory) -> bool {
        let Some(load) = self.reading.remove(&room) else { return false };
        if load.is_stale {
            self.enqueue(room);
            return false;
        }

        history.last_word_searched = load.words;
        history.capacity = self.depth(room);
        for change in load.changes {
            let is_still_valid = history.apply(change);
            if !is_still_valid {
                self.enqueue(room);
                return false;
            }
        }

        self.insert(room, history);
        true
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.rooms.len() <= ROOMS_MAX, "rooms held over their bound");
        assert!(self.reading.len() <= LOADS_MAX, "reads of rooms over their bound");
        assert!(self.deep.len() <= DEEP_MAX, "rooms of which more is held over their bound");
        assert_eq!(self.order.len(), self.rooms.len(), "each room held has its turn to go");
        assert_eq!(self.queue.len(), self.queued.len(), "each room is queued once");

        for history in self.rooms.values() {
            let max = MESSAGES_MAX.max(history.capacity);
            assert!(history.messages.len() <= max, "lines of a room over their bound");
            assert!(
                history.messages.iter().is_sorted_by_key(|summary| summary.key),
                "lines stand by key"
            );
        }
    }
}

// `Chat::tails` is the `HistoryCache`.
impl Chat {
    /// Starts loading queued rooms, up to the concurrency limit.
    pub(crate) fn load_histories(&mut self, node: &mut Node) {
        while let Some(room) = self.tails.dequeue() {
            let token = self.sessions.read_token();
            let words = self.tails.words.last();
            let load = RoomLoad { token, changes: Vec::new(), is_stale: false, words };
            self.tails.reading.insert(room, load);

            // Read the room's newest messages among the events that are on disk now. Later ones
            // reach the load through `HistoryCache::apply`.
            let within = node.broadcast.durable().clone();
            let limit = u32::try_from(self.tails.depth(room)).unwrap_or(u32::MAX);
            let selection = Selection::RoomBefore { key: Key::MAX, limit };
            let query = Query::Select { room, selection, within };
            node.emit(Output::Read(token, query));
        }
    }

    /// Handles the result of a room's load, and starts the next loads.
    pub(crate) fn on_history_read(
        &mut self,
        node: &mut Node,
        now: Now,
        token: ReadToken,
        rows: Rows,
    ) {
        let Some(room) = self.tails.room_loaded_by(token) else { return };
        let history = match rows {
            Rows::Page(entries, has_older) => {
                // A message is withheld, and not counted, until this server knows who may read it.
                let entries = self.withheld.filter_visible(node, entries);
                RoomHistory::of(&entries, has_older, &self.tails.words)
            }
            // Those waiting for the room still get it, with the messages from now on.
            Rows::Failed(error) => {
                let message = format!("could not read the latest messages of {room}: {error}");
                node.log(Severity::Error, message);
                RoomHistory::default()
            }
            _ => RoomHistory::default(),
        };

        let is_cached = self.tails.finish_load(room, history);
        if is_cached {
            // Read markers and conversation lists may have been waiting for this room.
            self.resolve_marks(node, now, room);
            self.on_history_loaded(node, now, room);
        }
        self.load_histories(node);
    }
}

#[cfg(test)]
mod tests;
