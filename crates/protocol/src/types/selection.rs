//! A [`Selection`] says which of a room's messages a client wants to read. It is part of the
//! request in `features/timeline/read_messages.rs`.
//!
//! The server answers with a *page*: the selected messages, oldest first, and a flag called `more`.
//! If a selection goes forwards or backwards from a position, `more` says whether there are further
//! messages in that direction. A *position* is a [`Key`] in the room's timeline.
//!
//! A *thread-only* reply is shown in its thread, but not among the room's other messages. The
//! variants whose names start with `Room` leave such replies out, and so does `FirstUnread`.

use serde::{Deserialize, Serialize};

use super::id::{AccountId, Mid};
use super::message::MessageRef;
use super::time::Key;
use super::vector::Vector;

/// Which of a room's messages to read.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Selection {
    /// The listed messages. For each one that was deleted, the server sends an update before the
    /// page.
    These(Vec<MessageRef>),
    /// The messages with this ID, by any author.
    WithId(Mid),
    /// The oldest messages after a position, including thread-only replies.
    After {
        /// The position after which to read.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// The newest replies in a thread.
    Thread {
        /// The thread's first message, which is not included.
        root: MessageRef,
        /// Selects only replies before this position. `None` starts from the newest reply.
        before: Option<Key>,
        /// The maximum number of replies.
        limit: u32,
    },
    /// The newest messages before a position, without thread-only replies. If a thread's first
    /// message is gone, the thread's first reply is included in its place.
    RoomBefore {
        /// The position before which to read.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// Like [`Self::RoomBefore`], for the oldest messages after a position.
    RoomAfter {
        /// The position after which to read.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// Like [`Self::RoomAfter`], but the page starts with the first unread message, however far
    /// back that is. The page is empty if nothing is unread.
    FirstUnread {
        /// The user who reads. Their own messages never count as unread.
        reader: AccountId,
        /// Everything up to this position counts as read. See
        /// [`ReadUpto::since`](crate::features::timeline::conversations::ReadUpto::since).
        since: Key,
        /// The events that the reader has seen, which count as read too.
        seen: Vector,
        /// The maximum number of messages.
        limit: u32,
    },
    /// The newest messages before a position, including thread-only replies.
    Before {
        /// The position before which to read.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// The messages whose IDs are in the range from the first ID to the second, inclusive. An ID
    /// begins with a time, and both IDs must have the same millisecond.
    WithIds(Mid, Mid),
}
