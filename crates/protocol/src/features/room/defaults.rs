//! Choosing the default rooms, which a new account joins automatically when it first loads its
//! conversation list.
//!
//! A client loads that list with the request `FollowAccount`. Its session is then a *follower*, and
//! also receives [`DefaultRooms`].

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// The maximum number of default rooms.
pub const DEFAULT_ROOMS_MAX: usize = 20;

/// Adds a room to the default rooms or removes it, as an administrator.
///
/// - Response: `Done`. Sessions that follow their account get `DefaultRooms` (93). New accounts
///   join those rooms during `FollowAccount`.
#[request(143, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetDefaultRoom {
    /// The room.
    pub room: RoomId,
    /// Whether the room becomes a default room, or stops being one.
    pub is_default: bool,
}

/// The list of default rooms. If any was ever chosen, sessions that follow their account get this
/// update at the start and after each change.
#[update(93)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DefaultRooms {
    /// The rooms, in the order in which they were chosen.
    pub rooms: Vec<RoomId>,
}
