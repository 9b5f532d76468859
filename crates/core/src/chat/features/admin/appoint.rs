//! Handles [`Appoint`], with which the cluster's owner gives a user a role.
//!
//! The request names a room and a rank. Roles in the whole cluster use the special room ID
//! [`RoomId::cluster`]:
//!
//! | Room | Rank | Effect |
//! |---|---|---|
//! | the cluster | `Founder` | The user becomes the owner, in place of the requester. |
//! | the cluster | `Op` | The user becomes an *inviter*, who can invite new users. |
//! | the cluster | `Member` | The user is no longer an inviter. |
//! | a room without an active moderator | `Op` | The user becomes its moderator. |

pub use chatty_protocol::features::admin::appoint::Appoint;

use super::owner::owner;
use crate::bugs::bug;
use crate::chat::access::is_removed;
use crate::chat::features::moderation::roles::set_rank;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::state::account_kinds::Ability;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

impl FeatureHandler for Appoint {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[
            AuditAction::OwnershipTransferred,
            AuditAction::InviterAdded,
            AuditAction::InviterRemoved,
            AuditAction::ModeratorAdded,
        ]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.state().nick(self.account).is_none() {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        }

        if self.room == RoomId::cluster() {
            appoint_in_cluster(self, context)?;
        } else {
            appoint_moderator(self, context)?;
        }
        context.done();
        Ok(())
    }
}

/// Changes a user's role in the whole cluster, where a founder is the owner and an op is an
/// inviter.
fn appoint_in_cluster(request: &Appoint, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    // This refuses a visitor, who has a nickname but no account.
    context.state().require_account(request.account)?;
    if request.rank != Rank::Founder {
        return write_rank(request, context);
    }

    // A cluster never loses its owner: ownership can only be transferred.
    if owner(context.state()) != Some(request.account) {
        require_can_administer(context, request.account)?;
        context.transfer_cluster(request.account)?;
    }
    Ok(())
}

/// Makes a member the moderator of a room that has no active moderator.
fn appoint_moderator(request: &Appoint, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    if request.rank != Rank::Op {
        let reason = text!(
            "appoint-moderator-only",
            "in a room without moderators you can only appoint a moderator"
        );
        return Err((ErrorReason::Invalid, reason));
    }

    check_can_appoint_moderator(request, context)?;
    write_rank(request, context)
}

/// Checks that a user can become an administrator or the owner.
pub(super) fn require_can_administer(
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    context.require_able(account, Ability::HoldRole)?;
    if !context.state().lacks_required_login(account) {
        return Ok(());
    }

    let reason = text!(
        "user-must-register",
        "this chat requires a second factor, so {nick} has to register first",
        nick = context.nick_of(account)
    );
    Err((ErrorReason::Forbidden, reason))
}

/// Checks that the room has no active moderator, and that the appointee is a member of it. An
/// appointment therefore lets nobody new read the room.
fn check_can_appoint_moderator(
    request: &Appoint,
    context: &RequestContext<'_>,
) -> Result<(), Refusal> {
    let state = context.state();
    let name = context.name_of(request.room)?;
    let is_active = |account| !is_removed(state, context.clock_ms(), account);
    let mut moderators = state
        .members(request.room)
        .filter(|account| state.rank(request.room, *account) > Rank::Member);
    if moderators.any(is_active) && !bug!(OwnerMeddles) {
        let reason = text!(
            "room-has-moderator",
            "{name} still has a moderator, who can appoint others; if they lost their account, suspend it first",
            name
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    if !state.is_member(request.room, request.account) {
        let nick = context.nick_of(request.account);
        let reason = text!(
            "appoint-non-member",
            "{nick} is not a member of {name}; only members can become moderators",
            nick,
            name
        );
        return Err((ErrorReason::PersonNotIn, reason));
    }
    Ok(())
}

/// Gives the user the requested rank, unless they are known to have it.
fn write_rank(request: &Appoint, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    // A server that lags behind can't be sure that the write is redundant.
    let has_rank = context.state().rank(request.room, request.account) == request.rank;
    if has_rank && context.is_caught_up() {
        return Ok(());
    }
    set_rank(context, request.room, request.account, request.rank)
}
