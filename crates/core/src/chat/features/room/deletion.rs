//! Deletes a room.
//!
//! A room can only be deleted while this server has links to all others, so that nobody keeps
//! posting in it unaware. The deletion writes a marker and a *retention cutoff*, which erases all
//! messages up to a given time. That time is slightly ahead of all clocks, so messages that are
//! being sent elsewhere at that moment are deleted too. The name is unavailable until that time has
//! passed, because a message in flight would otherwise recreate the room.
//!
//! If some server hasn't heard of the room, it may have a private room of the same name, which must
//! outlive this deletion. The cutoff then waits: see `history/deleted_creations.rs`.

use chatty_protocol::features::room::naming::DeleteRoom;

use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::text;
use crate::types::audit::AuditAction;
use crate::wire::session::ErrorReason;

/// Checks that the requester can delete the room. The cluster's owner gets a more helpful refusal.
fn authorize_deletion(
    request: &DeleteRoom,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let authorized = context.authorize(request.room, Permission::Delete);
    authorized.map_err(|refusal| refusal_for_owner(request, context).unwrap_or(refusal))
}

impl FeatureHandler for DeleteRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Rule("Can delete it, or the owner if it has no full members", authorize_deletion),
        Audit::One(&[AuditAction::RoomDeleted]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_all_linked(context)?;
        // A webhook that pages people must stay able to post its alerts.
        super::paging::check_room_unused(context.state(), self.room)?;

        context.mark_creation(self.room)?;
        let is_contested = context.is_creation_unknown_elsewhere(self.room);
        if is_contested {
            context.yield_private_creations(self.room)?;
        }

        // The cutoff applies to the time in a message's ID. That can come from any server's clock,
        // which may be this far ahead of ours.
        let ahead_ms = context.max_skew_ms().saturating_mul(2);
        let cutoff_ms = context.clock_ms().saturating_add(ahead_ms);
        context.change(registers::room_deletion(self.room), &cutoff_ms)?;

        // The cutoff can't be undone. If it has to wait, `history/contested.rs` writes it.
        if !is_contested && !context.may_write_become_void(self.room) {
            context.set_cutoff(self.room, cutoff_ms)?;
        }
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

/// The cluster's owner sees every room in their list, but can delete a room to which they have no
/// access only once it has no full members. Returns the refusal that says so, or `None` if the
/// requester is someone else or has access.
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
