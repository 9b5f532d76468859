//! Transfers a room to a new founder.
//!
//! `TransferRoom` names the new founder, and the previous founder remains a moderator. When a
//! founder's account is deleted or made an external member, each of their rooms goes to an *heir*
//! instead: the member whom `next_founder` picks.

pub use chatty_protocol::features::moderation::transfer::TransferRoom;

use super::roles::set_rank;
use crate::chat::access::{Permission, is_removed};
use crate::chat::author::Author;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

impl FeatureHandler for TransferRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::HandOver, |request| request.room),
        Audit::One(&[AuditAction::RoomTransferred]),
    );
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        TextField::user(&self.to).into_iter().collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let new_founder = context.resolve_user(&self.to)?;

        // Compare with the founder and not with the requester, because the cluster's owner can
        // transfer a room to themselves. A server that is behind may have an outdated founder.
        let is_founder_already = context.state().founder(self.room) == Some(new_founder);
        if is_founder_already && context.is_caught_up() {
            context.done();
            return Ok(());
        }

        if !context.state().is_member(self.room, new_founder) {
            let nick = context.nick_of(new_founder);
            let name = context.name_of(self.room)?;
            let reason = text!(
                "transfer-non-member",
                "{nick} is not a member of {name}; they must join it first",
                nick,
                name
            );
            return Err((ErrorReason::PersonNotIn, reason));
        }

        // A transfer takes two writes. Check now that all servers are new enough for the second, so
        // that the first is not written alone.
        context.require_changes_enabled()?;

        // The rank shows the transfer to the room, and keeps the user a moderator after a later
        // transfer. It is written first, so that a retry after a crash can tell from the founder
        // register whether the transfer is complete.
        set_rank(context, self.room, new_founder, Rank::Founder)?;
        context.change(registers::founder(self.room), &new_founder)?;
        context.done();
        Ok(())
    }

    /// Completes the writes of a server that crashed half-way.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.has_written(&registers::founder(self.room).raw()) {
            context.done();
            return Ok(());
        }
        self.execute(context)
    }
}

/// Transfers the rooms of a founder who is about to become an external member. As when a founder
/// leaves, each transfer is shown in its room and recorded in the audit log.
pub(crate) fn transfer_to_heirs(
    context: &mut RequestContext<'_>,
    founder: AccountId,
) -> Result<(), Refusal> {
    for Inheritance { room, heir, .. } in inheritances(context, founder) {
        let draft = Draft::new(AuditAction::RoomTransferred, context.account());
        context.audit(draft.room(room).target(heir));
        context.transfer_as(founder, room, heir)?;
    }
    Ok(())
}

/// Transfers those rooms of a founder whose heir was chosen only because a member with a better
/// claim is inactive.
pub(crate) fn skip_inactive_heirs(
    context: &mut RequestContext<'_>,
    founder: AccountId,
) -> Result<(), Refusal> {
    for Inheritance { room, heir, skips_inactive_member } in inheritances(context, founder) {
        if skips_inactive_member {
            context.change_as(Author::without_session(founder), registers::founder(room), &heir)?;
        }
    }
    Ok(())
}

/// A room, and the member who gets it from its founder.
struct Inheritance {
    room: RoomId,
    heir: AccountId,
    /// Whether a member with a better claim is inactive.
    skips_inactive_member: bool,
}

/// Each of a founder's rooms that has an active heir. Suspended and deleted accounts are inactive,
/// and so are visitors, who have no account.
fn inheritances(context: &RequestContext<'_>, founder: AccountId) -> Vec<Inheritance> {
    let state = context.state();
    let is_inactive =
        |member| is_removed(state, context.clock_ms(), member) || state.is_visitor(member);

    let founded_rooms = state.rooms().filter(|(room, _)| state.founder(*room) == Some(founder));
    founded_rooms
        .filter_map(|(room, _)| {
            // `next_founder` ranks last the members for whom its closure returns `true`, but still
            // picks one of them if there is nobody else.
            let first_in_line = state.next_founder(room, |member| state.is_visitor(member))?;
            let heir = state.next_founder(room, is_inactive).filter(|heir| !is_inactive(*heir))?;
            Some(Inheritance { room, heir, skips_inactive_member: heir != first_in_line })
        })
        .collect()
}
