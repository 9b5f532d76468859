//! The requests with which a user records what they have seen, followed, saved or marked as unread.
//! Each such record is a private *flag*.
//!
//! Two things track what a user has read. A conversation's *read marker* determines its unread
//! count. The user's [Activity](super::activity) lists their mentions and the threads that they
//! follow, and each *item* of that list stays unread until a flag says that it was seen.
//!
//! The requests are declared as `Reads` although they write, because they are harmless to repeat.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::message::MessageRef;
use crate::types::time::Key;

/// The maximum number of changes in one request.
pub const CHANGES_MAX: usize = 100;

/// Changes the user's flags on messages in one conversation. It also succeeds for messages that are
/// gone.
///
/// - Response: `Done`.
// Of two conflicting flags, the one whose request has the greater `mid` wins. A retry has the same
// `mid` as the first attempt, so it can't undo a later change.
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
    /// The user has seen or dismissed this message. It is an unread item of their Activity, or a
    /// thread's reply that is also shown in the room.
    Seen(MessageRef),
    /// The user has read the thread of this message up to this position. That covers only the
    /// replies that the server has now. Mentions among them stay unread until they are
    /// [seen](Self::Seen).
    ThreadRead(MessageRef, Key),
    /// Follows the thread of this message (`true`), or unfollows it (`false`).
    Follow(MessageRef, bool),
    /// Saves this message for later (`true`), or removes it from the saved ones (`false`).
    Save(MessageRef, bool),
    /// Marks the conversation as unread from this message on.
    MarkUnread(MessageRef),
    /// Undoes [`Self::MarkUnread`], because the user has read the conversation again.
    ClearUnread,
}

/// Marks the user's Activity, one conversation or everything as read. It covers the messages that
/// the server has now.
///
/// - Response: `Done`.
#[request(123, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MarkAllRead {
    /// All items in Activity. Rooms keep their unread messages.
    Activity,
    /// One conversation, with its Activity items and threads.
    Conversation(RoomId),
    /// All conversations, with their Activity items and threads.
    Everything,
}

/// Advances read markers like [`Mark`](crate::features::Mark), but does not mark Activity items as
/// seen. It is for clients that report each item with [`FlagChange::Seen`].
///
/// - Response: `Done`.
#[request(124, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MarkPosition {
    /// The conversation and position of each timeline entry that was displayed, for at most
    /// [`MARKS_MAX`](crate::wire::session::MARKS_MAX) entries.
    pub shown: Vec<(RoomId, Key)>,
}
