//! Archiving a room, which makes it read-only and keeps its members and history. [`crate::chat::access`] enforces it
//! for requests, so whatever another server has accepted is kept, and an import can write to an archived room.

pub use chatty_protocol::features::room::archive::{ArchiveStatus, SetArchived, archived_reason};

use crate::chat::access::Permission;
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::register_kinds::ARCHIVED;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::rules::is_archived;
use crate::types::event::Merge;
use crate::types::id::RoomId;

impl FeatureHandler for SetArchived {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.authorize(self.room, Permission::Archive)?;
        if is_archived(context.rooms(), self.room) != self.is_archived || !context.is_caught_up() {
            context.change(ARCHIVED, self.room, 0, Merge::Last, &self.is_archived)?;
        }
        context.done();
        Ok(())
    }
}

pub(crate) fn archive_status(rooms: &Rooms, room: RoomId) -> Option<ArchiveStatus> {
    rooms.feature(ARCHIVED, room, 0).map(|_| ArchiveStatus::new(room, is_archived(rooms, room)))
}

/// Updates the room's members and subscribers.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.changed_for_all();
    context.changed_for_subscribers();
}
