//! Kicks a user from a room. They can rejoin, but a private room must admit them again first. A
//! user who posts in a room without being a member can also be kicked.

pub use chatty_protocol::features::moderation::kick::Kick;

use crate::chat::access::{Permission, check_permission, is_founder};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::state::members::has_unused_admission;
use crate::store::register::{Membership, RegisterKey};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event;
use crate::types::event::{Body, Rank};
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{ClosedWhy, ErrorReason, TOPIC_BYTES_MAX};

impl FeatureHandler for Kick {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InNamedRoom(Permission::Kick, |request| &request.room),
        Audit::One(&[AuditAction::UserKicked]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let reason = TextField { what: "reason", text: &self.reason, max: TOPIC_BYTES_MAX };
        vec![TextField::name(&self.room), TextField::name(&self.nick), reason]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.room)?;
        let account = context.account_named(&self.nick)?;
        check_kickable(context, room, account)?;

        // This may be a retry after a failover. A user who was admitted since must still be kicked,
        // or they could join.
        let membership = context.state().membership(room, account);
        let is_kicked = matches!(membership, Some((_, Membership::Kicked { .. })))
            && !has_unused_admission(context.state(), room, account);
        if is_kicked && is_removal_current(context, room, account) {
            context.done();
            return Ok(());
        }

        // A kicked user is told by whom and why, but a user who was never in a private room must
        // not learn of it.
        let finds = check_permission(
            context.state(),
            context.clock_ms(),
            account,
            room,
            None,
            Permission::Find,
        );

        if membership.is_none() && finds.is_err() && context.is_caught_up() {
            let nick = context.nick_of(account);
            let name = context.name_of(room)?;
            return Err((
                ErrorReason::PersonNotIn,
                text!("user-not-in-room", "{nick} is not in {name}", nick, name),
            ));
        }

        let kick = kick_event(context, account, &self.reason);
        context.write(RegisterKey::Member(room, account), room, &Body::Kick(kick.clone()))?;
        context.record_pending_kick(room, kick);
        end_role(context, room, account)?;
        context.done();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Ok(room) = context.room(&self.room)
            && let Ok(account) = context.account_named(&self.nick)
            && let Some((_, Membership::Kicked { .. })) = context.state().membership(room, account)
        {
            complete_removal(context, room, account, &RegisterKey::Member(room, account))?;
        }
        context.done();
        Ok(())
    }
}

/// Whether a user's existing kick or ban can stand for this request. It can't if they have become a moderator since, because
/// the end of that role needs an audit entry.
pub(crate) fn is_removal_current(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> bool {
    context.is_caught_up() && context.state().rank(room, account) != Rank::Op
}

/// Ends a role that is older than the kick or ban in the register `removal`. A server may have crashed between the two writes.
pub(crate) fn complete_removal(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    removal: &RegisterKey,
) -> Result<(), Refusal> {
    let state = context.state();
    if state.winner(&RegisterKey::Role(room, account)) > state.winner(removal) {
        return Ok(());
    }
    end_role(context, room, account)
}

/// Someone who is removed must not come back as a moderator. The removal's audit entry covers this.
/// Call it after the removal, because the first of the two events closes the room and gives the reason.
pub(crate) fn end_role(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    if context.state().rank(room, account) != Rank::Op {
        return Ok(());
    }

    let role = event::Role {
        nick: context.nick(),
        account,
        account_nick: context.nick_of(account),
        role: Rank::Member,
    };

    // The removal has the request's ID.
    context.write_without_id(RegisterKey::Role(room, account), room, &Body::Role(role))
}

/// Builds the event that the room sees.
pub(crate) fn kick_event(
    context: &RequestContext<'_>,
    account: AccountId,
    reason: &str,
) -> event::Kick {
    let nick = context.nick();
    let account_nick = context.nick_of(account);
    event::Kick { nick, account, account_nick, reason: reason.to_string() }
}

/// Removes the user, unless they have rejoined since.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Kick>) {
    let event::Kick { nick, account, reason, .. } = context.change.clone();
    context.evict(account, &ClosedWhy::Kicked { by: nick, reason });
    context.announce_if_member(account);
    context.changed_for(account);
    context.changed_for_subscribers();
}

/// Nobody can kick a room's founder, and users cannot kick themselves.
pub(crate) fn check_kickable(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    if account == context.account() {
        return Err((
            ErrorReason::Invalid,
            text!("kick-yourself", "you can't kick yourself; leave the room instead"),
        ));
    }
    if is_founder(context.state(), room, account) {
        let reason = text!("kick-founder", "the founder of a room can't be removed from it");
        return Err((ErrorReason::Forbidden, reason));
    }
    context.require_authority_over(account, Some(room))
}
