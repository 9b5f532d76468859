//! What moderators have decided about a user in a room: admitted to a private room, or made read-only.

use chatty_protocol::features::account::settings::Switch;

use super::Rooms;
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::types::id::{AccountId, RoomId};

/// Whether a user was ever admitted.
pub(crate) fn was_admitted(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    rooms.has(registers::admission(room, account))
}

/// Whether a user was admitted after their last membership change. It may have ended with its moderator's role.
pub(crate) fn has_unused_admission(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    let invited = rooms.winner(&registers::admission(room, account).raw());
    let was_in = rooms.membership(room, account).map(|(key, _)| key);
    invited.is_some_and(|invited| was_in.is_none_or(|was_in| was_in < invited))
}

/// Whether a user is read-only in a room.
pub(crate) fn is_quiet(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    // A value that this version cannot decode counts as read-only.
    match rooms.get_or(registers::read_only(room, account), (Switch::On, Trailing::ABSENT)) {
        Some((switch, _)) => switch == Switch::On,
        None => !read_only_predecessors(rooms, room, account).is_empty(),
    }
}

/// The earlier connections of a visitor that were made read-only in a room.
pub(crate) fn read_only_predecessors(
    rooms: &Rooms,
    room: RoomId,
    account: AccountId,
) -> Vec<AccountId> {
    let name = rooms.visitor(account).and_then(|visitor| visitor.name.as_ref());
    name.map_or_else(Vec::new, |name| {
        rooms.restricted_predecessors(
            |user| registers::read_only(room, user),
            |(_, trace)| trace.or_default(),
            account,
            &name.nick,
        )
    })
}
