//! Properties of a room that are on or off.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::id::RoomId;
use crate::types::translatable::Text;

/// Archives or unarchives a room, as a moderator.
///
/// - Response: `Done`. The room's members and subscribers get `ArchiveStatus` (92).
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

/// A room's rule. It is sent to the room's subscribers once it has been set.
#[update(75)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RoomMentionRule {
    /// The room.
    pub room: RoomId,
    /// Whether only moderators can. From others, these words are ordinary text.
    pub is_restricted: bool,
}

/// Changes a room's rule, as a moderator.
///
/// - Response: `Done`. The room's subscribers get `RoomMentionRule` (75).
#[request(128, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetRoomMentions {
    /// The new rule.
    pub rule: RoomMentionRule,
}
