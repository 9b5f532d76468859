//! Splitting a long list into items that fit into frames.

use crate::wire::session::{Participant, RoomDigest, RoomInfo};

/// The maximum size of one item's entries, in bytes. Longer lists continue in further items. A
/// frame holds 1 MiB, and a status also carries a vector.
const LIST_BYTES_MAX: usize = 256 * 1024;

/// An entry of a list.
pub(crate) trait ListEntry {
    /// An upper bound on its encoded size, in bytes.
    fn bytes(&self) -> usize;
}

/// The size of an entry in bytes, excluding its strings.
const ENTRY_BYTES: usize = 64;

impl ListEntry for RoomInfo {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.name.len() + self.topic.len()
    }
}

impl ListEntry for RoomDigest {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.room.len()
    }
}

impl ListEntry for Participant {
    fn bytes(&self) -> usize {
        ENTRY_BYTES
            + self.nick.len()
            + self.servers.iter().map(|s| 1 + s.as_str().len()).sum::<usize>()
    }
}

/// Splits a list into at least one chunk, each fitting a frame and paired with whether more follow.
pub(crate) fn split_into_chunks<T: ListEntry>(list: Vec<T>) -> Vec<(Vec<T>, bool)> {
    let mut pieces = vec![(Vec::new(), false)];
    let mut bytes = 0;
    for entry in list {
        bytes += entry.bytes();
        if let Some((last, more)) = pieces.last_mut() {
            if bytes <= LIST_BYTES_MAX || last.is_empty() {
                last.push(entry);
                continue;
            }
            *more = true;
        }
        bytes = entry.bytes();
        pieces.push((vec![entry], false));
    }
    pieces
}
