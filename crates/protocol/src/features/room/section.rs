//! Setting a room's *section*, a label such as "Projects" by which clients group their lists of
//! rooms.
//!
//! A room's *subscribers* are the sessions that watch its member list, with `WatchMembers`. A
//! session *follows its account* once it has asked for its conversation list, with `FollowAccount`.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// The maximum length of a section's name, in characters.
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

/// A room's section. If the room ever had one, this update is sent to its subscribers, and to its
/// members' sessions that follow their account.
#[update(149)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RoomSection {
    /// The room.
    pub room: RoomId,
    /// The section's name, which is empty if the room is in none. Names that differ only in case
    /// mean the same section.
    pub section: String,
}
