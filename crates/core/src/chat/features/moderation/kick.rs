//! Kicks a user from a room. They can rejoin, but a private room must admit them again first. A
//! user who posts in a room without being a member can also be kicked.
//!
//! A kick writes the user's membership register. If the user was a moderator, an earlier write
//! ends that role. A *removal* is a kick or a ban, and `ban.rs` shares the functions here that apply to
//! both.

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

        // The user may have been kicked already, for example if this request was resent to another
        // server. But a user who was admitted since must be kicked again, or they could join.
        let membership = context.state().membership(room, account);
        let is_kicked = matches!(membership, Some((_, Membership::Kicked { .. })))
            && !has_unused_admission(context.state(), room, account);
        if is_kicked && can_skip_repeated_removal(context, room, account) {
            context.done();
            return Ok(());
        }

        // A kicked user is told by whom and why. So refuse to kick a user who was never in the room
        // and can't see it, because they must not learn that it exists.
        let was_never_member = membership.is_none();
        if was_never_member && !can_see_room(context, room, account) && context.is_caught_up() {
            let nick = context.nick_of(account);
            let name = context.name_of(room)?;
            return Err((
                ErrorReason::PersonNotIn,
                text!("user-not-in-room", "{nick} is not in {name}", nick, name),
            ));
        }

        let kick = kick_event(context, account, &self.reason);
        let register = RegisterKey::Member(room, account);
        end_role_before_removal(context, room, account, &register)?;
        context.write(register, room, &Body::Kick(kick.clone()))?;

        // Enforce the kick at once, before it is on disk.
        context.record_pending_kick(room, kick);
        context.done();
        Ok(())
    }

    /// Ends the kicked user's role, in case a server of 0.5.0 crashed after it wrote only the kick.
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

/// Whether a user is allowed to know that a room exists, according to this server's disk.
fn can_see_room(context: &RequestContext<'_>, room: RoomId, account: AccountId) -> bool {
    let now_ms = context.clock_ms();
    let uncommitted_removal = None;
    check_permission(context.state(), now_ms, account, room, uncommitted_removal, Permission::Find)
        .is_ok()
}

/// Whether a request that repeats a user's existing kick or ban can be answered without a write.
///
/// It can't if this server lacks events that the requester has seen. Nor can it if the user has
/// become a moderator since: that role must end, and only a new removal gives that an audit entry.
pub(crate) fn can_skip_repeated_removal(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> bool {
    context.is_caught_up() && context.state().rank(room, account) != Rank::Op
}

/// Ends a removed user's role, unless they were given the role after the removal. Retries call
/// this, because a server of 0.5.0 writes the removal first, and may have crashed right after it.
/// `removal` is the register of the kick or ban.
pub(crate) fn complete_removal(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    removal: &RegisterKey,
) -> Result<(), Refusal> {
    let state = context.state();
    let role_written_at = state.winner(&RegisterKey::Role(room, account));
    let removed_at = state.winner(removal);

    // A register that was never written gives `None`, which is less than any `Some`.
    if role_written_at > removed_at {
        return Ok(());
    }
    end_role(context, room, account)
}

/// Makes a removed moderator an ordinary member, so that they don't come back as a moderator. The
/// removal's audit entry covers this too.
///
/// Call it just before writing the register `removal`. A log is replicated in order, so no server
/// then has the removal without the end of the role, even after a crash.
pub(crate) fn end_role_before_removal(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    removal: &RegisterKey,
) -> Result<(), Refusal> {
    // A stale retry is refused, and must not end the role either.
    context.check_not_superseded(removal)?;
    end_role(context, room, account)
}

/// Makes a user an ordinary member if they are a moderator, without an audit entry.
fn end_role(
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

    // The removal carries the request's ID, by which a retry is recognized.
    context.write_without_id(RegisterKey::Role(room, account), room, &Body::Role(role))
}

/// Builds the event that tells the room that the requester has kicked `account`.
pub(crate) fn kick_event(
    context: &RequestContext<'_>,
    account: AccountId,
    reason: &str,
) -> event::Kick {
    let nick = context.nick();
    let account_nick = context.nick_of(account);
    event::Kick { nick, account, account_nick, reason: reason.to_string() }
}

/// Runs on every server once a kick is on its disk. It closes the room in the user's sessions,
/// unless they have rejoined since, and has their conversation list and the member list sent again.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Kick>) {
    let event::Kick { nick, account, reason, .. } = context.change.clone();
    context.evict(account, &ClosedWhy::Kicked { by: nick, reason });

    // If a later join has overridden the kick, gateway sessions must learn that the user is back.
    context.announce_if_member(account);
    context.changed_for(account);
    context.changed_for_subscribers();
}

/// Checks that the requester can kick or ban this particular user. Nobody can remove themselves or
/// the room's founder. An administrator who doesn't moderate the room also can't remove the owner
/// or another administrator.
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
