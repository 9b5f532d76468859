//! What moderators have decided about a user in a room: admitted to a private room, or made read-only.

use chatty_protocol::features::account::settings::Switch;

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::types::id::{AccountId, RoomId};

/// Whether a user was ever admitted.
pub(crate) fn was_admitted(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.has(registers::admission(room, account))
}

/// Whether a user was admitted after their last membership change. It may have ended with its moderator's role.
pub(crate) fn has_unused_admission(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> bool {
    let invited = state.winner(&registers::admission(room, account).raw());
    let was_in = state.membership(room, account).map(|(key, _)| key);
    invited.is_some_and(|invited| was_in.is_none_or(|was_in| was_in < invited))
}

/// Whether a user is read-only in a room.
pub(crate) fn is_quiet(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    // A value that this version cannot decode counts as read-only.
    match state.get_or(registers::read_only(room, account), (Switch::On, Trailing::ABSENT)) {
        Some((switch, _)) => switch == Switch::On,
        None => !read_only_predecessors(state, room, account).is_empty(),
    }
}

/// The earlier connections of a visitor that were made read-only in a room.
pub(crate) fn read_only_predecessors(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Vec<AccountId> {
    let name = state.visitor(account).and_then(|visitor| visitor.name.as_ref());
    name.map_or_else(Vec::new, |name| {
        state.restricted_predecessors(
            |user| registers::read_only(room, user),
            |(_, trace)| trace.or_default(),
            account,
            &name.nick,
        )
    })
}
