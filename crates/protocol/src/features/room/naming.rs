//! Creating, renaming, deleting and finding rooms by name.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::wire::session::RoomList;

/// The maximum number of names that a room can ever have besides its original one.
pub const NAMES_MAX: usize = 64;
/// The reason given to a room's members when it is deleted.
pub const DELETED_REASON: &str = "the room was deleted";

/// Renames a room. Each old name finds it until another room takes that name.
#[request(23, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenameRoom {
    /// The room.
    pub room: RoomId,
    /// The new name.
    pub name: String,
}

/// Deletes a room and all its messages. Using its name later creates a different room.
#[request(11, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteRoom {
    /// The room.
    pub room: RoomId,
}

/// Creates a room, even if the name is an old name of another room.
#[request(26, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MakeRoom {
    /// Its name.
    pub name: String,
}

/// Looks up a room by name. Answered by a [`RoomList`](crate::wire::session::RoomList) with one
/// entry.
#[request(27, Reads, response = RoomList)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FindRoom {
    /// The name, in any spelling.
    pub name: String,
}
