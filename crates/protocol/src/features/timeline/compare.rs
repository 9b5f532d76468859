//! Tells a client which of its cached messages are out of date, without sending any.
//!
//! The client sends a digest of what it holds, like an HTTP entity tag. The server computes the same digest from its
//! disk, so the comparison covers new and late messages, edits, reactions, deletions and expiry.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::session::Line;
use crate::types::id::RoomId;
use crate::types::time::Key;
use crate::types::to_bytes;

/// The first client protocol version with [`CompareMessages`].
pub const COMPARE_SINCE: u16 = 7;
/// The most ranges in one request.
pub const RANGES_MAX: usize = 25;
/// The most timeline entries in a range, including joins and the like. A longer range counts as changed.
pub const RANGE_ENTRIES_MAX: u32 = 128;

/// Some consecutive messages of a conversation, as a client holds them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MessageRange {
    /// The conversation.
    pub room: RoomId,
    /// The first position that it includes.
    pub from: Key,
    /// The position before which it ends. With `None`, it ends with the newest message.
    pub before: Option<Key>,
    /// Whether it includes the replies that stay in their threads.
    pub has_threads: bool,
    /// The [`digest`] of its messages.
    pub digest: u64,
}

/// Asks which ranges of cached messages differ from the server's. One that the user can't read counts as changed.
///
/// - Response: `ChangedRanges` (159), then `Done`.
#[request(245, Reads, response = ChangedRanges)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CompareMessages {
    /// Up to [`RANGES_MAX`].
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

/// The first eight bytes of the BLAKE3 hash of the encoded messages, oldest first, as a little-endian number. Other
/// timeline entries are left out.
pub fn digest<'a>(lines: impl IntoIterator<Item = &'a Line>) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for message in lines.into_iter().filter(|line| line.identity().is_some()) {
        hasher.update(&to_bytes(message));
    }
    let mut first = [0; 8];
    hasher.finalize_xof().fill(&mut first);
    u64::from_le_bytes(first)
}
