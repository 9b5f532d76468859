//! Reads particular messages of a conversation: quotes, threads, links and what follows them.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::types::message::MessageUpdate;
use crate::wire::session::Page;

pub use crate::types::selection::Selection;

/// The maximum number of messages in [`Selection::These`].
pub const SELECTED_MAX: usize = 100;

/// Requests messages of a room or a direct conversation. Answered by a page.
///
/// - Response: `Page`, after update 30 for each deleted message that was requested.
#[request(49, Reads, response = Page, also = MessageUpdate)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadMessages {
    /// The conversation.
    pub room: RoomId,
    /// Which of its messages.
    pub selection: Selection,
}
