//! Stores a room's masks, and matches users against them.
//!
//! A *mask* is an IRC pattern of the form `nick!user@host`, such as `spam*!*@*`. A room has a list
//! of masks for each [`MaskList`]: bans, exceptions to bans, and invitations. The access checks
//! match a user against them, whichever client the user has.
//!
//! Each entry of a list is a register, which remains when the mask is removed. [`MaskIndex`] knows
//! which entries are still listed, so that a check need not read the removed ones.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::room::modes::MaskList;
use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::chat::registers;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;
use crate::types::{first_sixteen, mask, to_bytes};

/// One entry in one of a room's lists, as its register holds it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredMask {
    pub(crate) list: MaskList,
    pub(crate) mask: String,
    /// Whether the mask is still in the list.
    pub(crate) is_listed: bool,
    /// The name that the moderator had when they wrote this entry.
    pub(crate) by: String,
}

/// The subkey that identifies a mask's register within its room. It is a hash of the list and the
/// mask, and ignores the mask's case.
pub(crate) fn subkey(list: MaskList, mask: &str) -> u128 {
    first_sixteen(&blake3::hash(&to_bytes(&(list, fold(mask)))))
}

/// For each room, the subkeys of the masks that are in its lists now.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct MaskIndex(BTreeMap<RoomId, BTreeSet<u128>>);

impl MaskIndex {
    /// Updates the index after a mask's register has changed to `value`.
    pub(super) fn update(&mut self, room: RoomId, subkey: u128, value: &[u8]) {
        let stored = registers::room_mask(room, subkey).decode(value);
        if stored.is_some_and(|stored| stored.is_listed) {
            self.0.entry(room).or_default().insert(subkey);
        } else {
            super::membership::remove_from(&mut self.0, room, &subkey);
        }
    }
}

/// The masks in all of a room's lists, with their subkeys.
pub(crate) fn listed(
    state: &ReplicatedState,
    room: RoomId,
) -> impl Iterator<Item = (u128, StoredMask)> {
    let subkeys = state.masks.0.get(&room).into_iter().flatten();
    subkeys.filter_map(move |&subkey| {
        let stored = state.get(registers::room_mask(room, subkey))?;
        Some((subkey, stored))
    })
}

/// Whether a mask is in a list.
pub(crate) fn contains(state: &ReplicatedState, room: RoomId, list: MaskList, mask: &str) -> bool {
    state.masks.0.get(&room).is_some_and(|subkeys| subkeys.contains(&subkey(list, mask)))
}

/// Whether a room has any ban masks.
pub(crate) fn has_bans(state: &ReplicatedState, room: RoomId) -> bool {
    listed(state, room).any(|(_, stored)| stored.list == MaskList::Bans)
}

/// Whether a user matches a mask in a list. The parts are matched separately, so that a name with
/// `!` or `@` in it cannot pass for another user's.
pub(crate) fn is_matched(
    state: &ReplicatedState,
    room: RoomId,
    list: MaskList,
    account: AccountId,
) -> bool {
    let mut masks = listed(state, room).filter(|(_, stored)| stored.list == list).peekable();
    // Without masks, the user's name and host need not be computed.
    if masks.peek().is_none() {
        return false;
    }

    let nick = state.display_name(account);
    let host = mask::host(account);
    // The middle part of `nick!user@host` is the same for all users.
    let user_parts = [nick.as_str(), mask::USER, host.as_str()];
    masks.any(|(_, stored)| {
        let mut parts = split(&stored.mask).into_iter().zip(user_parts);
        parts.all(|(pattern, text)| mask::matches(pattern, text))
    })
}

/// Whether a user matches a ban mask and no exception.
pub(crate) fn is_banned(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    is_matched(state, room, MaskList::Bans, account)
        && !is_matched(state, room, MaskList::BanExceptions, account)
}

/// Splits a mask into its patterns for the nickname, the user and the host. A part that the mask
/// leaves out becomes `*`, which matches anything.
pub(crate) fn split(mask: &str) -> [&str; 3] {
    let parts = match mask.rsplit_once('@') {
        Some((rest, host)) => {
            // Without a `!`, the mask is `user@host`.
            let (nick, user) = rest.rsplit_once('!').unwrap_or(("", rest));
            [nick, user, host]
        }
        None => {
            // Without a `!`, the mask is only a nickname.
            let (nick, user) = mask.rsplit_once('!').unwrap_or((mask, ""));
            [nick, user, ""]
        }
    };
    parts.map(|part| if part.is_empty() { "*" } else { part })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_parts_match_anything() {
        for (mask, parts) in [
            ("ann", ["ann", "*", "*"]),
            ("ann!u", ["ann", "u", "*"]),
            ("u@host", ["*", "u", "host"]),
            ("!@host", ["*", "*", "host"]),
            ("a!b@c!u@host", ["a!b@c", "u", "host"]),
        ] {
            assert_eq!(split(mask), parts);
        }
    }
}
