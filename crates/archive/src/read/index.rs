//! An index with the time and the position of every message in an export.
//!
//! It lets an import read messages in time order without holding them all in memory. They are read
//! one *window* at a time: a run of consecutive entries whose messages fit in memory together.

use std::collections::{BTreeMap, BTreeSet};

use crate::record::Message;

/// The maximum number of messages in an export. Each takes 48 bytes here.
pub(crate) const MESSAGES_MAX: usize = 50_000_000;
/// How many bytes of messages are in memory at once. It is small in tests, so that they cross
/// windows.
const WINDOW_BYTES: usize = if cfg!(test) { 4 << 10 } else { 48 << 20 };
/// What a message takes besides its text and its lists of users, roughly.
const MESSAGE_OVERHEAD_BYTES: usize = size_of::<Message>() + 400;

fn bytes_in_memory(message: &Message) -> usize {
    let users =
        message.reactions.iter().flat_map(|reaction| &reaction.users).chain(&message.mentions);
    let strings = users.chain(&message.reply_to).chain(&message.thread).chain([&message.text]);
    let string_bytes: usize = strings.map(|string| size_of::<String>() + string.capacity()).sum();
    MESSAGE_OVERHEAD_BYTES + string_bytes
}

/// Where a record is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    /// The file's index among the files that hold messages.
    pub(super) file: u32,
    /// The record's line, or its position in a JSON array, counted from 1.
    pub(super) number: u32,
}

/// A hash of a message's room and ID.
type Fingerprint = [u8; 16];

fn fingerprint(room: &str, id: &str) -> Fingerprint {
    let hash = blake3::hash(&chatty_protocol::types::to_bytes(&(room, id)));
    hash.as_bytes().first_chunk().copied().unwrap_or_default()
}

/// Stands for one message, with all the parts that it is split into. Entries sort by time, and then
/// by position.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Entry {
    time_ms: u64,
    pub(super) position: Position,
    /// The message's index within its record, which can hold a whole thread.
    pub(super) item: u32,
    fingerprint: Fingerprint,
    /// About how much memory the parts take.
    bytes: u32,
    parts: u32,
}

impl Entry {
    pub(super) fn is_for(&self, message: &Message) -> bool {
        self.time_ms == message.time.0
            && self.fingerprint == fingerprint(&message.room, &message.id)
    }
}

#[derive(Default)]
pub(super) struct Index {
    entries: Vec<Entry>,
    /// The messages that have replies, each with its position in `entries` if the export has it.
    replied_to: BTreeMap<Fingerprint, Option<u32>>,
    /// The IDs of the external members.
    pub(super) external: BTreeSet<String>,
    /// The section of each room that has one.
    pub(super) sections: BTreeMap<String, String>,
}

impl Index {
    /// Adds a message that has these parts.
    pub(super) fn add(
        &mut self,
        position: Position,
        item: u32,
        parts: &[Message],
    ) -> Result<(), String> {
        if self.entries.len() >= MESSAGES_MAX {
            return Err(format!("it has over {MESSAGES_MAX} messages; export it in parts"));
        }
        let Some(Message { room, id, time, reply_to, thread, .. }) = parts.first() else {
            return Ok(());
        };

        for parent in reply_to.iter().chain(thread) {
            self.replied_to.insert(fingerprint(room, parent), None);
        }

        let bytes: usize = parts.iter().map(bytes_in_memory).sum();
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        let parts = u32::try_from(parts.len()).unwrap_or(u32::MAX);
        let fingerprint = fingerprint(room, id);
        self.entries.push(Entry { time_ms: time.0, position, item, fingerprint, bytes, parts });
        Ok(())
    }

    /// Sorts the entries. Of those with the same room and ID, it keeps the first and reports the
    /// others.
    pub(super) fn finish(&mut self, mut repeated: impl FnMut(Position)) {
        self.entries.sort_unstable_by_key(|entry| (entry.fingerprint, entry.position, entry.item));
        self.entries.dedup_by(|later, first| {
            let is_repeat = later.fingerprint == first.fingerprint;
            if is_repeat {
                repeated(later.position);
            }
            is_repeat
        });
        self.entries.sort_unstable();
        self.entries.shrink_to_fit();

        for (at, entry) in (0..).zip(&self.entries) {
            if let Some(found) = self.replied_to.get_mut(&entry.fingerprint) {
                *found = Some(at);
            }
        }
    }

    /// The number of messages, counting each part as one.
    pub(super) fn messages(&self) -> u64 {
        self.entries.iter().map(|entry| u64::from(entry.parts)).sum()
    }

    /// The entry of a message that has replies, if the export has that message.
    pub(super) fn parent(&self, room: &str, id: &str) -> Option<&Entry> {
        let at = (*self.replied_to.get(&fingerprint(room, id))?)?;
        self.entries.get(at as usize)
    }

    pub(super) fn is_replied_to(&self, room: &str, id: &str) -> bool {
        self.replied_to.contains_key(&fingerprint(room, id))
    }

    /// The window that starts at entry `from`. It ends with the entry that reaches
    /// [`WINDOW_BYTES`].
    pub(super) fn window(&self, from: usize) -> &[Entry] {
        let rest = self.entries.get(from..).unwrap_or_default();
        let mut bytes = 0;
        for (count, entry) in rest.iter().enumerate() {
            if bytes >= WINDOW_BYTES {
                return &rest[..count];
            }
            bytes += entry.bytes as usize;
        }
        rest
    }
}
