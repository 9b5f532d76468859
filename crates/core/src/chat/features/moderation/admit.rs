//! Admits a user to a room, which allows one join even if the room is private, has a key or is
//! full. After leaving or being kicked, they must be admitted again.

pub use chatty_protocol::features::moderation::admit::{ADMITTED_STORED_MAX, AdmitUser};

use crate::chat::access::{Permission, removal_of};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

pub(crate) use crate::chat::access::is_admitted;
pub(crate) use crate::chat::state::members::was_admitted;

impl FeatureHandler for AdmitUser {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::LetIn, |request| request.room),
        Audit::One(&[AuditAction::UserAdmitted]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        TextField::user(&self.whom).into_iter().collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let account = context.resolve_user(&self.whom)?;
        check_admissible(context, self.room, account)?;
        require_addable(context, account)?;
        admit_user(context, self.room, account)?;
        context.done();
        Ok(())
    }
}

/// Checks that a user is neither banned from a room nor in it.
pub(crate) fn check_admissible(
    context: &RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    let nick = context.nick_of(account);
    context.require_person_unrestricted(account, |person| {
        removal_of(context.state(), context.clock_ms(), person, room).is_some()
    })?;
    if context.is_banned(room, account) {
        return Err((
            ErrorReason::Conflict,
            text!("user-is-banned", "{nick} is banned; lift the ban first", nick),
        ));
    }

    if context.state().is_member(room, account) && context.is_caught_up() {
        return Err((
            ErrorReason::PersonIn,
            text!(
                "user-already-in-room",
                "{nick} is already in {name}",
                nick,
                name = context.name_of(room)?
            ),
        ));
    }
    Ok(())
}

/// Checks that the requester can admit a user. The refusal doesn't say why not. Nobody admits themselves, because that
/// would outlast their role.
pub(crate) fn require_addable(
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    if account != context.account() && context.can_add(account) {
        return Ok(());
    }
    Err(not_addable(context, account))
}

pub(crate) fn not_addable(context: &RequestContext<'_>, account: AccountId) -> Refusal {
    let nick = context.nick_of(account);
    (ErrorReason::Forbidden, text!("rooms-add-refused", "{nick} can't be added to this room", nick))
}

/// Admits a user on behalf of a moderator, directly or through a link. Idempotent.
pub(crate) fn admit_user(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    if is_admitted(context.state(), room, account) && context.is_caught_up() {
        return Ok(());
    }
    write_admission(context, room, account)
}

/// Admits a user, even if they are admitted already.
pub(crate) fn write_admission(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    let full = text!(
        "limit-invited-users",
        "this room has reached the limit of {max} invited users",
        max = ADMITTED_STORED_MAX
    );
    context.require_capacity(registers::admission(room, account), ADMITTED_STORED_MAX, full)?;
    context.change(registers::admission(room, account), &())
}

/// Notifies the user that they can join, if someone else admitted them.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    // A user who joins by a link admits themselves, and the link already opens the room.
    if context.subject() != context.event.actor {
        context.announce_invitation();
    }
}
