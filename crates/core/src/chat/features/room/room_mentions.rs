//! Who can mention a whole room with `@channel` or `@here`.

pub use chatty_protocol::features::room::room_mentions::{RoomMentionRule, SetRoomMentions};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::register_kinds::ROOM_MENTIONS;
use crate::chat::rooms::Rooms;
use crate::types::event::Merge;
use crate::types::id::RoomId;

/// A room's rule, if it was ever set.
pub(crate) fn room_mention_rule(rooms: &Rooms, room: RoomId) -> Option<RoomMentionRule> {
    let (value, _) = rooms.feature(ROOM_MENTIONS, room, 0)?;
    Some(RoomMentionRule::new(room, postcard::from_bytes(value).ok()?))
}

impl FeatureHandler for SetRoomMentions {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let RoomMentionRule { room, is_restricted, .. } = self.rule;
        context.authorize(room, Permission::SetRoom)?;
        let current = room_mention_rule(context.rooms(), room).is_some_and(|it| it.is_restricted);
        if current != is_restricted || !context.is_caught_up() {
            context.change(ROOM_MENTIONS, room, 0, Merge::Last, &is_restricted)?;
        }
        context.done();
        Ok(())
    }
}
