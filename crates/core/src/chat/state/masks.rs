//! A room's lists of `nick!user@host` patterns, and the index that messages are checked against.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::room::modes::MaskList;
use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::chat::registers;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;
use crate::types::{first_sixteen, mask, to_bytes};

/// The value of a `ROOM_MASKS` register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredMask {
    pub(crate) list: MaskList,
    pub(crate) mask: String,
    /// False once it is removed.
    pub(crate) is_listed: bool,
    /// The moderator's name at the time.
    pub(crate) by: String,
}

/// The subkey of a mask's register, which is the same for all its spellings.
pub(crate) fn subkey(list: MaskList, mask: &str) -> u128 {
    first_sixteen(&blake3::hash(&to_bytes(&(list, fold(mask)))))
}

/// The subkeys of each room's listed masks. The registers also hold all that were ever removed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct MaskIndex(BTreeMap<RoomId, BTreeSet<u128>>);

impl MaskIndex {
    /// Updates the index after a mask's register has changed to `value`.
    pub(super) fn update(&mut self, room: RoomId, subkey: u128, value: &[u8]) {
        if registers::room_mask(room, subkey).decode(value).is_some_and(|stored| stored.is_listed) {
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
    subkeys.filter_map(move |key| Some((*key, state.get(registers::room_mask(room, *key))?)))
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
    if masks.peek().is_none() {
        return false;
    }

    let nick = state.display_name(account);
    let host = mask::host(account);
    masks.any(|(_, stored)| {
        let mut parts = split(&stored.mask).into_iter().zip([&nick, mask::USER, &host]);
        parts.all(|(pattern, text)| mask::matches(pattern, text))
    })
}

/// Whether a user matches a ban mask and no exception.
pub(crate) fn is_banned(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    is_matched(state, room, MaskList::Bans, account)
        && !is_matched(state, room, MaskList::BanExceptions, account)
}

/// A mask's patterns for the name, the user and the host. Those that it leaves out match anything.
pub(crate) fn split(mask: &str) -> [&str; 3] {
    let parts = match mask.rsplit_once('@') {
        Some((rest, host)) => {
            let (nick, user) = rest.rsplit_once('!').unwrap_or(("", rest));
            [nick, user, host]
        }
        None => {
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
