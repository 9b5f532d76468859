//! One room's latest messages in the history cache, and how many of them are unread for a user.
//!
//! Of each message, the cache keeps a *summary*, which has only what counting needs. Of the last
//! message it also keeps a *preview*, the start of its text, for the list of conversations.
//!
//! A message's *key* is its position in the timeline. A message that servers accepted more than
//! once has several keys. It is listed under the smallest, and the others are its *aliases*. So a
//! message *moves* when a copy with a smaller key arrives.
//!
//! A *highlight word* is a word that a user wants to be notified of. The [`HighlightIndex`] numbers
//! these words in the order in which it learns them.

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
    /// A message has arrived or moved.
    Message {
        /// The message's previous key, if it has moved.
        moved_from: Option<Key>,
        summary: MessageSummary,
        preview: LastMessage,
    },
    /// Another copy of the message that is listed under the key `of` has arrived.
    Alias { of: Key, alias: Key },
}

/// A room's most recent messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct RoomHistory {
    /// The cached messages, sorted by key. There are at most [`MESSAGES_MAX`], or `capacity` if
    /// that is larger.
    pub(super) messages: VecDeque<MessageSummary>,
    /// The preview of the last message.
    pub(super) newest: Option<LastMessage>,
    /// Whether the room has messages before the cached ones.
    pub(super) has_older: bool,
    /// All cached messages were searched for the highlight words up to this number.
    pub(super) last_word_searched: usize,
    /// How many messages to keep. A value below [`MESSAGES_MAX`], such as the default of 0, means
    /// `MESSAGES_MAX`.
    pub(super) capacity: usize,
    /// The cache's use counter when this room was last used. The lowest is evicted first.
    pub(super) last_used: u64,
}

/// A message without its text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct MessageSummary {
    pub(super) key: Key,
    author: AccountId,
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
    /// How many of `mentions` contain a highlight word but do not mention the user.
    pub(crate) highlights: u8,
    /// The key of the first unread message.
    pub(crate) first: Option<Key>,
    /// Whether there are unread messages, and further ones may precede the cached messages.
    pub(crate) has_more: bool,
    /// Whether the count may be too low: it is below its maximum, and unread messages may precede
    /// the cached ones.
    pub(crate) is_cut_short: bool,
}

impl MessageSummary {
    fn add_alias(&mut self, key: Key) {
        if self.aliases.len() < ALIASES_MAX && !self.aliases.contains(&key) {
            self.aliases.push(key);
        }
    }

    /// Whether the message was seen under any of its keys.
    fn was_seen(&self, seen: &Vector) -> bool {
        seen.covers(self.key.event()) || self.aliases.iter().any(|key| seen.covers(key.event()))
    }
}

/// A message's summary and preview. Returns `None` if the entry is not a message, or is a reply
/// that is shown only in its thread.
pub(super) fn summarize(
    entry: &Line,
    index: &HighlightIndex,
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
    // The prefix of a style, such as `/me `, is not searched for highlight words.
    let searched_text = trailing_fields.manner.unmarked(&text).unwrap_or(&text);
    let words = index.find_in(searched_text);

    // Other kinds of message, such as polls, have a readable form that differs from the stored
    // text.
    let kind = kind_of(details.extensions.mark(), &text, details.file.is_some());
    if kind != Kind::Text {
        text = event.readable_text()?;
    }
    let end = text.floor_char_boundary(PREVIEW_BYTES_MAX);
    text.truncate(end);
    text.shrink_to_fit();

    let key = entry.key();
    let author = event.actor;
    let summary = MessageSummary {
        key,
        author,
        mid: event.mid,
        mentions: trailing_fields.mentions,
        words,
        aliases: Vec::new(),
    };
    let preview = LastMessage { key, account: author, nick, text, time_ms: event.wall_ms };
    Some((summary, preview))
}

impl RoomHistory {
    /// Builds a history from entries read from disk, oldest first.
    pub(super) fn of(entries: &[Line], has_older: bool, index: &HighlightIndex) -> Self {
        let mut history = Self { has_older, ..Self::default() };
        for (summary, preview) in entries.iter().filter_map(|entry| summarize(entry, index)) {
            history.messages.push_back(summary);
            history.newest = Some(preview);
        }
        history
    }

    /// The preview of the last message.
    pub(crate) const fn newest(&self) -> Option<&LastMessage> {
        self.newest.as_ref()
    }

    /// The unread counts for a user who has read everything up to the key `since`, and also the
    /// events in `seen`.
    pub(crate) fn unread(
        &self,
        reader: &Reader,
        room: RoomId,
        since: Key,
        seen: &Vector,
    ) -> Unread {
        let is_read = |summary: &MessageSummary| summary.key <= since || summary.was_seen(seen);
        // Messages that were imported from another chat are never unread.
        let can_be_unread = |summary: &MessageSummary| {
            reader.counts_messages_from(summary.author)
                && (!summary.key.origin.is_import() || bug!(ImportUnread))
        };

        let mut unread = Unread::default();
        for summary in &self.messages {
            if !can_be_unread(summary) || is_read(summary) {
                continue;
            }

            unread.messages = UNREAD_COUNT_MAX.min(unread.messages + 1);
            unread.first = unread.first.or(Some(summary.key));

            if summary.mentions.contains(&reader.account) {
                unread.mentions = UNREAD_COUNT_MAX.min(unread.mentions + 1);
            } else if reader.is_highlighted_by(&summary.words, room) {
                unread.mentions = UNREAD_COUNT_MAX.min(unread.mentions + 1);
                unread.highlights = UNREAD_COUNT_MAX.min(unread.highlights + 1);
            }
        }

        // If the user has read any cached message, the older ones are taken to be read.
        let may_have_more = self.has_older && !self.messages.iter().any(is_read);
        unread.has_more = may_have_more && unread.first.is_some();
        unread.is_cut_short = may_have_more && unread.messages < UNREAD_COUNT_MAX;
        unread
    }

    /// Whether a change of a user's settings, from `before` to `after`, may change their counts in
    /// this room.
    pub(crate) fn differs(&self, room: RoomId, before: &Reader, after: &Reader) -> bool {
        let is_highlighted = |reader: &Reader, summary: &MessageSummary| {
            reader.is_highlighted_by(&summary.words, room)
        };
        self.messages.iter().any(|summary| {
            before.counts_messages_from(summary.author)
                != after.counts_messages_from(summary.author)
                || is_highlighted(before, summary) != is_highlighted(after, summary)
        })
    }

    /// Whether one of the user's highlight words was not searched for in these messages.
    pub(crate) fn lacks_words_of(&self, reader: &Reader) -> bool {
        self.last_word_searched < reader.last_word()
    }

    /// The read state of a user who has read all cached messages up to the key `last`.
    ///
    /// The state lists how far the user has read in each log. So a message that arrives late is
    /// unread, even if it sorts before `last`. The state also has one key up to which everything
    /// counts as read, including late arrivals. That key advances only in two cases:
    ///
    /// - To a message that is older than `long_ago`.
    /// - To the first cached message, if the room has older ones. Those are not counted anyway.
    pub(crate) fn upto(&self, last: Key, long_ago: Hlc) -> ReadState {
        let mut read = ReadState::default();
        let keys = self.messages.iter().map(|summary| summary.key).take_while(|key| *key <= last);
        for (index, key) in keys.enumerate() {
            read.add(key);

            let follows_uncached = index == 0 && self.has_older;
            if key.hlc < long_ago || follows_uncached {
                read.mark_read_upto(key);
            }
        }
        read
    }

    /// The index of the message with this key, or as `Err` the index at which it would belong.
    fn position(&self, key: Key) -> Result<usize, usize> {
        self.messages.binary_search_by_key(&key, |summary| summary.key)
    }

    /// Applies a change. Applying the same change again has no further effect.
    ///
    /// Returns whether the history is still valid. If it is not, the room must be loaded again.
    pub(super) fn apply(&mut self, change: HistoryChange) -> bool {
        match change {
            HistoryChange::Message { moved_from, summary, preview } => {
                self.insert(moved_from, summary, preview)
            }
            HistoryChange::Alias { of, alias } => {
                if let Ok(index) = self.position(of)
                    && let Some(summary) = self.messages.get_mut(index)
                {
                    summary.add_alias(alias);
                }
                true
            }
        }
    }

    /// Adds a message, or moves it if it has a previous key. Returns whether the history is still
    /// valid.
    fn insert(
        &mut self,
        moved_from: Option<Key>,
        mut summary: MessageSummary,
        preview: LastMessage,
    ) -> bool {
        // A message that moves keeps its aliases, and its previous key becomes another one.
        let old_index = moved_from.and_then(|old_key| self.position(old_key).ok());
        let old_summary = old_index.and_then(|index| self.messages.remove(index));
        let was_cached = old_summary.is_some();
        summary.aliases = old_summary.map(|old| old.aliases).unwrap_or_default();
        if let Some(old_key) = moved_from {
            summary.add_alias(old_key);
        }

        match self.position(summary.key) {
            // The message is already cached.
            Ok(_) => {}
            // The message precedes all cached ones, and uncached messages may lie in between, so it
            // is left out. If it has moved out of the cache, the history is now one message short.
            Err(0) if self.has_older && !self.messages.is_empty() => return !was_cached,
            Err(index) => {
                if index == self.messages.len() {
                    self.newest = Some(preview);
                }
                self.messages.insert(index, summary);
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
