//! Requests that create, rename, delete and find rooms by name.
//!
//! A renamed room keeps its ID. Its former names still lead to it, until another room takes them.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;
use crate::wire::session::RoomList;

/// The maximum number of names that a room can ever have besides its original one.
pub const NAMES_MAX: usize = 64;
/// The reason given to a room's members when it is deleted.
pub const DELETED_REASON: &str = "the room was deleted";

/// Renames a room. Each former name still leads to the room, until another room takes that name.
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

/// Creates a room. The name may be a former name of another room, but not a current one.
#[request(26, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MakeRoom {
    /// The new room's name.
    pub name: String,
}

/// Looks up a room by name. The response is a [`RoomList`] with one entry.
#[request(27, Reads, response = RoomList)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FindRoom {
    /// A current or former name of the room. Differences such as case are ignored.
    pub name: String,
}
