//! Transfers a room to a new founder. The previous founder remains a moderator.

pub use chatty_protocol::features::moderation::transfer::TransferRoom;

use super::roles::set_rank;
use crate::chat::access::{Permission, is_removed};
use crate::chat::author::Author;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

/// The register that holds the room's founder.
fn founder_register(request: &TransferRoom) -> RegisterKey {
    registers::founder(request.room).raw()
}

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
        let account = context.resolve_user(&self.to)?;
        // The cluster's owner can transfer a room to themselves.
        if context.state().founder(self.room) != Some(account) || !context.is_caught_up() {
            if !context.state().is_member(self.room, account) {
                let nick = context.nick_of(account);
                let name = context.name_of(self.room)?;
                let reason = text!(
                    "transfer-non-member",
                    "{nick} is not a member of {name}; they must join it first",
                    nick,
                    name
                );
                return Err((ErrorReason::PersonNotIn, reason));
            }

            // Both are written, or neither.
            context.require_changes_enabled()?;
            // The role makes the transfer visible, and keeps the user a moderator after a later
            // transfer. It is written first, because the server may crash in between.
            set_rank(context, self.room, account, Rank::Founder)?;
            context.change(registers::founder(self.room), &account)?;
        }
        context.done();
        Ok(())
    }

    /// Completes the writes of a server that crashed half-way.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.has_written(&founder_register(self)) {
            context.done();
            return Ok(());
        }
        self.execute(context)
    }
}

/// Transfers a founder's rooms to their active heirs. `is_needed` is given whether a room's heir skips an inactive member.
pub(crate) fn transfer_to_heirs(
    context: &mut RequestContext<'_>,
    founder: AccountId,
    is_needed: impl Fn(bool) -> bool,
) -> Result<(), Refusal> {
    let state = context.state();
    let is_inactive =
        |member| is_removed(state, context.clock_ms(), member) || state.is_visitor(member);
    let founded = state.rooms().filter(|(room, _)| state.founder(*room) == Some(founder));
    let transfers: Vec<_> = founded
        .filter_map(|(room, _)| {
            let first = state.next_founder(room, |member| state.is_visitor(member))?;
            let heir = state.next_founder(room, is_inactive).filter(|heir| !is_inactive(*heir))?;
            is_needed(heir != first).then_some((room, heir))
        })
        .collect();

    for (room, heir) in transfers {
        context.change_as(Author::without_session(founder), registers::founder(room), &heir)?;
    }
    Ok(())
}
