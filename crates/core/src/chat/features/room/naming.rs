//! Creating, renaming, deleting and finding rooms by name.
//!
//! A renamed room keeps its ID and is still found by its old names; `chat/state/naming.rs` resolves
//! them. Each name is a separate register, so both of two concurrent renames find the room. Names
//! and deletion markers are never erased, because a server that missed them would resurrect the
//! room.
//!
//! Deleting a room requires all servers to be linked, so that nobody keeps posting in it unaware.
//! Messages sent elsewhere at that moment are deleted too, because the retention cutoff is set
//! slightly ahead of all clocks. The name is unavailable until that time has passed, or an
//! in-flight message would recreate the room.

pub use chatty_protocol::features::room::naming::{
    DELETED_REASON, DeleteRoom, FindRoom, MakeRoom, NAMES_MAX, RenameRoom,
};

use crate::bugs::bug;
use crate::chat::access::{Permission, Scope};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::ROOM;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::{Rank, RoomCreate};
use crate::types::id::RoomId;
use crate::types::strings::name::{composed, fold};
use crate::wire::session::{ErrorReason, validate_room};

pub(crate) use crate::chat::state::rules::{is_name, name_subkey};

/// The room that currently has this name.
fn room_named(context: &RequestContext<'_>, name: &str) -> Option<RoomId> {
    let state = context.state();
    let room = state.find(name)?;
    // A renamed room is also found by its former names.
    let current_name = state.name(room)?;
    (fold(current_name) == fold(name)).then_some(room)
}

/// Checks that a room can take this name.
fn check_new(context: &RequestContext<'_>, name: &str) -> Result<(), Refusal> {
    // `is_free` catches a room of this name that someone else is creating right now.
    if room_named(context, name).is_some() || !context.is_free(context.state().next_id_for(name)) {
        return Err(name_taken(name));
    }
    context.check_name(name)
}

/// How many different names a room has been given by renaming.
fn name_count(context: &RequestContext<'_>, room: RoomId) -> usize {
    context.state().features(ROOM, room).filter(|(subkey, ..)| is_name(*subkey)).count()
}

fn name_taken(name: &str) -> Refusal {
    (
        ErrorReason::NameTaken,
        text!("room-exists", "a room named {name} already exists; choose another name", name),
    )
}

impl FeatureHandler for RenameRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Rename, |request| request.room),
        Audit::One(&[AuditAction::RoomRenamed]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let old_name = context.name_of(self.room)?;
        validate_room(&self.name).map_err(|error| (ErrorReason::Invalid, error))?;
        let name = composed(&self.name);
        if room_named(context, &name) != Some(self.room) {
            check_new(context, &name)?;
        }

        // A server that is behind can't tell whether the write is redundant.
        if old_name != name || !context.is_caught_up() {
            let register = registers::room_name(self.room, name_subkey(&name));
            let is_new_name = !context.state().has(register);
            if is_new_name && name_count(context, self.room) >= NAMES_MAX {
                let reason = text!(
                    "limit-room-names",
                    "{name} has reached the limit of {max} names; reuse \
                                   one of its earlier names",
                    name = old_name,
                    max = NAMES_MAX
                );
                return Err((ErrorReason::Full, reason));
            }
            context.change(register, &name.as_str())?;
        }
        context.done();
        Ok(())
    }
}

fn authorize_deletion(
    request: &DeleteRoom,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let authorized = context.authorize(request.room, Permission::Delete);
    authorized.map_err(|rejection| refusal_for_owner(request, context).unwrap_or(rejection))
}

impl FeatureHandler for DeleteRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Rule("Can delete it, or the owner if it has no members", authorize_deletion),
        Audit::One(&[AuditAction::RoomDeleted]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_all_linked(context)?;
        super::paging::check_room_unused(context.state(), self.room)?;

        // Message IDs use the clock of any server, which may be this far ahead of ours.
        let ahead_ms = context.max_skew_ms().saturating_mul(2);
        let cutoff_ms = context.clock_ms().saturating_add(ahead_ms);
        context.change(registers::room_deletion(self.room), &cutoff_ms)?;
        context.set_cutoff(self.room, cutoff_ms)?;
        context.done();
        Ok(())
    }
}

/// Checks that all servers are linked, so that none keeps using the deleted room.
fn check_all_linked(context: &RequestContext<'_>) -> Result<(), Refusal> {
    if context.is_linked_to_all() || bug!(DeletedAlone) {
        return Ok(());
    }

    let missing: Vec<String> = context.missing_servers().iter().map(ToString::to_string).collect();
    let servers = if missing.is_empty() { "one of them".into() } else { missing.join(", ") };
    let reason = text!(
        "delete-needs-all-servers",
        "deleting a room needs all servers, and {servers} cannot be reached; try again when it is back",
        servers
    );
    Err((ErrorReason::Forbidden, reason))
}

/// The refusal for the cluster's owner about a room that they see in their list but otherwise
/// cannot access. Returns `None` in every other case, where the ordinary refusal applies.
fn refusal_for_owner(request: &DeleteRoom, context: &RequestContext<'_>) -> Option<Refusal> {
    let is_owner = context.require_rank(ChatRank::Owner).is_ok();
    if !is_owner || context.authorize(request.room, Permission::Find).is_ok() {
        return None;
    }

    let name = context.name_of(request.room).ok()?;
    let reason = text!(
        "delete-has-members",
        "{name} still has members; you can delete it once they have left",
        name
    );
    Some((ErrorReason::Forbidden, reason))
}

impl FeatureHandler for MakeRoom {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Rank(ChatRank::Member), Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        validate_room(&self.name).map_err(|error| (ErrorReason::Invalid, error))?;

        // If the requester has founded a room of this name, this may be a retry after a failover.
        let is_already_created = room_named(context, &self.name).is_some_and(|room| {
            context.authorize(room, Permission::Find).is_ok()
                && context.state().rank(room, context.account()) == Rank::Founder
        });
        if !is_already_created {
            check_new(context, &self.name)?;
            context.require_changes_enabled()?;
            let room = context.state().next_id_for(&self.name);
            context.create_room(room, &self.name)?;
        }
        context.done();
        Ok(())
    }

    /// Someone else may have created it first, on a server that was unreachable at the time.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.has_created(&self.name) {
            return Err(name_taken(&self.name));
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for FindRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API.and(Scope::PostingBot),
        Needs::InNamedRoom(Permission::Find, |request| &request.name),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.name)?;
        context.answer_with_room(room);
        Ok(())
    }
}

/// Closes a deleted room for its subscribers.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let by = context.change.nick.clone();
    close_if_deleted(context, by);
}

/// Applies a room's creation. If the room was created on both sides of a partition, a different user may turn out to be
/// the founder. The previous one loses access to a private room that they had open without being a member.
pub(crate) fn created(context: &mut CommitContext<'_, RoomCreate>) {
    let reason = fixed_texts::CLOSED_CREATED_TWICE;
    context.evict_unauthorized(context.event.room, String::new(), reason);
    close_if_deleted(context, String::new());
}

/// Closes the room for everyone if it is deleted. The deletion may arrive before the creation.
fn close_if_deleted<What>(context: &mut CommitContext<'_, What>, by: String) {
    let state = context.state();
    let room = context.event.room;
    let is_created = state.written_by(&RegisterKey::Room(room)).is_some();
    if is_created && state.is_deleted(room) {
        context.close(by, DELETED_REASON);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::state::rules::DELETED;

    #[test]
    fn name_subkeys_are_distinct_from_each_other_and_from_settings() {
        assert_eq!(name_subkey("Caf\u{e9}"), name_subkey("cafe\u{301}"));
        assert_ne!(name_subkey("tea"), name_subkey("tee"));
        assert!(is_name(name_subkey("tea")) && !(1..=3).chain([DELETED, 6]).any(is_name));
        // This is part of the disk format.
        assert_eq!(name_subkey("tea") & 0xffff_ffff, 4);
    }
}
