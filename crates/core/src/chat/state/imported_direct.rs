//! Imported direct conversations, and whose history they are.
//!
//! Their messages stay in the imported room, because moving them would make a wrong assignment permanent. Whose
//! conversation it is follows from the current assignments and members.

use std::collections::BTreeSet;

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::ReplicatedState;
use crate::chat::registers;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, RoomId};

/// Whether a room was a direct or group conversation in the chat that it was imported from.
pub(crate) fn is_marked(state: &ReplicatedState, room: RoomId) -> bool {
    room.is_group() && state.has(registers::imported_direct(room))
}

/// Whether it still is one. Renaming it or making it public turns it into an ordinary room.
pub(crate) fn is_direct(state: &ReplicatedState, room: RoomId) -> bool {
    is_marked(state, room)
        && RoomRules::of(state, room).door == Door::Invited
        && matches!(
            state.register(&RegisterKey::Room(room)),
            Some(Register::Room { name, .. }) if state.name(room) == Some(name)
        )
}

/// Whether a room stands for direct messages: it is such a one, or a group conversation.
pub(crate) fn is_group_direct(state: &ReplicatedState, room: RoomId) -> bool {
    room.is_conversation() || is_direct(state, room)
}

/// Whether it is an imported one in which nobody has written since.
pub(crate) fn is_dormant(state: &ReplicatedState, room: RoomId) -> bool {
    is_direct(state, room) && !state.has(registers::direct_resumed(room))
}

/// The other side of a member's one-to-one conversation, unless someone has joined or left it. That is an account, an
/// identity that nobody holds, or for notes to self the member.
pub(crate) fn peer(state: &ReplicatedState, room: RoomId, member: AccountId) -> Option<AccountId> {
    let identities = is_direct(state, room).then(|| state.imported_members(room))?;
    let sides: BTreeSet<AccountId> = identities
        .iter()
        .map(|identity| state.identity_holder(*identity).unwrap_or(*identity))
        .collect();
    let present =
        sides.iter().filter(|side| !side.is_imported() && !state.is_account_deleted(**side));
    let is_unchanged = state.members(room).eq(present.copied());
    (identities.len() <= 2 && is_unchanged && sides.contains(&member))
        .then(|| sides.into_iter().find(|side| *side != member).unwrap_or(member))
}

/// The imported rooms that hold the earlier history of one of an account's direct conversations.
pub(crate) fn earlier_rooms(
    state: &ReplicatedState,
    account: AccountId,
    direct: RoomId,
) -> impl Iterator<Item = RoomId> + '_ {
    state.memberships(account).filter(move |room| {
        peer(state, *room, account).is_some_and(|peer| RoomId::direct(account, peer) == direct)
    })
}

/// The imported members for whom no current member stands, with their imported names.
pub(crate) fn absent_members(state: &ReplicatedState, room: RoomId) -> Vec<(AccountId, String)> {
    let absent = state.imported_members(room).into_iter().filter_map(|identity| {
        match (state.identity_holder(identity), state.identity(identity)) {
            (Some(holder), _) if state.is_member(room, holder) => None,
            (_, Some(profile)) => Some((identity, profile.name)),
            (_, None) => Some((identity, state.display_name(identity))),
        }
    });
    absent.collect()
}
