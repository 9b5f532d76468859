//! Default rooms, which newcomers join when they first load their conversation list.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// The maximum number of default rooms.
pub const DEFAULT_ROOMS_MAX: usize = 20;

/// Makes a room a default room or an ordinary one, as the owner.
///
/// - Response: `Done`. All followers get `DefaultRooms` (93). Newcomers join them during `FollowAccount`.
#[request(143, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetDefaultRoom {
    /// The room.
    pub room: RoomId,
    /// Its new state.
    pub is_default: bool,
}

/// The default rooms. Once the owner has chosen any, this is sent to all followers initially and on each change.
#[update(93)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DefaultRooms {
    /// The rooms, in the order in which they were chosen.
    pub rooms: Vec<RoomId>,
}
