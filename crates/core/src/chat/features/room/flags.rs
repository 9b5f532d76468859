//! Properties of a room that are on or off. [`crate::chat::access`] enforces them for requests, so whatever another
//! server has accepted is kept, and an import can write to an archived room.

pub use chatty_protocol::features::room::flags::{
    ArchiveStatus, RoomMentionRule, SetArchived, SetRoomMentions,
};

use super::section::RoomSection;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers::{self, TypedKey};
use crate::chat::state::ReplicatedState;
use crate::types::audit::AuditAction;
use crate::types::event::Change;
use crate::types::id::RoomId;
use crate::wire::session::RawUpdate;

impl FeatureHandler for SetArchived {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Archive, |request| request.room),
        Audit::One(&[AuditAction::RoomArchived, AuditAction::RoomUnarchived]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.is_archived {
            super::paging::check_room_unused(context.state(), self.room)?;
        }
        set(context, registers::archived(self.room), self.is_archived)
    }
}

impl FeatureHandler for SetRoomMentions {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::SetRoom, |request| request.rule.room),
        Audit::One(&[AuditAction::RoomAccessChanged]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let RoomMentionRule { room, is_restricted, .. } = self.rule;
        set(context, registers::room_mentions_restricted(room), is_restricted)
    }
}

fn set(context: &mut RequestContext<'_>, flag: TypedKey<bool>, is_on: bool) -> Result<(), Refusal> {
    // A value that this version can't decode is always replaced.
    let was_on = context.state().get_or(flag, !is_on).unwrap_or(false);
    if was_on != is_on || !context.is_caught_up() {
        context.change(flag, &is_on)?;
    }
    context.done();
    Ok(())
}

/// The flags that a room's subscribers receive, if they were ever set.
pub(crate) fn subscriber_updates(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = RawUpdate> {
    let mentions = state.get(registers::room_mentions_restricted(room));
    let mentions = mentions.map(|is_restricted| RoomMentionRule::new(room, is_restricted).to_raw());
    mentions.into_iter().chain(member_updates(state, room))
}

/// The flags and the section, which its members also receive with their conversation lists.
pub(crate) fn member_updates(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = RawUpdate> {
    let archived = state.get_or(registers::archived(room), true);
    let section = state
        .get(registers::section(room))
        .map(|name| RoomSection::new(room, name.to_owned()).to_raw());
    archived
        .map(|is_archived| ArchiveStatus::new(room, is_archived).to_raw())
        .into_iter()
        .chain(section)
}

/// The audit log's action and detail for a change, if it sets a flag.
pub(crate) fn audit_entry(room: RoomId, change: &Change) -> Option<(AuditAction, &'static str)> {
    let (flag, on, off) = match change.feature {
        registers::ARCHIVED => (
            registers::archived(room),
            (AuditAction::RoomArchived, ""),
            (AuditAction::RoomUnarchived, ""),
        ),
        registers::ROOM_MENTIONS => (
            registers::room_mentions_restricted(room),
            (AuditAction::RoomAccessChanged, "@channel = moderators"),
            (AuditAction::RoomAccessChanged, "@channel = all"),
        ),
        _ => return None,
    };
    Some(if flag.decode(&change.value)? { on } else { off })
}
