//! Splits a long list for a client, such as a room's members, into chunks. Each chunk is sent as
//! an item of its own, and is small enough to fit into a frame.

use crate::wire::session::{Participant, RoomDigest, RoomInfo};

/// The maximum size of one chunk's entries, in bytes. It is well below a frame's 1 MiB, because an
/// item may have other fields: a server's status, for example, also carries a vector.
const LIST_BYTES_MAX: usize = 256 * 1024;

/// An entry of a list that can be split into chunks.
pub(crate) trait ListEntry {
    /// An upper bound on the entry's encoded size, in bytes.
    fn bytes(&self) -> usize;
}

/// An upper bound on an entry's size without its strings, in bytes.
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
        // Each server name is preceded by one byte for its length.
        let servers_bytes: usize = self.servers.iter().map(|name| 1 + name.as_str().len()).sum();
        ENTRY_BYTES + self.nick.len() + servers_bytes
    }
}

/// Splits a list into chunks, each paired with `true` if more chunks follow. An empty list gives
/// one empty chunk.
pub(crate) fn split_into_chunks<T: ListEntry>(list: Vec<T>) -> Vec<(Vec<T>, bool)> {
    let mut chunks = Vec::new();
    let mut chunk = Vec::new();
    let mut chunk_bytes = 0;
    for entry in list {
        let entry_bytes = entry.bytes();
        // An entry that exceeds the limit by itself gets a chunk of its own.
        if chunk_bytes + entry_bytes > LIST_BYTES_MAX && !chunk.is_empty() {
            chunks.push((std::mem::take(&mut chunk), true));
            chunk_bytes = 0;
        }
        chunk.push(entry);
        chunk_bytes += entry_bytes;
    }

    chunks.push((chunk, false));
    chunks
}
