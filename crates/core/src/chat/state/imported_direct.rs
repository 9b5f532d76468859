//! Recognises imported conversations, and works out whose history they are.
//!
//! An *imported conversation* is a private room that holds a direct or group conversation of
//! another chat. Its members there are imported identities. Once an account *holds* one of them,
//! that account is a member of the room (see `imported.rs`).
//!
//! For example, Ann and Bob hold the two identities of such a room. Its messages are then the
//! earlier history of their own direct conversation. The messages stay in the imported room,
//! because moving them would make a wrong assignment permanent. So whose history they are is
//! derived from the current holders and members.

use std::collections::BTreeSet;

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::ReplicatedState;
use crate::chat::registers;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, RoomId};

/// Whether the import marked a room as a conversation, even if it has since become an ordinary
/// room.
pub(crate) fn is_marked(state: &ReplicatedState, room: RoomId) -> bool {
    // Every imported room has the ID of a private group.
    room.is_group() && state.has(registers::imported_direct(room))
}

/// Whether a room is still an imported conversation. Renaming it or making it public turns it into
/// an ordinary room.
pub(crate) fn is_direct(state: &ReplicatedState, room: RoomId) -> bool {
    is_marked(state, room)
        && RoomRules::of(state, room).door == Door::Invited
        && has_original_name(state, room)
}

/// Whether a room exists, and has the name with which it was created.
fn has_original_name(state: &ReplicatedState, room: RoomId) -> bool {
    match state.register(&RegisterKey::Room(room)) {
        Some(Register::Room { name, .. }) => state.name(room) == Some(name.as_str()),
        _ => false,
    }
}

/// Whether a room holds direct messages: it is a group conversation that was started here, or an
/// imported conversation.
pub(crate) fn is_group_direct(state: &ReplicatedState, room: RoomId) -> bool {
    room.is_conversation() || is_direct(state, room)
}

/// Whether a room is an imported conversation in which nobody has posted since the import.
pub(crate) fn is_dormant(state: &ReplicatedState, room: RoomId) -> bool {
    is_direct(state, room) && !state.has(registers::direct_resumed(room))
}

/// The other side of `member`'s imported one-to-one conversation. That is an account, or an
/// identity that nobody holds. For notes to self, it is `member`.
///
/// Returns `None` if the room is not such a conversation of `member`, or if someone has joined or
/// left it since the import.
pub(crate) fn peer(state: &ReplicatedState, room: RoomId, member: AccountId) -> Option<AccountId> {
    if !is_direct(state, room) {
        return None;
    }

    // Each side is an identity's holder, or the identity itself if nobody holds it.
    let identities = state.imported_members(room);
    let sides: BTreeSet<AccountId> = identities
        .iter()
        .map(|identity| state.identity_holder(*identity).unwrap_or(*identity))
        .collect();
    if identities.len() > 2 || !sides.contains(&member) {
        return None;
    }

    // The members must be exactly the sides that are existing accounts. Both lists are sorted.
    let expected_members =
        sides.iter().filter(|side| !side.is_imported() && !state.is_account_deleted(**side));
    if !state.members(room).eq(expected_members.copied()) {
        return None;
    }

    let other_side = sides.into_iter().find(|side| *side != member);
    Some(other_side.unwrap_or(member))
}

/// The imported conversations that hold the earlier history of `direct`, which is one of the
/// account's direct conversations.
pub(crate) fn earlier_rooms(
    state: &ReplicatedState,
    account: AccountId,
    direct: RoomId,
) -> impl Iterator<Item = RoomId> + '_ {
    state.memberships(account).filter(move |room| {
        peer(state, *room, account).is_some_and(|peer| RoomId::direct(account, peer) == direct)
    })
}

/// A room's imported identities that have no holder among its current members, each with its name.
pub(crate) fn absent_members(state: &ReplicatedState, room: RoomId) -> Vec<(AccountId, String)> {
    let absent = state.imported_members(room).into_iter().filter_map(|identity| {
        match (state.identity_holder(identity), state.identity(identity)) {
            (Some(holder), _) if state.is_member(room, holder) => None,
            (_, Some(profile)) => Some((identity, profile.name)),
            // The profile was erased, or has not arrived.
            (_, None) => Some((identity, state.display_name(identity))),
        }
    });
    absent.collect()
}
