//! Handles `Role`, which makes a user a moderator of a room (`Rank::Op`) or an ordinary member
//! again. Moderators can appoint other moderators.
//!
//! The founder's role changes only by a transfer (see `transfer.rs`). A founder can *step down*,
//! which means that they stay the founder but stop moderating. Appointing them as a moderator
//! undoes that.

pub use chatty_protocol::features::moderation::roles::Role;

use crate::chat::access::{Permission, is_admitted};
use crate::chat::features::room::modes::resume_moderating;
use crate::chat::features::room::policy::{Door, RoomRules};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::state::account_kinds::Ability;
use crate::chat::state::bans::StoredBan;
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
        let current_rank = context.state().rank(room, account);
        let new_rank = self.rank;

        if new_rank == Rank::Op && has_stepped_down(context.state(), room, account) {
            resume_moderating(context, room)?;
        } else if new_rank == Rank::Founder || current_rank == Rank::Founder {
            return Err((
                ErrorReason::Invalid,
                text!("founder-role-fixed", "the founder's role can't be changed"),
            ));
        } else {
            if new_rank == Rank::Op {
                check_can_moderate(context, room, account)?;
            }

            // A server that lacks events that the requester has seen writes the rank in any case,
            // because its `current_rank` may be outdated.
            if new_rank != current_rank || !context.is_caught_up() {
                set_rank(context, room, account, new_rank)?;
            }
        }
        context.done();
        Ok(())
    }
}

/// Refuses a user who could not use the role: one who is banned, or who is outside a private room
/// and has not been admitted to it.
fn check_can_moderate(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    let state = context.state();
    let is_banned =
        StoredBan::of(state, room, account).is_some_and(|ban| !ban.is_expired(context.clock_ms()));
    let is_outside = RoomRules::of(state, room).door == Door::Invited
        && !state.is_member(room, account)
        && !is_admitted(state, room, account);
    if !is_banned && !is_outside {
        return Ok(());
    }

    if !context.is_caught_up() {
        // The requester may have seen the user join, or the ban end, on another server.
        let reason =
            text!("syncing-changes", "this server is still syncing recent changes; try again");
        return Err((ErrorReason::Busy, reason));
    }

    let nick = context.nick_of(account);
    if is_banned {
        let reason = text!("user-is-banned", "{nick} is banned; lift the ban first", nick);
        return Err((ErrorReason::Conflict, reason));
    }

    let name = context.name_of(room)?;
    let reason = text!(
        "appoint-non-member",
        "{nick} is not a member of {name}; only members can become moderators",
        nick,
        name
    );
    Err((ErrorReason::PersonNotIn, reason))
}

/// Sets a user's rank, with an event that the room sees.
pub(crate) fn set_rank(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    rank: Rank,
) -> Result<(), Refusal> {
    if rank > Rank::Member {
        context.require_able(account, Ability::HoldRole)?;
    }
    let nick = context.nick();
    let account_nick = context.nick_of(account);
    let body = Body::Role(event::Role { nick, account, account_nick, role: rank });
    context.write(RegisterKey::Role(room, account), room, &body)
}

/// Runs on every server once a change of rank is on its disk, and updates the affected clients.
pub(crate) fn changed(context: &mut CommitContext<'_, event::Role>) {
    let account = context.change.account;

    // Losing a role can cost a user their access: of those who have left a room with a password
    // (IRC's room key), only moderators can still watch it. `evict` closes the room only then.
    // If the role ends because of a kick or a ban, that event closes the room with its own reason.
    if !context.has_removal(account) {
        let by = context.change.nick.clone();
        let reason = fixed_texts::CLOSED_NOT_MODERATOR.into();
        context.evict(account, &ClosedWhy::Kicked { by, reason });
    }

    // Refresh the user's conversation list, the room's member list and the user's reports.
    context.changed_for(account);
    context.changed_for_subscribers();
    super::reports::on_role_changed(context, account);

    // A role in `RoomId::cluster()` is a role in the whole chat, that of an inviter.
    if context.event.room == RoomId::cluster() {
        context.changed_for_devices_of(account);
    }
}
