//! A room's section: a label by which clients group their lists of rooms.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// The longest name of a section.
pub const SECTION_CHARS_MAX: usize = 40;

/// Sets a room's section, as a moderator.
///
/// - Response: `Done`. The room's members and subscribers get `RoomSection` (149).
#[request(229, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetSection {
    /// The room.
    pub room: RoomId,
    /// The section's name. An empty one removes the room from its section.
    pub section: String,
}

/// A room's section. If it ever had one, this is sent to its subscribers and its members' followers.
#[update(149)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RoomSection {
    /// The room.
    pub room: RoomId,
    /// The section's name, which may be empty. Names that differ only in case mean the same section.
    pub section: String,
}
