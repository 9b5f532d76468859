//! The kinds of item in a user's Activity.

use serde::{Deserialize, Serialize};

/// Why a message is in a user's Activity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ActivityKind {
    /// It asks them for an acknowledgement.
    Urgent,
    /// It mentions them.
    Mention,
    /// It mentions the whole room.
    RoomMention,
    /// It starts a thread that they follow, in which others have replied.
    Thread,
    /// They saved it.
    Saved,
}

/// Which items to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ActivityFilter {
    /// Mentions and threads.
    #[default]
    All,
    /// Those that are unread.
    Unread,
    /// Mentions of any kind.
    Mentions,
    /// Threads.
    Threads,
    /// Saved messages.
    Saved,
}
