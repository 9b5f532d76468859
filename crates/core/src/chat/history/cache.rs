//! A cache of the recent history of followed rooms, from which unread counts are computed.
//!
//! A room is loaded from disk when first needed, and then updated as events are persisted. Events
//! that arrive during the load are applied after it. When a room's latest messages become
//! uncertain, it is evicted and reloaded on demand.
//!
//! A message that servers accepted twice has several keys, and seeing any of them counts as reading
//! it. The disk returns only the first; the others are known only if they arrived while the room
//! was cached.
//!
//! Message text is not cached, only which highlight words it contains. A word added after a room
//! was loaded has not been searched for there, so the room is reloaded for a user who has unread
//! messages in it.
//!
//! - `room_history.rs`: one room's messages, and how many are unread for a user
//! - `reader.rs`: a user and the settings that determine their unread and mention counts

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

/// The maximum number of messages cached for a room whose last [`MESSAGES_MAX`] are all from users
/// that someone ignores. That user's unread messages are further back.
const DEEP_MESSAGES_MAX: usize = 5 * MESSAGES_MAX;
/// The maximum number of rooms cached to that depth.
const DEEP_MAX: usize = 512;
/// The maximum number of cached rooms, about 110 MiB if all are full. The least recently used is
/// evicted.
const ROOMS_MAX: usize = 8192;
/// The maximum number of rooms loaded concurrently. Others wait.
const READS_MAX: usize = 32;
/// The maximum number of changes buffered while a room loads. If there are more, it is loaded
/// again.
const PENDING_CHANGES_MAX: usize = 1024;

/// The recent history of followed rooms.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct HistoryCache {
    held: BTreeMap<RoomId, RoomHistory>,
    /// The cached rooms by last use.
    order: BTreeSet<(u64, RoomId)>,
    /// Counts the uses of all rooms. Its value at a room's last use is that room's key in `order`.
    needs: u64,
    /// Rooms that are being loaded from disk.
    reading: BTreeMap<RoomId, RoomLoad>,
    /// Rooms waiting to be loaded, without duplicates.
    queue: VecDeque<RoomId>,
    /// The same rooms as in `queue`, for fast lookup.
    queued: BTreeSet<RoomId>,
    /// Rooms for which up to [`DEEP_MESSAGES_MAX`] messages are cached.
    deep: BTreeSet<RoomId>,
    /// Every highlight word that any user has ever set. Their number is bounded by the stored
    /// settings.
    words: HighlightIndex,
}

/// A room that is being loaded.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RoomLoad {
    token: ReadToken,
    /// The changes since the load started, in order.
    changes: Vec<HistoryChange>,
    /// Whether the result must be discarded.
    is_stale: bool,
    /// The number of the newest highlight word when the load started. All of the room's messages
    /// are searched for the words up to this one.
    words: usize,
}

impl HistoryCache {
    /// An empty cache with the highlight words stored on disk.
    pub(crate) fn load(loaded: &LoadedState) -> Self {
        let mut cache = Self::default();
        for (key, value) in &loaded.registers {
            if let RegisterKey::Feature(registers::SETTINGS, _, about) = key
                && let Register::Feature { value, by, .. } = value
                && let Some((setting, _)) = registers::setting(*by, *about).decode(value)
            {
                cache.learn_highlight(&setting);
            }
        }
        cache
    }

    /// Handles a changed setting. A highlight word is searched for from now on, even if it was
    /// removed, because its user may add it again.
    pub(crate) fn learn_highlight(&mut self, setting: &Setting) {
        if let Setting::Word(word) = setting {
            self.words.insert(word);
        }
    }

    /// A reader for an account with these settings.
    pub(crate) fn reader(&self, account: AccountId, settings: &Settings) -> Reader {
        Reader::of(account, settings, &self.words)
    }

    pub(crate) fn get(&self, room: RoomId) -> Option<&RoomHistory> {
        self.held.get(&room)
    }

    /// Returns whether a room is cached, and queues it for loading if not. `messages` is the room's
    /// number of messages: an empty room is cached at once, without a disk read.
    pub(crate) fn want(&mut self, room: RoomId, messages: u64) -> bool {
        if self.touch(room) {
            return true;
        }
        if self.reading.contains_key(&room) {
            return false;
        }

        // A queued room must complete its load, which notifies those waiting for it.
        if messages == 0 && !self.queued.contains(&room) {
            self.hold(room, RoomHistory { words: self.words.last(), ..RoomHistory::default() });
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

    /// The next room to load now.
    fn dequeue(&mut self) -> Option<RoomId> {
        if self.reading.len() >= READS_MAX {
            return None;
        }
        let room = self.queue.pop_front()?;
        self.queued.remove(&room);
        Some(room)
    }

    /// Marks a room as used, and returns whether it is cached.
    fn touch(&mut self, room: RoomId) -> bool {
        let Some(history) = self.held.get_mut(&room) else { return false };
        self.order.remove(&(history.needed, room));
        self.needs += 1;
        history.needed = self.needs;
        self.order.insert((self.needs, room));
        true
    }

    /// Caches a room's history. If the cache is full, this evicts the least recently used room.
    fn hold(&mut self, room: RoomId, history: RoomHistory) {
        self.held.insert(room, history);
        self.touch(room);
        if self.held.len() > ROOMS_MAX
            && let Some((_, oldest)) = self.order.first().copied()
        {
            self.forget(oldest);
        }
    }

    fn forget(&mut self, room: RoomId) {
        if let Some(history) = self.held.remove(&room) {
            self.order.remove(&(history.needed, room));
        }
    }

    /// Applies a message that has reached the disk.
    pub(crate) fn apply(&mut self, entry: &Entry, outcome: Outcome) {
        let room = entry.event.room;
        if !self.held.contains_key(&room) && !self.reading.contains_key(&room) {
            return;
        }

        let timeline_entry = Line { origin: entry.log.origin, event: entry.event.clone() };
        let message_change = |from| {
            let (summary, preview) = summarize(&timeline_entry, &self.words)?;
            Some(HistoryChange::Message(from, summary, preview))
        };
        let change = match outcome {
            Outcome::New => message_change(None),
            Outcome::Moved { from } => message_change(Some(from)),
            Outcome::Alias { of } => Some(HistoryChange::Alias(of, timeline_entry.key())),
            Outcome::Expired | Outcome::Deleted | Outcome::NoMessage => None,
        };

        let Some(change) = change else { return };
        if let Some(reading) = self.reading.get_mut(&room) {
            if reading.changes.len() < PENDING_CHANGES_MAX {
                reading.changes.push(change);
            } else {
                reading.is_stale = true;
            }
        } else if let Some(history) = self.held.get_mut(&room)
            && !history.apply(change)
        {
            // The room's latest messages have become uncertain.
            self.forget(room);
        }
    }

    /// Applies a room's new retention cutoff.
    pub(crate) fn apply_cutoff(&mut self, room: RoomId, cutoff_ms: u64) {
        if let Some(reading) = self.reading.get_mut(&room) {
            reading.is_stale = true;
        }
        let is_gone = |summary: &MessageSummary| is_before_cutoff(summary.mid, cutoff_ms);
        if self.get(room).is_some_and(|history| history.messages.iter().any(is_gone)) {
            self.forget(room);
        }
    }

    /// Evicts a room in which previously uncounted messages now count. It is reloaded on demand.
    pub(crate) fn invalidate(&mut self, room: RoomId) {
        if let Some(reading) = self.reading.get_mut(&room) {
            reading.is_stale = true;
        }
        self.forget(room);
    }

    /// Evicts a room if it may hold this message, which was edited or deleted.
    pub(crate) fn invalidate_message(&mut self, message: &Identity) {
        let holds =
            |history: &RoomHistory| history.messages.iter().any(|held| held.mid == message.mid);
        if self.get(message.room).is_none_or(holds) {
            self.invalidate(message.room);
        }
    }

    /// Evicts a room, and caches more of its history from now on.
    pub(crate) fn read_deeper(&mut self, room: RoomId) {
        if self.deep.len() >= DEEP_MAX {
            self.deep.retain(|deep| self.held.contains_key(deep));
        }
        if self.deep.len() < DEEP_MAX && self.deep.insert(room) {
            self.invalidate(room);
        }
    }

    /// The maximum number of messages to cache for a room.
    fn depth(&self, room: RoomId) -> usize {
        if self.deep.contains(&room) { DEEP_MESSAGES_MAX } else { MESSAGES_MAX }
    }

    /// Whether a disk query belongs to this cache.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.room_of(token).is_some()
    }

    fn room_of(&self, token: ReadToken) -> Option<RoomId> {
        let (room, _) = self.reading.iter().find(|(_, load)| load.token == token)?;
        Some(*room)
    }

    /// Completes a room's load. Returns false if it must be loaded again.
    fn finish_load(&mut self, room: RoomId, mut history: RoomHistory) -> bool {
        let Some(RoomLoad { changes, is_stale, words, .. }) = self.reading.remove(&room) else {
            return false;
        };

        history.words = words;
        history.capacity = self.depth(room);
        let is_consistent = !is_stale && changes.into_iter().all(|change| history.apply(change));
        if is_consistent {
            self.hold(room, history);
        } else {
            self.enqueue(room);
        }
        is_consistent
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.held.len() <= ROOMS_MAX, "rooms held over their bound");
        assert!(self.reading.len() <= READS_MAX, "reads of rooms over their bound");
        assert!(self.deep.len() <= DEEP_MAX, "rooms of which more is held over their bound");
        assert_eq!(self.order.len(), self.held.len(), "each room held has its turn to go");
        assert_eq!(self.queue.len(), self.queued.len(), "each room is queued once");

        for history in self.held.values() {
            let max = MESSAGES_MAX.max(history.capacity);
            assert!(history.messages.len() <= max, "lines of a room over their bound");
            assert!(
                history.messages.iter().is_sorted_by_key(|summary| summary.key),
                "lines stand by key"
            );
        }
    }
}

impl Chat {
    /// Starts loading queued rooms, up to the concurrency limit.
    pub(crate) fn load_histories(&mut self, node: &mut Node) {
        while let Some(room) = self.tails.dequeue() {
            let token = self.sessions.read_token();
            let words = self.tails.words.last();
            let reading = RoomLoad { token, changes: Vec::new(), is_stale: false, words };
            self.tails.reading.insert(room, reading);

            let within = node.broadcast.durable().clone();
            let limit = u32::try_from(self.tails.depth(room)).unwrap_or(u32::MAX);
            let selection = Selection::RoomBefore { key: Key::MAX, limit };
            let query = Query::Select { room, selection, within };
            node.emit(Output::Read(token, query));
        }
    }

    /// Handles a room's recent history from the disk.
    pub(crate) fn on_history_read(
        &mut self,
        node: &mut Node,
        now: Now,
        token: ReadToken,
        rows: Rows,
    ) {
        let Some(room) = self.tails.room_of(token) else { return };
        let history = match rows {
            Rows::Page(entries, has_older) => {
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

        if self.tails.finish_load(room, history) {
            self.resolve_marks(node, now, room);
            self.on_history_loaded(node, now, room);
        }
        self.load_histories(node);
    }
}

#[cfg(test)]
mod tests;
