//! Imported direct conversations, and whose history they are.
//!
//! Their messages stay in the imported room, because moving them would make a wrong assignment permanent. Whose
//! conversation it is follows from the current assignments and members.

use std::collections::BTreeSet;

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::Rooms;
use crate::chat::registers;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, RoomId};

/// Whether a room was a direct or group conversation in the chat that it was imported from.
pub(crate) fn is_marked(rooms: &Rooms, room: RoomId) -> bool {
    room.is_group() && rooms.has(registers::imported_direct(room))
}

/// Whether it still is one. Renaming it or making it public turns it into an ordinary room.
pub(crate) fn is_direct(rooms: &Rooms, room: RoomId) -> bool {
    is_marked(rooms, room)
        && RoomRules::of(rooms, room).door == Door::Invited
        && matches!(
            rooms.register(&RegisterKey::Room(room)),
            Some(Register::Room { name, .. }) if rooms.name(room) == Some(name)
        )
}

/// Whether a room stands for direct messages: it is such a one, or a group conversation.
pub(crate) fn is_group_direct(rooms: &Rooms, room: RoomId) -> bool {
    room.is_conversation() || is_direct(rooms, room)
}

/// Whether it is an imported one in which nobody has written since.
pub(crate) fn is_dormant(rooms: &Rooms, room: RoomId) -> bool {
    is_direct(rooms, room) && !rooms.has(registers::direct_resumed(room))
}

/// The other side of a member's one-to-one conversation, unless someone has joined or left it. That is an account, an
/// identity that nobody holds, or for notes to self the member.
pub(crate) fn peer(rooms: &Rooms, room: RoomId, member: AccountId) -> Option<AccountId> {
    let identities = is_direct(rooms, room).then(|| rooms.imported_members(room))?;
    let sides: BTreeSet<AccountId> = identities
        .iter()
        .map(|identity| rooms.identity_holder(*identity).unwrap_or(*identity))
        .collect();
    let present =
        sides.iter().filter(|side| !side.is_imported() && !rooms.is_account_deleted(**side));
    let is_unchanged = rooms.members(room).eq(present.copied());
    (identities.len() <= 2 && is_unchanged && sides.contains(&member))
        .then(|| sides.into_iter().find(|side| *side != member).unwrap_or(member))
}

/// The imported rooms that hold the earlier history of one of an account's direct conversations.
pub(crate) fn earlier_rooms(
    rooms: &Rooms,
    account: AccountId,
    direct: RoomId,
) -> impl Iterator<Item = RoomId> + '_ {
    rooms.memberships(account).filter(move |room| {
        peer(rooms, *room, account).is_some_and(|peer| RoomId::direct(account, peer) == direct)
    })
}

/// The imported members for whom no current member stands, with their imported names.
pub(crate) fn absent_members(rooms: &Rooms, room: RoomId) -> Vec<(AccountId, String)> {
    let absent = rooms.imported_members(room).into_iter().filter_map(|identity| {
        match (rooms.identity_holder(identity), rooms.identity(identity)) {
            (Some(holder), _) if rooms.is_member(room, holder) => None,
            (_, Some(profile)) => Some((identity, profile.name)),
            (_, None) => Some((identity, rooms.display_name(identity))),
        }
    });
    absent.collect()
}
