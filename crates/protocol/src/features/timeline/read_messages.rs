//! The request that reads a [`Selection`] of a conversation's messages, such as the messages that
//! others quote, the replies in a thread, or the messages that follow a linked one.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::message::MessageUpdate;
use crate::wire::session::Page;

pub use crate::types::selection::Selection;

/// The maximum number of messages in [`Selection::These`].
pub const SELECTED_MAX: usize = 100;

/// Requests selected messages of a room or a direct conversation.
///
/// - Response: A `MessageUpdate` (30) for each requested message that was deleted, then a `Page`.
#[request(49, Reads, response = Page, also = MessageUpdate)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadMessages {
    /// The conversation.
    pub room: RoomId,
    /// Which of the conversation's messages to read.
    pub selection: Selection,
}
