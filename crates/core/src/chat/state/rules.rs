//! Reads the registers that describe a room itself.
//!
//! A room's [`RoomRules`] say who can join it ([`Door`]), whether it appears in the room list
//! ([`Listing`]), and who can post in it ([`Writers`]). Further registers hold the names that it
//! was given, its deletion, its founder, and whether it is archived.
//!
//! All but the last are registers of the kind `ROOM`. The constants here are their *subkeys*, which
//! tell them apart. Each name has a subkey of its own, so that former names are kept.

use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, RoomRulesSource, Writers};

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::registers::ROOM;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;

// The subkeys of the three rules.
pub(crate) const JOIN_POLICY: u128 = 1;
pub(crate) const LISTING: u128 = 2;
pub(crate) const WRITERS: u128 = 3;

/// The subkey of the register that names the user to whom the room was last transferred.
pub(crate) const FOUNDER: u128 = 6;

/// The subkey of the register that deletes the room. Its value is the Unix millisecond up to which
/// messages were deleted.
pub(crate) const DELETED: u128 = 5;

/// The lowest 32 bits of every name's subkey. The higher bits are a hash of the name.
const NAME_TAG: u128 = 4;
/// The bits of a subkey that hold [`NAME_TAG`].
const TAG_MASK: u128 = 0xffff_ffff;

impl RoomRulesSource for ReplicatedState {
    /// Reads a room's rules. A value that this version cannot decode counts as the strictest one.
    fn room_rules(&self, room: RoomId) -> RoomRules {
        // A room that is created private gets a group ID, which makes it private by default. So it
        // stays private even if its server crashes after replicating only the creation. Every
        // imported room has a group ID too, including those that were public.
        let is_private_by_default =
            room.is_group() && !self.was_imported_public(room) && !bug!(GroupsBeginOpen);

        let mut join_policy = if is_private_by_default { Door::Invited } else { Door::Open };
        let mut listing = None;
        let mut writers = Writers::All;
        for (subkey, value, _) in self.features(ROOM, room) {
            match subkey {
                JOIN_POLICY => {
                    let decoded = registers::join_policy(room).decode(value);
                    join_policy = decoded.unwrap_or(Door::Invited);
                }
                LISTING => {
                    let decoded = registers::listing(room).decode(value);
                    listing = Some(decoded.unwrap_or(Listing::Hidden));
                }
                WRITERS => {
                    let decoded = registers::writers(room).decode(value);
                    writers = decoded.map_or(Writers::Ops, |(writers, _)| writers);
                }
                _ => {}
            }
        }

        let default_listing =
            if join_policy == Door::Open { Listing::Listed } else { Listing::Hidden };
        RoomRules { door: join_policy, listing: listing.unwrap_or(default_listing), writers }
    }
}

/// Whether a room is archived. A value that this version cannot decode counts as archived.
pub(crate) fn is_archived(state: &ReplicatedState, room: RoomId) -> bool {
    state.get_or(registers::archived(room), true) == Some(true)
}

/// The user to whom a room was last transferred.
pub(crate) fn transferred_to(state: &ReplicatedState, room: RoomId) -> Option<AccountId> {
    state.get(registers::founder(room))
}

/// Whether a subkey is that of a register that holds one of a room's names.
pub(crate) const fn is_name(subkey: u128) -> bool {
    subkey & TAG_MASK == NAME_TAG
}

/// The subkey for a name, which is the same for all its spellings.
pub(crate) fn name_subkey(name: &str) -> u128 {
    let hash = first_sixteen(&blake3::hash(fold(name).as_bytes()));
    (hash & !TAG_MASK) | NAME_TAG
}
