//! Selections of a room's messages.

use serde::{Deserialize, Serialize};

use super::id::{AccountId, Mid};
use super::message::MessageRef;
use super::time::Key;
use super::vector::Vector;

/// Which of a room's messages to read.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Selection {
    /// These messages. For each deleted one, an update precedes the page.
    These(Vec<MessageRef>),
    /// The messages with this ID, by any author.
    WithId(Mid),
    /// The messages that follow a position. The page's `more` says whether there are newer ones.
    After {
        /// The position.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// The newest replies in a thread. The page's `more` says whether there are older ones.
    Thread {
        /// The thread's first message, which is not included.
        root: MessageRef,
        /// Only replies before this position.
        before: Option<Key>,
        /// The maximum number of replies.
        limit: u32,
    },
    /// The newest messages before a position, without the replies that stay in their thread. If a thread's first
    /// message is gone, its first reply is included, to stand for it. `more` says whether there are older ones.
    RoomBefore {
        /// The position.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// Like [`Self::RoomBefore`], for the messages that follow a position. `more` says whether there are newer ones.
    RoomAfter {
        /// The position.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// Like [`Self::RoomAfter`], starting with the first unread message, however far back it is. The page is empty if
    /// there is none.
    FirstUnread {
        /// The user, whose own messages are read.
        reader: AccountId,
        /// See [`ReadUpto::since`](crate::features::timeline::conversations::ReadUpto::since).
        since: Key,
        /// The events that they have seen.
        seen: Vector,
        /// The maximum number of messages.
        limit: u32,
    },
    /// The newest messages before a position. `more` says whether there are older ones.
    Before {
        /// The position.
        key: Key,
        /// The maximum number of messages.
        limit: u32,
    },
    /// The messages whose IDs are from the first to the second. Both must be of the same millisecond.
    WithIds(Mid, Mid),
}
