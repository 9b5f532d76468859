//! Who can mention a whole room with `@channel` or `@here`.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost};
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
        context.done();
        Ok(())
    }
}
