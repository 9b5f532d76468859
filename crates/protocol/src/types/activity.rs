//! The kinds of item in a user's *Activity*, and the filters for listing them. Activity is the
//! user's list of the messages that mention them and the threads that they follow. It can also list
//! the messages that they have saved.

use serde::{Deserialize, Serialize};

/// Why a message is in a user's Activity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ActivityKind {
    /// The message is urgent, and asks the user to acknowledge it.
    Urgent,
    /// The message mentions the user.
    Mention,
    /// The message mentions the whole room, as `@channel` does.
    RoomMention,
    /// The message starts a thread that the user follows, and in which others have replied.
    Thread,
    /// The user has saved the message.
    Saved,
}

/// Which items of a user's Activity to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ActivityFilter {
    /// Mentions and threads, but not saved messages.
    #[default]
    All,
    /// The mentions and threads that are unread.
    Unread,
    /// Mentions of the user or of a whole room, including urgent messages.
    Mentions,
    /// The threads that the user follows.
    Threads,
    /// Saved messages.
    Saved,
}
