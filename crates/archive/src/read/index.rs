//! An index with the time and the position of every message in an export.
//!
//! It lets an import read messages in time order without holding them all in memory. The first pass
//! over the export adds an [`Entry`] for each message, and then sorts them. The messages are later
//! read one *window* at a time: a run of consecutive entries whose messages fit in memory together.
//!
//! A *raw record* is one line or one array element of the export's JSON. It may hold several
//! messages. A message with a long text or several files is split into *parts*, each of which is a
//! [`Message`].

use std::collections::{BTreeMap, BTreeSet};

use crate::record::Message;

/// The maximum number of messages in an export. Each takes 48 bytes in the index.
pub(crate) const MESSAGES_MAX: usize = 50_000_000;
/// How many bytes of messages are in memory at once. It is small in tests, so that they cross
/// windows.
const WINDOW_BYTES: usize = if cfg!(test) { 4 << 10 } else { 48 << 20 };
/// Roughly how much memory a message takes, besides the strings that [`bytes_in_memory`] counts.
const MESSAGE_OVERHEAD_BYTES: usize = size_of::<Message>() + 400;

/// Estimates how much memory a message takes.
fn bytes_in_memory(message: &Message) -> usize {
    let users =
        message.reactions.iter().flat_map(|reaction| &reaction.users).chain(&message.mentions);
    let strings = users.chain(&message.reply_to).chain(&message.thread).chain([&message.text]);
    let string_bytes: usize = strings.map(|string| size_of::<String>() + string.capacity()).sum();
    MESSAGE_OVERHEAD_BYTES + string_bytes
}

/// Where a raw record is in the export.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    /// The file's index among the files that hold messages.
    pub(super) file: u32,
    /// The number of the line or of the array element, counted from 1.
    pub(super) number: u32,
}

/// A hash of a message's room and ID, which identifies the message in a fixed space.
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
    /// The message's index among those in its raw record, which can hold a whole thread.
    pub(super) record_index: u32,
    fingerprint: Fingerprint,
    /// About how much memory the parts take.
    bytes: u32,
    part_count: u32,
}

impl Entry {
    /// Whether a message that was read again is still the one that this entry was made for.
    pub(super) fn is_for(&self, message: &Message) -> bool {
        self.time_ms == message.time.0
            && self.fingerprint == fingerprint(&message.room, &message.id)
    }
}

/// The entries for all messages. It also holds two things that the first pass finds in chatty's
/// own format, and for which the released `Catalog` type has no fields.
#[derive(Default)]
pub(super) struct Index {
    /// Oldest first, once [`Self::finish`] has run.
    entries: Vec<Entry>,
    /// The messages that have replies. [`Self::finish`] gives each its index in `entries`, which
    /// stays `None` if the export lacks the message.
    replied_to: BTreeMap<Fingerprint, Option<u32>>,
    /// The IDs of the users who are external members.
    pub(super) external_members: BTreeSet<String>,
    /// The name of each room's section, by the room's ID, for the rooms that have one.
    pub(super) sections: BTreeMap<String, String>,
}

impl Index {
    /// Adds the entry for a message that has these parts. Fails if the index is full.
    pub(super) fn add(
        &mut self,
        position: Position,
        record_index: u32,
        parts: &[Message],
    ) -> Result<(), String> {
        if self.entries.len() >= MESSAGES_MAX {
            return Err(format!("it has over {MESSAGES_MAX} messages; export it in parts"));
        }
        // The first part has the ID of the whole message.
        let Some(Message { room, id, time, reply_to, thread, .. }) = parts.first() else {
            return Ok(());
        };

        for parent in reply_to.iter().chain(thread) {
            self.replied_to.insert(fingerprint(room, parent), None);
        }

        let bytes: usize = parts.iter().map(bytes_in_memory).sum();
        self.entries.push(Entry {
            time_ms: time.0,
            position,
            record_index,
            fingerprint: fingerprint(room, id),
            bytes: u32::try_from(bytes).unwrap_or(u32::MAX),
            part_count: u32::try_from(parts.len()).unwrap_or(u32::MAX),
        });
        Ok(())
    }

    /// Completes the index after the last message was added. Of the messages with the same room and
    /// ID, it keeps the first in the export, and calls `report_duplicate` for each of the others.
    pub(super) fn finish(&mut self, mut report_duplicate: impl FnMut(Position)) {
        // This order puts duplicates next to each other.
        self.entries
            .sort_unstable_by_key(|entry| (entry.fingerprint, entry.position, entry.record_index));
        self.entries.dedup_by(|later, first| {
            let is_duplicate = later.fingerprint == first.fingerprint;
            if is_duplicate {
                report_duplicate(later.position);
            }
            is_duplicate
        });

        // The entries' own order is by time.
        self.entries.sort_unstable();
        self.entries.shrink_to_fit();

        for (index, entry) in (0..).zip(&self.entries) {
            if let Some(parent_index) = self.replied_to.get_mut(&entry.fingerprint) {
                *parent_index = Some(index);
            }
        }
    }

    /// The number of parts of all messages.
    pub(super) fn part_count(&self) -> u64 {
        self.entries.iter().map(|entry| u64::from(entry.part_count)).sum()
    }

    /// The entry of a message that has replies. `None` if it has none, or if the export lacks it.
    pub(super) fn parent(&self, room: &str, id: &str) -> Option<&Entry> {
        let index = self.replied_to.get(&fingerprint(room, id)).copied().flatten()?;
        self.entries.get(index as usize)
    }

    pub(super) fn is_replied_to(&self, room: &str, id: &str) -> bool {
        self.replied_to.contains_key(&fingerprint(room, id))
    }

    /// The window that starts at entry `from`. It ends with the entry that reaches
    /// [`WINDOW_BYTES`], and is empty if `from` is past the last entry.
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
