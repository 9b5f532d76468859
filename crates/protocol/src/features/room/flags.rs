//! Requests and updates for a room's two on/off properties. They are unrelated to a user's flags on
//! messages.
//!
//! - An *archived* room can be read, but nobody can post in it.
//! - The *mention rule* says whether only moderators can mention the whole room, as `@channel` and
//!   `@here` do.
//!
//! A room's *subscribers* are the sessions that watch its member list, with `WatchMembers`. A
//! session *follows its account* once it has asked for its conversation list, with `FollowAccount`.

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
    /// Whether to archive the room, or to unarchive it.
    pub is_archived: bool,
}

/// Says whether a room is archived. If the room ever was, this update is sent to its subscribers,
/// and to its members' sessions that follow their account.
#[update(92)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ArchiveStatus {
    /// The room.
    pub room: RoomId,
    /// Whether the room is archived now.
    pub is_archived: bool,
}

/// The text that tells a user why they can't post in an archived room.
pub fn archived_reason() -> Text {
    text!("rooms-archived", "this room is archived; a moderator can unarchive it")
}

/// Says who can mention a whole room, as `@channel` does. Once the rule has been set, this update
/// is sent to the room's subscribers.
#[update(75)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RoomMentionRule {
    /// The room.
    pub room: RoomId,
    /// Whether only moderators can mention the whole room. In the messages of others, `@channel`
    /// and the like are then ordinary text.
    pub is_restricted: bool,
}

/// Sets who can mention a whole room, as a moderator.
///
/// - Response: `Done`. The room's subscribers get `RoomMentionRule` (75).
#[request(128, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetRoomMentions {
    /// The room and its new rule.
    pub rule: RoomMentionRule,
}
