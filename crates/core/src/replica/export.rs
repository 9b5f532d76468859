//! What the operator's export needs besides the messages on disk.

use super::Replica;
use crate::chat::features::room::export::ExportStep;
use crate::types::id::RoomId;

impl Replica {
    /// The first room or direct conversation after this one, including private ones.
    pub fn export_step(&self, after: Option<RoomId>) -> ExportStep {
        let rooms = &self.chat.rooms;
        let room = rooms.rooms().map(|(room, _)| room).find(|room| Some(*room) > after);
        let next = room.into_iter().chain(rooms.direct_after(after)).min();
        ExportStep::new(self.node.config.me.cluster, rooms, next)
    }
}
