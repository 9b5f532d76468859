//! Bans a user from a room, or lifts the ban. A banned user is removed, and cannot rejoin until the
//! ban expires or is lifted.
//!
//! Banning takes up to three writes: the end of the user's role if they were a moderator, the ban
//! itself, and a kick that the room sees as a ban. The ban has a register of its own, apart from
//! the user's membership, so it also overrides a concurrent join on another server (see
//! `chat/state/membership.rs`). Only a join after the ban has ended counts.

pub use chatty_protocol::features::moderation::ban::{BANS_STORED_MAX, Ban, BanAction};

use super::kick::{
    can_skip_repeated_removal, check_kickable, complete_removal, end_role_before_removal,
    kick_event,
};
use crate::chat::access::{Permission, removal_of};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::chat::state::members::has_unused_admission;
use crate::store::register::{Membership, RegisterKey};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{ClosedWhy, ErrorReason, TOPIC_BYTES_MAX};

pub(crate) use crate::chat::state::bans::StoredBan;

/// The value that means a permanent ban, both as its duration and as its expiry.
const PERMANENT: u64 = 0;

impl FeatureHandler for Ban {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Ban, |request| request.room),
        Audit::One(&[AuditAction::UserBanned, AuditAction::BanLifted]),
    );
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let reason = match &self.sentence {
            BanAction::Banned { reason, .. } => {
                Some(TextField { what: "reason", text: reason, max: TOPIC_BYTES_MAX })
            }
            BanAction::Lifted => None,
        };
        TextField::user(&self.whom).into_iter().chain(reason).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let account = context.resolve_user(&self.whom)?;
        match &self.sentence {
            BanAction::Banned { for_ms, reason } => {
                ban_user(context, self.room, account, *for_ms, reason)?
            }
            BanAction::Lifted => lift_active_ban(context, self.room, account)?,
        }
        context.done();
        Ok(())
    }

    /// Completes a ban by the requester, because a server may have crashed before it wrote the kick
    /// or (in 0.5.0) the end of the role. This goes by the stored ban and not by the request, because any
    /// request can claim to be a retry by reusing an ID.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Ok(account) = context.resolve_user(&self.whom)
            && let Some(ban) = active_ban(context, self.room, account)
            && ban.by == context.account()
        {
            let membership = context.state().membership(self.room, account);
            if matches!(membership, Some((_, Membership::Joined))) {
                let kick = kick_event(context, account, &ban.reason).as_ban();
                context.write(RegisterKey::Member(self.room, account), self.room, kick)?;
            }

            let ban_register = registers::ban(self.room, account).raw();
            complete_removal(context, self.room, account, &ban_register)?;
        }
        context.done();
        Ok(())
    }
}

/// The user's ban from the room, if one is in force.
fn active_ban(context: &RequestContext<'_>, room: RoomId, account: AccountId) -> Option<StoredBan> {
    let ban = StoredBan::of(context.state(), room, account);
    ban.filter(|ban| !ban.is_expired(context.clock_ms()))
}

/// Bans a user for `duration_ms`, which may be [`PERMANENT`]. It also kicks them and ends their
/// role.
fn ban_user(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    duration_ms: u64,
    reason: &str,
) -> Result<(), Refusal> {
    check_kickable(context, room, account)?;

    let until_ms = match duration_ms {
        PERMANENT => PERMANENT,
        _ => context.clock_ms().saturating_add(duration_ms),
    };
    let has_same_ban = active_ban(context, room, account)
        .is_some_and(|ban| ban.until_ms == until_ms && ban.reason == reason);
    if has_same_ban && can_skip_repeated_removal(context, room, account) {
        return Ok(());
    }

    let name = context.name_of(room)?;
    let limit_error = text!(
        "limit-bans",
        "{name} has reached the limit of {max} banned users",
        name,
        max = BANS_STORED_MAX
    );
    let register = registers::ban(room, account);
    context.require_capacity(register, BANS_STORED_MAX, limit_error)?;

    let kick = kick_event(context, account, reason);
    end_role_before_removal(context, room, account, &register.raw())?;

    // New accounts from the user's IP address are also kept out for a while: see
    // `chat/sessions/auth/address_bans.rs`.
    let address_ban = Trailing::of(context.new_address_ban(room, account));
    context.change(register, &(Some((until_ms, reason)), address_ban))?;

    // Also kick a user who was admitted but has not joined, or they could join once the ban
    // expires.
    if context.is_in(room, account) || has_unused_admission(context.state(), room, account) {
        context.write(RegisterKey::Member(room, account), room, kick.as_ban())?;
    }

    // Enforce the ban at once, before it is on disk.
    context.record_pending_ban(room, kick, duration_ms);
    Ok(())
}

/// Lifts a user's ban, or refuses if they are not banned.
fn lift_active_ban(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    if active_ban(context, room, account).is_some() {
        return lift_ban(context, room, account);
    }
    if !context.is_caught_up() {
        // The requester may have seen the ban on another server.
        let reason =
            text!("syncing-changes", "this server is still syncing recent changes; try again");
        return Err((ErrorReason::Busy, reason));
    }

    let nick = context.nick_of(account);
    let name = context.name_of(room)?;
    Err((
        ErrorReason::Unknown,
        text!("user-not-banned", "{nick} is not banned from {name}", nick, name),
    ))
}

/// Writes that a user is not banned, without checking whether they were.
pub(crate) fn lift_ban(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    context.require_authority_over(account, Some(room))?;

    // The new value has neither a ban of the account nor one of the address.
    let lifted = (None, Trailing::ABSENT);
    context.change(registers::ban(room, account), &lifted)
}

/// Runs on every server once a ban or its lifting is on its disk. It closes the room in the user's
/// sessions. `evict` does nothing if the user may still watch the room, as after a lifted or
/// expired ban.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let room = context.event.room;
    let account = context.subject();
    let removal = removal_of(context.state(), context.clock_ms(), account, room);
    let by = context.change.nick.clone();
    let reason = removal.map_or_else(String::new, |removal| removal.reason);
    context.evict(account, &ClosedWhy::Kicked { by, reason });
}
