//! What moderators have decided about a user in a room: admitted to a private room, or made read-only.

use chatty_protocol::features::account::settings::Switch;

use super::Rooms;
use crate::chat::register_kinds::{INVITED, QUIET};
use crate::store::register::RegisterKey;
use crate::types::id::{AccountId, RoomId};

/// Whether a user was ever admitted.
pub(crate) fn was_admitted(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    rooms.feature(INVITED, room, account.bits()).is_some()
}

/// Whether a user was admitted after their last membership change.
pub(crate) fn is_admitted(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    let invited = rooms.winner(&RegisterKey::Feature(INVITED, room, account.bits()));
    let was_in = rooms.membership(room, account).map(|(key, _)| key);
    invited.is_some_and(|invited| was_in.is_none_or(|was_in| was_in < invited))
}

/// Whether a user is read-only in a room.
pub(crate) fn is_quiet(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    let stored = rooms.feature(QUIET, room, account.bits());
    if stored.is_none() {
        return !read_only_predecessors(rooms, room, account).is_empty();
    }
    // A value that this version cannot decode counts as read-only.
    stored.is_some_and(|(value, _)| !matches!(postcard::from_bytes(value), Ok(Switch::Off)))
}

/// The earlier connections of a visitor that were made read-only in a room.
pub(crate) fn read_only_predecessors(
    rooms: &Rooms,
    room: RoomId,
    account: AccountId,
) -> Vec<AccountId> {
    let name = rooms.visitor(account).and_then(|visitor| visitor.name.as_ref());
    name.map_or_else(Vec::new, |name| {
        rooms.restricted_predecessors::<Switch>(QUIET, room, account, &name.nick)
    })
}
