//! What a user has seen, follows, saved or marked as unread.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::message::MessageRef;
use crate::types::time::Key;

/// The maximum number of changes in one request.
pub const CHANGES_MAX: usize = 100;

/// Changes flags in one conversation. It succeeds for messages that are gone.
///
/// - Response: `Done`.
// Flags merge by the request's ID, so a retry changes nothing and needs no deduplication.
#[request(122, Reads, follows_messages)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetFlags {
    /// The conversation.
    pub room: RoomId,
    /// Up to [`CHANGES_MAX`] changes.
    pub changes: Vec<FlagChange>,
}

/// One change of [`SetFlags`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FlagChange {
    /// The user has seen or dismissed this message: an unread item, or a reply that is also in the room.
    Seen(MessageRef),
    /// The user has read the thread of this message, as far as the server has it, up to this position. Mentions in it
    /// stay unread until they are [seen](Self::Seen).
    ThreadRead(MessageRef, Key),
    /// Follows or unfollows the thread of this message.
    Follow(MessageRef, bool),
    /// Saves a message for later, or removes it from the saved ones.
    Save(MessageRef, bool),
    /// Marks the conversation as unread from this message on.
    MarkUnread(MessageRef),
    /// Undoes that, because the user has read the conversation again.
    ClearUnread,
}

/// Marks everything that the server has now as read.
///
/// - Response: `Done`.
#[request(123, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MarkAllRead {
    /// All items in Activity. Rooms keep their unread messages.
    Activity,
    /// One conversation, with its items and threads.
    Conversation(RoomId),
    /// All conversations, with their items and threads.
    Everything,
}

/// Advances read markers like [`Mark`](crate::features::Mark), but leaves Activity alone. It is for clients that
/// report each item with [`FlagChange::Seen`].
///
/// - Response: `Done`.
#[request(124, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MarkPosition {
    /// The rooms and keys of entries that were displayed, up to [`MARKS_MAX`](crate::wire::session::MARKS_MAX).
    pub shown: Vec<(RoomId, Key)>,
}
