//! The time and the position of every message in an export.

use std::collections::BTreeSet;

use crate::record::Message;

/// The maximum number of messages in an export. Each takes 48 bytes here.
const MESSAGES_MAX: usize = 50_000_000;
/// How many bytes of records are in memory at once. It is small in tests, so that they cross windows.
const WINDOW_BYTES: usize = if cfg!(test) { 4 << 10 } else { 48 << 20 };
/// What a parsed message takes besides its record's bytes.
const MESSAGE_OVERHEAD_BYTES: usize = 600;

/// A hash of a message's room and ID.
type Fingerprint = [u8; 16];

fn fingerprint(room: &str, id: &str) -> Fingerprint {
    let hash = blake3::hash(&chatty_core::types::to_bytes(&(room, id)));
    hash.as_bytes().first_chunk().copied().unwrap_or_default()
}

/// A record that holds a message. Entries sort by time, and then by position.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Entry {
    time_ms: u64,
    pub(super) file: u32,
    pub(super) number: u64,
    fingerprint: Fingerprint,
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
    replied_to: BTreeSet<Fingerprint>,
}

impl Index {
    /// Adds a record of this many bytes, which became these messages.
    pub(super) fn add(
        &mut self,
        file: u32,
        number: u64,
        parts: &[Message],
        bytes: usize,
    ) -> Result<(), String> {
        if self.entries.len() >= MESSAGES_MAX {
            return Err(format!("it has over {MESSAGES_MAX} messages; export it in parts"));
        }
        let Some(Message { room, id, time, reply_to, thread, .. }) = parts.first() else {
            return Ok(());
        };
        self.replied_to.extend(reply_to.iter().chain(thread).map(|id| fingerprint(room, id)));
        let [bytes, parts] = [bytes, parts.len()].map(|n| u32::try_from(n).unwrap_or(u32::MAX));
        let fingerprint = fingerprint(room, id);
        self.entries.push(Entry { time_ms: time.0, file, number, fingerprint, bytes, parts });
        Ok(())
    }

    /// Sorts the entries. Of those with the same room and ID, it keeps the first and reports the
    /// others.
    pub(super) fn finish(&mut self, mut repeated: impl FnMut(u32, u64)) {
        self.entries.sort_unstable_by_key(|entry| (entry.fingerprint, entry.file, entry.number));
        self.entries.dedup_by(|later, first| {
            let is_repeat = later.fingerprint == first.fingerprint;
            if is_repeat {
                repeated(later.file, later.number);
            }
            is_repeat
        });
        self.entries.sort_unstable();
        self.entries.shrink_to_fit();
    }

    pub(super) fn messages(&self) -> u64 {
        self.entries.iter().map(|entry| u64::from(entry.parts)).sum()
    }

    pub(super) fn is_replied_to(&self, room: &str, id: &str) -> bool {
        self.replied_to.contains(&fingerprint(room, id))
    }

    /// The entries from this one on that fit in memory together.
    pub(super) fn window(&self, from: usize) -> &[Entry] {
        let rest = self.entries.get(from..).unwrap_or_default();
        let mut bytes = 0;
        let fits = |entry: &&Entry| {
            let fits = bytes < WINDOW_BYTES;
            bytes += entry.bytes as usize + MESSAGE_OVERHEAD_BYTES;
            fits
        };
        &rest[..rest.iter().take_while(fits).count()]
    }
}
