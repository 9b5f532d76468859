//! Requests and updates for pinned messages, which a room's moderators keep visible to everyone.
//!
//! The room's *subscribers*, which are the sessions that watch its member list, are told how many
//! messages are pinned and which ones. [`ListPins`] returns the messages themselves.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::MessageRef;
use crate::wire::session::Page;

/// The maximum number of messages that are pinned in a room at once. All of them fit in one page.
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
    /// Whether to pin the message (`Up`) or to unpin it (`Down`).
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

/// Requests a room's pinned messages. The response is a `Page`.
#[request(2, Reads, response = Page)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListPins {
    /// The room.
    pub room: RoomId,
}

/// The number of a room's pinned messages. This update is sent to the room's subscribers at the
/// start and after each change.
#[update(5)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PinCount {
    /// The room.
    pub room: RoomId,
    /// The number of pinned messages.
    pub lines: u16,
}

/// Says which of a room's messages are pinned. If the room ever had a pin, this update is sent with
/// each [`PinCount`].
#[update(98)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PinnedMessages {
    /// The room.
    pub room: RoomId,
    /// The pinned messages.
    pub messages: Vec<MessageRef>,
}
