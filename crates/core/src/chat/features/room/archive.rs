//! Archiving a room, which makes it read-only and keeps its members and history. [`crate::chat::access`] enforces it
//! for requests, so whatever another server has accepted is kept, and an import can write to an archived room.

use serde::{Deserialize, Serialize};

use crate::chat::access::Permission;
use crate::chat::features::{
    CommitContext, Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost,
};
use crate::chat::register_kinds::ARCHIVED;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::rules::is_archived;
use crate::types::event::Merge;
use crate::types::id::RoomId;

/// Archives or unarchives a room, as a moderator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SetArchived {
    /// The room.
    pub room: RoomId,
    /// Its new state.
    pub is_archived: bool,
}

impl SetArchived {
    /// Creates the request.
    pub const fn new(room: RoomId, is_archived: bool) -> Self {
        Self { room, is_archived }
    }
}

impl Feature for SetArchived {
    const EFFECT: Effect = Effect::Changes;
    const FOLLOWS_MESSAGES: bool = true;
}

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

/// Whether a room is archived. If it ever was, this is sent to its subscribers and its members' followers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ArchiveStatus {
    /// The room.
    pub room: RoomId,
    /// Whether it is archived.
    pub is_archived: bool,
}

impl Tell for ArchiveStatus {}

impl ArchiveStatus {
    /// Creates the update.
    pub const fn new(room: RoomId, is_archived: bool) -> Self {
        Self { room, is_archived }
    }

    pub(crate) fn of(rooms: &Rooms, room: RoomId) -> Option<Self> {
        rooms.feature(ARCHIVED, room, 0).map(|_| Self::new(room, is_archived(rooms, room)))
    }
}

/// Updates the room's members and subscribers.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.changed_for_all();
    context.changed_for_subscribers();
}
