//! Reads what moderators have decided about a user in a room: whether the user is admitted, and
//! whether they are read-only.
//!
//! An *admission* is an invitation that lets one user join a private room once. A *read-only* user,
//! called "quiet" in the code, can't post in the room.
//!
//! A visitor, who is a user without an account, gets a new ID with each connection. So a visitor is
//! also read-only if a *predecessor* was: an earlier visitor who is probably the same person.

use chatty_protocol::features::account::settings::Switch;

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::types::id::{AccountId, RoomId};

/// Whether a user was ever admitted to a room, even if they have used the admission.
pub(crate) fn was_admitted(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.has(registers::admission(room, account))
}

/// Whether a user was admitted to a room after their last join, leave or kick there. This does not
/// check whether the moderator who admitted them still has that role.
pub(crate) fn has_unused_admission(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> bool {
    let Some(admitted_at) = state.winner(&registers::admission(room, account).raw()) else {
        return false;
    };
    state.membership(room, account).is_none_or(|(changed_at, _)| changed_at < admitted_at)
}

/// Whether a user is read-only in a room.
pub(crate) fn is_quiet(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    // A value that this version cannot decode counts as read-only.
    let undecodable = (Switch::On, Trailing::ABSENT);
    match state.get_or(registers::read_only(room, account), undecodable) {
        Some((read_only, _)) => read_only == Switch::On,
        None => !read_only_predecessors(state, room, account).is_empty(),
    }
}

/// A visitor's predecessors who are read-only in a room. The list is empty unless `account` is a
/// visitor with a name.
pub(crate) fn read_only_predecessors(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Vec<AccountId> {
    let name = state.visitor(account).and_then(|visitor| visitor.name.as_ref());
    let Some(name) = name else { return Vec::new() };

    // The register of a read-only visitor ends with a trace, by which they are recognised.
    state.restricted_predecessors(
        |user| registers::read_only(room, user),
        |(_, trace)| trace.or_default(),
        account,
        &name.nick,
    )
}
