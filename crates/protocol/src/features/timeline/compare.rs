//! The request with which a client finds out which of its cached messages are out of date, without
//! downloading them again.
//!
//! The client divides its messages into ranges, and sends a [`digest`] of each, like an HTTP entity
//! tag. The server computes the same digests from its disk, and says which differ. So the
//! comparison covers new and late messages, edits, reactions, deletions and expiry.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::session::Line;
use crate::types::id::RoomId;
use crate::types::time::Key;
use crate::types::to_bytes;

/// The first client protocol version with [`CompareMessages`].
pub const COMPARE_SINCE: u16 = 7;
/// The maximum number of ranges in one request.
pub const RANGES_MAX: usize = 25;
/// The maximum number of timeline entries in a range, including joins and the like. A longer range
/// is reported as changed.
pub const RANGE_ENTRIES_MAX: u32 = 128;

/// Some consecutive messages of a conversation, as a client holds them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MessageRange {
    /// The conversation.
    pub room: RoomId,
    /// The first timeline position that the range includes.
    pub from: Key,
    /// The position before which the range ends. With `None`, it ends with the newest message.
    pub before: Option<Key>,
    /// Whether the range includes the replies that are shown only in their threads.
    pub has_threads: bool,
    /// The [`digest`] of the client's copy of these messages.
    pub digest: u64,
}

/// Asks which ranges of cached messages differ from the server's. A range that the user can't read
/// is reported as changed.
///
/// - Response: `ChangedRanges` (159), then `Done`.
#[request(245, Reads, response = ChangedRanges)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CompareMessages {
    /// The ranges to compare, at most [`RANGES_MAX`].
    pub ranges: Vec<MessageRange>,
}

/// The response to [`CompareMessages`].
#[update(159)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ChangedRanges {
    /// For each range of the request, whether it differs.
    pub is_changed: Vec<bool>,
}

/// Hashes the messages among some timeline entries, which must be given oldest first. The result is
/// the first eight bytes of the BLAKE3 hash of the encoded messages, as a little-endian number.
pub fn digest<'a>(lines: impl IntoIterator<Item = &'a Line>) -> u64 {
    let mut hasher = blake3::Hasher::new();
    // Only a message has an identity. Other entries, such as joins, are left out.
    for message in lines.into_iter().filter(|line| line.identity().is_some()) {
        hasher.update(&to_bytes(message));
    }

    let mut hash_prefix = [0; 8];
    hasher.finalize_xof().fill(&mut hash_prefix);
    u64::from_le_bytes(hash_prefix)
}
