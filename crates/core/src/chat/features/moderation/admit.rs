//! Admits a user to a room. An *admission* is a register that allows one join, even if the room is
//! private, needs a password (IRC's room key) or is full. After leaving or being kicked, the user
//! must be admitted again.
//!
//! A moderator admits a user with `AdmitUser`. Invitation links and adding users to a room
//! (`room/add.rs`) use the functions here too. The permission to admit is `Permission::LetIn`.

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

    // An app shares a kick or ban of the person who is responsible for it.
    context.require_person_unrestricted(account, |person| {
        removal_of(context.state(), context.clock_ms(), person, room).is_some()
    })?;
    if context.is_banned(room, account) {
        return Err((
            ErrorReason::Conflict,
            text!("user-is-banned", "{nick} is banned; lift the ban first", nick),
        ));
    }

    // A server that lacks events that the requester has seen may not know that the user has left.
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

/// Checks that the requester can admit or add this user. They can't if the user has blocked them or
/// is suspended, for example, but the refusal doesn't say why.
///
/// Nobody can admit themselves this way, because the admission would outlast their role.
pub(crate) fn require_addable(
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<(), Refusal> {
    if account != context.account() && context.can_add(account) {
        return Ok(());
    }
    Err(not_addable(context, account))
}

/// The refusal for a user who can't be added to a room. It deliberately gives no reason.
pub(crate) fn not_addable(context: &RequestContext<'_>, account: AccountId) -> Refusal {
    let nick = context.nick_of(account);
    (ErrorReason::Forbidden, text!("rooms-add-refused", "{nick} can't be added to this room", nick))
}

/// Admits a user, for a moderator or through a link. Nothing is written if the user has an
/// admission already, unless this server lacks events that the requester has seen.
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

/// Writes an admission, even if the user has one already.
pub(crate) fn write_admission(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
) -> Result<(), Refusal> {
    let limit_error = text!(
        "limit-invited-users",
        "this room has reached the limit of {max} invited users",
        max = ADMITTED_STORED_MAX
    );
    let register = registers::admission(room, account);
    context.require_capacity(register, ADMITTED_STORED_MAX, limit_error)?;
    context.change(register, &())
}

/// Runs on every server once an admission is on its disk. It tells the admitted user that they can
/// join, if someone else admitted them.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    // A user who joins by a link admits themselves, and the link already opens the room.
    let admitted_user = context.subject();
    if admitted_user != context.event.actor {
        context.announce_invitation();
    }
}
