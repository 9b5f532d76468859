//! One room's recent messages, and how many of them are unread for a user.

use std::collections::VecDeque;

use super::Reader;
use crate::bugs::bug;
use crate::chat::features::timeline::conversations::{
    LastMessage, PREVIEW_BYTES_MAX, UNREAD_COUNT_MAX,
};
use crate::chat::features::timeline::read_state::ReadState;
use crate::types::event::Body;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::text::HighlightIndex;
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The maximum number of messages cached per room, which equals the highest unread count.
pub(super) const LINES_MAX: usize = UNREAD_COUNT_MAX as usize;
/// The maximum number of aliases cached per message.
const ALIASES_MAX: usize = 4;

/// A change to a room's recent history.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum HistoryChange {
    /// A message arrived, or moved from this key.
    Message(Option<Key>, MessageSummary, LastMessage),
    /// The message with the first key also has the second.
    Alias(Key, Key),
}

/// A room's most recent messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct RoomHistory {
    /// Sorted by key. At most [`LINES_MAX`], or `most` if that is larger.
    pub(super) lines: VecDeque<MessageSummary>,
    /// The preview of the last message.
    pub(super) newest: Option<LastMessage>,
    /// Whether the room has older ones.
    pub(super) has_older: bool,
    /// The number of the last highlight word that was searched for in all of them.
    pub(super) words: usize,
    /// The capacity, if it is larger than for other rooms.
    pub(super) most: usize,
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
    pub(crate) lines: u8,
    /// How many of them mention the user or contain one of their highlight words.
    pub(crate) mentions: u8,
    /// The first of them.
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

    fn is_covered(&self, seen: &Vector) -> bool {
        seen.covers(self.key.event()) || self.aliases.iter().any(|key| seen.covers(key.event()))
    }
}

/// A message's summary and preview, or `None` if the entry is not a message.
pub(super) fn summarize(
    line: &Line,
    words: &HighlightIndex,
) -> Option<(MessageSummary, LastMessage)> {
    let event = &line.event;
    let (nick, mut text) = match event.body()? {
        Body::Msg(msg) => (msg.nick, msg.text),
        Body::Direct(msg) => (msg.nick, msg.text),
        _ => return None,
    };
    let besides = event.besides();
    let words = words.find_in(besides.manner.unmarked(&text).unwrap_or(&text));
    let end = text.floor_char_boundary(PREVIEW_BYTES_MAX);
    text.truncate(end);
    text.shrink_to_fit();
    let (key, by, mid) = (line.key(), event.actor, event.mid);
    let said =
        MessageSummary { key, by, mid, mentions: besides.mentions, words, aliases: Vec::new() };
    Some((said, LastMessage { key, account: by, nick, text, time_ms: event.wall_ms }))
}

impl RoomHistory {
    /// Builds it from entries read from disk, oldest first.
    pub(super) fn of(lines: &[Line], has_older: bool, words: &HighlightIndex) -> Self {
        let mut tail = Self { has_older, ..Self::default() };
        for (said, newest) in lines.iter().filter_map(|line| summarize(line, words)) {
            tail.lines.push_back(said);
            tail.newest = Some(newest);
        }
        tail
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
        let is_read = |said: &MessageSummary| said.key <= since || said.is_covered(seen);
        let mut unread = Unread::default();
        let counts = |said: &&MessageSummary| {
            reader.counts_messages_from(said.by)
                && (!said.key.origin.is_import() || bug!(ImportUnread))
        };
        for said in self.lines.iter().filter(counts).filter(|said| !is_read(said)) {
            unread.lines = UNREAD_COUNT_MAX.min(unread.lines + 1);
            let is_named = said.mentions.contains(&reader.account);
            let calls = u8::from(is_named || reader.is_highlighted_by(&said.words, room));
            unread.mentions = UNREAD_COUNT_MAX.min(unread.mentions + calls);
            unread.first = unread.first.or(Some(said.key));
        }
        let may_have_more = self.has_older && !self.lines.iter().any(is_read);
        unread.has_more = may_have_more && unread.first.is_some();
        unread.is_cut_short = may_have_more && unread.lines < UNREAD_COUNT_MAX;
        unread
    }

    /// Whether a change of settings may change the user's counts in this room.
    pub(crate) fn differs(&self, room: RoomId, before: &Reader, now: &Reader) -> bool {
        let is_called =
            |reader: &Reader, said: &MessageSummary| reader.is_highlighted_by(&said.words, room);
        self.lines.iter().any(|said| {
            before.counts_messages_from(said.by) != now.counts_messages_from(said.by)
                || is_called(before, said) != is_called(now, said)
        })
    }

    /// Whether one of the user's highlight words was not searched for in these messages.
    pub(crate) fn lacks_words_of(&self, reader: &Reader) -> bool {
        self.words < reader.last_word()
    }

    /// The read state of a user who has read everything up to this key. A message that arrives
    /// later is unread wherever it sorts, unless it precedes all cached messages, where nothing is
    /// counted, or precedes very old ones.
    pub(crate) fn upto(&self, last: Key, long_ago: Hlc) -> ReadState {
        let mut read = ReadState::default();
        let lines = self.lines.iter().map(|said| said.key).take_while(|line| *line <= last);
        for (nth, line) in lines.enumerate() {
            read.add(line);
            if line.hlc < long_ago || (nth == 0 && self.has_older) {
                read.mark_read_upto(line);
            }
        }
        read
    }

    fn position(&self, key: Key) -> Result<usize, usize> {
        self.lines.binary_search_by_key(&key, |said| said.key)
    }

    /// Applies a change idempotently. Returns false if the cache no longer holds the latest
    /// messages.
    pub(super) fn apply(&mut self, news: HistoryChange) -> bool {
        match news {
            HistoryChange::Message(from, said, newest) => self.insert(from, said, newest),
            HistoryChange::Alias(of, key) => {
                let place = self.position(of).ok();
                if let Some(said) = place.and_then(|at| self.lines.get_mut(at)) {
                    said.add_alias(key);
                }
                true
            }
        }
    }

    fn insert(&mut self, from: Option<Key>, mut said: MessageSummary, newest: LastMessage) -> bool {
        let place = from.and_then(|from| self.position(from).ok());
        let moved = place.and_then(|at| self.lines.remove(at));
        let was_here = moved.is_some();
        said.aliases = moved.map(|moved| moved.aliases).unwrap_or_default();
        if let Some(from) = from {
            said.add_alias(from);
        }
        match self.position(said.key) {
            Ok(_) => {}
            // Uncached messages may lie between it and these.
            Err(0) if self.has_older && !self.lines.is_empty() => return !was_here,
            Err(at) => {
                if at == self.lines.len() {
                    self.newest = Some(newest);
                }
                self.lines.insert(at, said);
                if self.lines.len() > LINES_MAX.max(self.most) {
                    self.lines.pop_front();
                    self.has_older = true;
                }
            }
        }
        // The preview of the previous message is not cached.
        self.newest.as_ref().map(|newest| newest.key) == self.lines.back().map(|said| said.key)
    }
}
