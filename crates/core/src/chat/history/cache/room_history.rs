//! One room's recent messages, and how many of them are unread for a user.
//!
//! A message's *key* is its position in the timeline. A message that servers accepted more than
//! once has several keys. It is listed under one of them, and the others are its *aliases*.

use std::collections::VecDeque;

use chatty_protocol::features::timeline::conversations::{
    LastMessage, PREVIEW_BYTES_MAX, UNREAD_COUNT_MAX,
};

use super::Reader;
use crate::bugs::bug;
use crate::chat::state::read_state::ReadState;
use crate::types::content::{Kind, kind_of};
use crate::types::event::Body;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::text::HighlightIndex;
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The maximum number of messages cached per room, which equals the highest unread count.
pub(super) const MESSAGES_MAX: usize = UNREAD_COUNT_MAX as usize;
/// The maximum number of aliases cached per message.
const ALIASES_MAX: usize = 4;

/// A change to a room's recent history.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum HistoryChange {
    /// A message arrived or moved: its previous key if it moved, its summary and its preview.
    Message(Option<Key>, MessageSummary, LastMessage),
    /// The message with the first key also has the second.
    Alias(Key, Key),
}

/// A room's most recent messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct RoomHistory {
    /// Sorted by key. At most [`MESSAGES_MAX`], or `capacity` if that is larger.
    pub(super) messages: VecDeque<MessageSummary>,
    /// The preview of the last message.
    pub(super) newest: Option<LastMessage>,
    /// Whether the room has messages before the cached ones.
    pub(super) has_older: bool,
    /// The number of the last highlight word that was searched for in all cached messages.
    pub(super) words: usize,
    /// The capacity, if it is larger than for other rooms.
    pub(super) capacity: usize,
    /// The cache's use counter when this room was last used. The lowest is evicted first.
    pub(super) needed: u64,
}

/// A message without its text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct MessageSummary {
    pub(super) key: Key,
    by: AccountId,
    pub(super) mid: Mid,
    mentions: Vec<AccountId>,
    /// The numbers of the highlight words that it contains.
    words: Vec<usize>,
    /// Other keys under which it may have been seen.
    aliases: Vec<Key>,
}

/// A user's unread counts in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) struct Unread {
    /// The number of unread messages, up to [`UNREAD_COUNT_MAX`].
    pub(crate) messages: u8,
    /// How many of them mention the user or contain one of their highlight words.
    pub(crate) mentions: u8,
    /// How many of those only contain a highlight word.
    pub(crate) highlights: u8,
    /// The key of the first unread message.
    pub(crate) first: Option<Key>,
    /// Whether there may be more unread messages before the cached ones.
    pub(crate) has_more: bool,
    /// Whether such messages would change the count.
    pub(crate) is_cut_short: bool,
}

impl MessageSummary {
    fn add_alias(&mut self, key: Key) {
        if self.aliases.len() < ALIASES_MAX && !self.aliases.contains(&key) {
            self.aliases.push(key);
        }
    }

    /// Whether the message was seen under any of its keys.
    fn is_covered(&self, seen: &Vector) -> bool {
        seen.covers(self.key.event()) || self.aliases.iter().any(|key| seen.covers(key.event()))
    }
}

/// A message's summary and preview, or `None` if the entry is not a message or stays in its thread.
pub(super) fn summarize(
    entry: &Line,
    words: &HighlightIndex,
) -> Option<(MessageSummary, LastMessage)> {
    let event = &entry.event;
    let (nick, mut text) = match event.body()? {
        Body::Msg(msg) => (msg.nick, msg.text),
        Body::Direct(msg) => (msg.nick, msg.text),
        _ => return None,
    };
    let details = event.details();
    if details.attention.is_thread_only {
        return None;
    }

    let trailing_fields = event.trailing_fields();
    let words = words.find_in(trailing_fields.manner.unmarked(&text).unwrap_or(&text));
    if kind_of(details.extensions.mark(), &text, details.file.is_some()) != Kind::Text {
        text = event.readable_text()?;
    }

    let end = text.floor_char_boundary(PREVIEW_BYTES_MAX);
    text.truncate(end);
    text.shrink_to_fit();

    let key = entry.key();
    let by = event.actor;
    let mid = event.mid;
    let summary = MessageSummary {
        key,
        by,
        mid,
        mentions: trailing_fields.mentions,
        words,
        aliases: Vec::new(),
    };
    Some((summary, LastMessage { key, account: by, nick, text, time_ms: event.wall_ms }))
}

impl RoomHistory {
    /// Builds a history from entries read from disk, oldest first.
    pub(super) fn of(entries: &[Line], has_older: bool, words: &HighlightIndex) -> Self {
        let mut history = Self { has_older, ..Self::default() };
        for (summary, newest) in entries.iter().filter_map(|entry| summarize(entry, words)) {
            history.messages.push_back(summary);
            history.newest = Some(newest);
        }
        history
    }

    /// The preview of the last message.
    pub(crate) const fn newest(&self) -> Option<&LastMessage> {
        self.newest.as_ref()
    }

    /// The unread counts for a user who has read up to `since` and everything in `seen`.
    pub(crate) fn unread(
        &self,
        reader: &Reader,
        room: RoomId,
        since: Key,
        seen: &Vector,
    ) -> Unread {
        let is_read = |summary: &MessageSummary| summary.key <= since || summary.is_covered(seen);
        let mut unread = Unread::default();
        let counts = |summary: &&MessageSummary| {
            reader.counts_messages_from(summary.by)
                && (!summary.key.origin.is_import() || bug!(ImportUnread))
        };

        for summary in self.messages.iter().filter(counts).filter(|summary| !is_read(summary)) {
            unread.messages = UNREAD_COUNT_MAX.min(unread.messages + 1);
            unread.first = unread.first.or(Some(summary.key));

            if summary.mentions.contains(&reader.account) {
                unread.mentions = UNREAD_COUNT_MAX.min(unread.mentions + 1);
            } else if reader.is_highlighted_by(&summary.words, room) {
                unread.mentions = UNREAD_COUNT_MAX.min(unread.mentions + 1);
                unread.highlights = UNREAD_COUNT_MAX.min(unread.highlights + 1);
            }
        }

        let may_have_more = self.has_older && !self.messages.iter().any(is_read);
        unread.has_more = may_have_more && unread.first.is_some();
        unread.is_cut_short = may_have_more && unread.messages < UNREAD_COUNT_MAX;
        unread
    }

    /// Whether a change of settings may change the user's counts in this room.
    pub(crate) fn differs(&self, room: RoomId, before: &Reader, now: &Reader) -> bool {
        let is_highlighted = |reader: &Reader, summary: &MessageSummary| {
            reader.is_highlighted_by(&summary.words, room)
        };
        self.messages.iter().any(|summary| {
            before.counts_messages_from(summary.by) != now.counts_messages_from(summary.by)
                || is_highlighted(before, summary) != is_highlighted(now, summary)
        })
    }

    /// Whether one of the user's highlight words was not searched for in these messages.
    pub(crate) fn lacks_words_of(&self, reader: &Reader) -> bool {
        self.words < reader.last_word()
    }

    /// The read state of a user who has read everything up to this key. A message that arrives
    /// later is unread wherever it sorts, unless it precedes all cached messages, where nothing is
    /// counted, or precedes a read message from before `long_ago`.
    pub(crate) fn upto(&self, last: Key, long_ago: Hlc) -> ReadState {
        let mut read = ReadState::default();
        let keys = self.messages.iter().map(|summary| summary.key).take_while(|key| *key <= last);
        for (nth, key) in keys.enumerate() {
            read.add(key);
            if key.hlc < long_ago || (nth == 0 && self.has_older) {
                read.mark_read_upto(key);
            }
        }
        read
    }

    fn position(&self, key: Key) -> Result<usize, usize> {
        self.messages.binary_search_by_key(&key, |summary| summary.key)
    }

    /// Applies a change idempotently. Returns false if the cache no longer holds the latest
    /// messages.
    pub(super) fn apply(&mut self, change: HistoryChange) -> bool {
        match change {
            HistoryChange::Message(from, summary, newest) => self.insert(from, summary, newest),
            HistoryChange::Alias(of, key) => {
                let index = self.position(of).ok();
                if let Some(summary) = index.and_then(|at| self.messages.get_mut(at)) {
                    summary.add_alias(key);
                }
                true
            }
        }
    }

    /// Adds a message, or moves it if `from` is its previous key. Returns false if the cache no
    /// longer holds the latest messages.
    fn insert(
        &mut self,
        from: Option<Key>,
        mut summary: MessageSummary,
        newest: LastMessage,
    ) -> bool {
        let index = from.and_then(|from| self.position(from).ok());
        let moved = index.and_then(|at| self.messages.remove(at));
        let was_here = moved.is_some();
        summary.aliases = moved.map(|moved| moved.aliases).unwrap_or_default();
        if let Some(from) = from {
            summary.add_alias(from);
        }

        match self.position(summary.key) {
            // The message is already cached.
            Ok(_) => {}
            // Uncached messages may lie between it and these.
            Err(0) if self.has_older && !self.messages.is_empty() => return !was_here,
            Err(at) => {
                if at == self.messages.len() {
                    self.newest = Some(newest);
                }
                self.messages.insert(at, summary);
                if self.messages.len() > MESSAGES_MAX.max(self.capacity) {
                    self.messages.pop_front();
                    self.has_older = true;
                }
            }
        }

        // Only one preview is cached. If its message is no longer the last, the room must be
        // reloaded.
        let preview_key = self.newest.as_ref().map(|newest| newest.key);
        let last_key = self.messages.back().map(|summary| summary.key);
        preview_key == last_key
    }
}
