//! Who can mention a whole room with `@channel` or `@here`.

use serde::{Deserialize, Serialize};

use crate::chat::access::Permission;
use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost};
use crate::chat::register_kinds::ROOM_MENTIONS;
use crate::chat::rooms::Rooms;
use crate::types::event::Merge;
use crate::types::id::RoomId;

/// A room's rule. It is sent to the room's subscribers once it has been set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RoomMentionRule {
    /// The room.
    pub room: RoomId,
    /// Whether only moderators can. From others, these words are ordinary text.
    pub is_restricted: bool,
}

impl RoomMentionRule {
    /// Creates the rule.
    pub const fn new(room: RoomId, is_restricted: bool) -> Self {
        Self { room, is_restricted }
    }

    /// A room's rule, if it was ever set.
    pub(crate) fn of(rooms: &Rooms, room: RoomId) -> Option<Self> {
        let (value, _) = rooms.feature(ROOM_MENTIONS, room, 0)?;
        Some(Self::new(room, postcard::from_bytes(value).ok()?))
    }
}

impl Tell for RoomMentionRule {}

/// Changes a room's rule, as a moderator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SetRoomMentions {
    /// The new rule.
    pub rule: RoomMentionRule,
}

impl SetRoomMentions {
    /// Creates the request.
    pub const fn new(rule: RoomMentionRule) -> Self {
        Self { rule }
    }
}

impl Feature for SetRoomMentions {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for SetRoomMentions {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let RoomMentionRule { room, is_restricted } = self.rule;
        context.authorize(room, Permission::SetRoom)?;
        let current = RoomMentionRule::of(context.rooms(), room).is_some_and(|it| it.is_restricted);
        if current != is_restricted || !context.is_caught_up() {
            context.change(ROOM_MENTIONS, room, 0, Merge::Last, &is_restricted)?;
        }
        context.done();
        Ok(())
    }
}
