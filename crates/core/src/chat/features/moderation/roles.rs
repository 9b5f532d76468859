//! Room roles: the founder, and moderators (ops), who can appoint other moderators.

pub use chatty_protocol::features::moderation::roles::Role;

use crate::chat::access::Permission;
use crate::chat::features::room::modes::resume_moderating;
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::state::account_kinds::Ability;
use crate::chat::state::modes::has_stepped_down;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event;
use crate::types::event::{Body, Rank};
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{ClosedWhy, ErrorReason};

impl FeatureHandler for Role {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InNamedRoom(Permission::Appoint, |request| &request.room),
        Audit::One(&[AuditAction::ModeratorAdded, AuditAction::ModeratorRemoved]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room), TextField::name(&self.nick)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.room)?;
        let account = context.account_named(&self.nick)?;
        let rank = context.state().rank(room, account);
        if self.rank == Rank::Op && has_stepped_down(context.state(), room, account) {
            resume_moderating(context, room)?;
        } else if self.rank == Rank::Founder || rank == Rank::Founder {
            return Err((
                ErrorReason::Invalid,
                text!("founder-role-fixed", "the founder's role can't be changed"),
            ));
        } else if rank != self.rank || !context.is_caught_up() {
            set_rank(context, room, account, self.rank)?;
        }
        context.done();
        Ok(())
    }
}

/// Sets a user's rank, with an event that the room sees.
pub(crate) fn set_rank(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    role: Rank,
) -> Result<(), Refusal> {
    if role > Rank::Member {
        context.require_able(account, Ability::HoldRole)?;
    }
    let nick = context.nick();
    let account_nick = context.nick_of(account);
    let body = Body::Role(event::Role { nick, account, account_nick, role });
    context.write(RegisterKey::Role(room, account), room, &body)
}

/// Updates the user's permissions and the member list. Only a moderator can watch a room with a
/// key that they have left.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Role>) {
    let account = context.change.account;
    let by = context.change.nick.clone();
    let reason = fixed_texts::CLOSED_NOT_MODERATOR.into();
    context.evict(account, &ClosedWhy::Kicked { by, reason });
    context.changed_for(account);
    context.changed_for_subscribers();
    super::reports::on_role_changed(context, account);
    if context.event.room == RoomId::cluster() {
        context.changed_for_devices_of(account);
    }
}
