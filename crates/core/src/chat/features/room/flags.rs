//! Sets a room's two on/off properties, and builds the updates and audit entries about them. One
//! says that the room is archived, and the other that only moderators can mention everyone with
//! `@channel`. This file calls them *flags*. They are unrelated to a user's flags on messages.
//!
//! `chat::access` enforces the flags for requests only. So whatever another server has accepted is
//! kept, and an import can write to an archived room.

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
            // A webhook that pages people must stay able to post its alerts.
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

/// Writes a flag unless that is redundant, and responds.
fn set(context: &mut RequestContext<'_>, flag: TypedKey<bool>, is_on: bool) -> Result<(), Refusal> {
    // A value that this version can't decode counts as the opposite of the new one, so that it is
    // always replaced. A flag that was never written is off.
    let if_undecodable = !is_on;
    let was_on = context.state().get_or(flag, if_undecodable).unwrap_or(false);

    // Until this server has caught up with what the requester saw elsewhere, `was_on` may be stale.
    if was_on != is_on || !context.is_caught_up() {
        context.change(flag, &is_on)?;
    }
    context.done();
    Ok(())
}

/// The updates for sessions that have the room open: the rule for mentions, followed by the
/// [`member_updates`]. A flag that was never written has no update.
pub(crate) fn subscriber_updates(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = RawUpdate> {
    let mention_rule = state
        .get(registers::room_mentions_restricted(room))
        .map(|is_restricted| RoomMentionRule::new(room, is_restricted).to_raw());
    mention_rule.into_iter().chain(member_updates(state, room))
}

/// The updates that a room's members receive with their conversation lists: whether the room is
/// archived, and the section under which clients list it. Each is left out if it was never written.
pub(crate) fn member_updates(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = RawUpdate> {
    // A value that this version can't decode counts as archived.
    let archive_status = state
        .get_or(registers::archived(room), true)
        .map(|is_archived| ArchiveStatus::new(room, is_archived).to_raw());
    let section = state
        .get(registers::section(room))
        .map(|name| RoomSection::new(room, name.to_owned()).to_raw());
    archive_status.into_iter().chain(section)
}

/// The audit log's action and detail text for a change, or `None` if the change sets no flag.
pub(crate) fn audit_entry(room: RoomId, change: &Change) -> Option<(AuditAction, &'static str)> {
    match change.feature {
        registers::ARCHIVED => {
            let is_archived: bool = registers::archived(room).decode(&change.value)?;
            let action =
                if is_archived { AuditAction::RoomArchived } else { AuditAction::RoomUnarchived };
            Some((action, ""))
        }
        registers::ROOM_MENTIONS => {
            let is_restricted: bool =
                registers::room_mentions_restricted(room).decode(&change.value)?;
            let detail = if is_restricted { "@channel = moderators" } else { "@channel = all" };
            Some((AuditAction::RoomAccessChanged, detail))
        }
        _ => None,
    }
}
