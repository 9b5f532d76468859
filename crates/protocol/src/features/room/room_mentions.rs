//! Who can mention a whole room with `@channel` or `@here`.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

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
#[request(128, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetRoomMentions {
    /// The new rule.
    pub rule: RoomMentionRule,
}
