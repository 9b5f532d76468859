//! Room bans: the user is removed and cannot rejoin until the ban expires or is lifted.
//!
//! A ban is a register, a stored value that all servers merge identically. It is separate from the
//! membership register, so it also overrides a concurrent join on another server: see
//! `chat/state/membership.rs`. Only a join after the ban ends counts. The room sees a kick marked
//! as a ban.

pub use chatty_protocol::features::moderation::ban::{BANS_STORED_MAX, Ban, BanAction};

use super::kick::{check_kickable, complete_removal, end_role, is_removal_current, kick_event};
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
                write_ban(self, context, account, *for_ms, reason)?
            }
            BanAction::Lifted => lift(self, context, account)?,
        }
        context.done();
        Ok(())
    }

    /// Kicks the user and ends their role, if the requester banned them: a server may have
    /// crashed between those writes. This reads the stored ban, not the request, because a
    /// different request can be mistaken for a retry.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Ok(account) = context.resolve_user(&self.whom)
            && let Some(ban) = active_ban(self, context, account)
            && ban.by == context.account()
        {
            let membership = context.state().membership(self.room, account);
            if matches!(membership, Some((_, Membership::Joined))) {
                let kick = kick_event(context, account, &ban.reason).as_ban();
                context.write(RegisterKey::Member(self.room, account), self.room, kick)?;
            }

            let removal = registers::ban(self.room, account).raw();
            complete_removal(context, self.room, account, &removal)?;
        }
        context.done();
        Ok(())
    }
}

/// The user's ban, if it is in force.
fn active_ban(
    request: &Ban,
    context: &RequestContext<'_>,
    account: AccountId,
) -> Option<StoredBan> {
    let ban = StoredBan::of(context.state(), request.room, account);
    ban.filter(|ban| !ban.is_expired(context.clock_ms()))
}

/// Bans a user for `for_ms`, or permanently if that is 0. It also kicks them and ends their role.
fn write_ban(
    request: &Ban,
    context: &mut RequestContext<'_>,
    account: AccountId,
    for_ms: u64,
    reason: &str,
) -> Result<(), Refusal> {
    check_kickable(context, request.room, account)?;

    let until_ms = match for_ms {
        0 => 0,
        for_ms => context.clock_ms().saturating_add(for_ms),
    };
    let is_same = |ban: &StoredBan| ban.until_ms == until_ms && ban.reason == reason;
    if active_ban(request, context, account).as_ref().is_some_and(is_same)
        && is_removal_current(context, request.room, account)
    {
        return Ok(());
    }

    let name = context.name_of(request.room)?;
    let full = text!(
        "limit-bans",
        "{name} has reached the limit of {max} banned users",
        name,
        max = BANS_STORED_MAX
    );
    context.require_capacity(registers::ban(request.room, account), BANS_STORED_MAX, full)?;

    let kick = kick_event(context, account, reason);
    let member = RegisterKey::Member(request.room, account);

    // New accounts from the same address are also excluded for a while: see
    // `chat/sessions/auth/address_bans.rs`.
    let ban =
        (Some((until_ms, reason)), Trailing::of(context.new_address_ban(request.room, account)));
    context.change(registers::ban(request.room, account), &ban)?;

    // Also kick a user who was admitted but has not joined, or they could join once the ban
    // expires.
    if context.is_in(request.room, account)
        || has_unused_admission(context.state(), request.room, account)
    {
        context.write(member, request.room, kick.as_ban())?;
    }
    context.record_pending_ban(request.room, kick, for_ms);
    end_role(context, request.room, account)
}

fn lift(
    request: &Ban,
    context: &mut RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    if active_ban(request, context, account).is_some() {
        return lift_ban(context, request.room, account);
    }
    if !context.is_caught_up() {
        // The requester may have seen the ban on another server.
        let reason =
            text!("syncing-changes", "this server is still syncing recent changes; try again");
        return Err((ErrorReason::Busy, reason));
    }

    let nick = context.nick_of(account);
    let name = context.name_of(request.room)?;
    Err((
        ErrorReason::Unknown,
        text!("user-not-banned", "{nick} is not banned from {name}", nick, name),
    ))
}

/// Ends a user's ban.
pub(crate) fn lift_ban(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    context.require_authority_over(account, Some(room))?;
    let lifted = (None, Trailing::ABSENT);
    context.change(registers::ban(room, account), &lifted)
}

/// Removes the user, unless the ban has been lifted or has expired.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let room = context.event.room;
    let account = context.subject();
    let removal = removal_of(context.state(), context.clock_ms(), account, room);
    let by = context.change.nick.clone();
    let reason = removal.map_or_else(String::new, |removal| removal.reason);
    context.evict(account, &ClosedWhy::Kicked { by, reason });
}
