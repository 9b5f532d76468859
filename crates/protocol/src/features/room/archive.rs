//! Archiving a room, which makes it read-only and keeps its members and history. [`crate::chat::access`] enforces it
//! for requests, so whatever another server has accepted is kept, and an import can write to an archived room.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::id::RoomId;
use crate::types::translatable::Text;

/// Archives or unarchives a room, as a moderator.
#[request(142, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetArchived {
    /// The room.
    pub room: RoomId,
    /// Its new state.
    pub is_archived: bool,
}

/// Whether a room is archived. If it ever was, this is sent to its subscribers and its members' followers.
#[update(92)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ArchiveStatus {
    /// The room.
    pub room: RoomId,
    /// Whether it is archived.
    pub is_archived: bool,
}

/// Why nobody can post in an archived room.
pub fn archived_reason() -> Text {
    text!("rooms-archived", "this room is archived; a moderator can unarchive it")
}
