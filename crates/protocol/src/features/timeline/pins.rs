//! Pinned messages, which a room's moderators keep visible to everyone.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::MessageRef;
use crate::wire::session::Page;

/// The maximum number of messages pinned in a room at once. All of them fit in the one page that
/// users see on arrival.
pub const PINS_MAX: usize = 25;

/// Pins or unpins a message.
#[request(1, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    /// The room.
    pub room: RoomId,
    /// The message's sender.
    pub author: AccountId,
    /// The message's ID.
    pub line: Mid,
    /// Whether to pin or unpin it.
    pub place: Place,
}

/// Whether a message is pinned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// Pinned.
    Up,
    /// Not pinned.
    Down,
}

/// Requests a room's pinned messages. Answered by a page.
#[request(2, Reads, response = Page)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListPins {
    /// The room.
    pub room: RoomId,
}

/// A room's pin count. Sent to its subscribers initially and on each change.
#[update(5)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PinCount {
    /// The room.
    pub room: RoomId,
    /// The number of pinned messages.
    pub lines: u16,
}

/// Which of a room's messages are pinned. It accompanies [`PinCount`] once the room has had a pin.
#[update(98)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PinnedMessages {
    /// The room.
    pub room: RoomId,
    /// The messages.
    pub messages: Vec<MessageRef>,
}
