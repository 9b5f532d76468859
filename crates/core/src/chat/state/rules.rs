//! The registers that describe a room itself: its join policy, visibility, writers, names and founder.

use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, RoomRulesSource, Writers};

use super::ReplicatedState;
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::registers::ROOM;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;

pub(crate) const JOIN_POLICY: u128 = 1;
pub(crate) const LISTING: u128 = 2;
pub(crate) const WRITERS: u128 = 3;
/// The subkey of the user to whom the room was transferred: see `transfer.rs`.
pub(crate) const FOUNDER: u128 = 6;

/// The subkey of the deletion marker. Its value is the Unix millisecond up to which messages were
/// deleted.
pub(crate) const DELETED: u128 = 5;
/// Tags a subkey as a name. The higher bits identify the name.
const NAME: u128 = 4;
const NAME_BITS: u128 = 0xffff_ffff;

impl RoomRulesSource for ReplicatedState {
    /// Reads a room's settings. A value that this version cannot decode counts as the strictest
    /// one.
    ///
    /// A group ID makes the room private by default, so it stays private even if its server crashes
    /// after replicating only the room's creation. An imported room is public if it was imported so.
    fn room_rules(&self, room: RoomId) -> RoomRules {
        let is_private =
            room.is_group() && !self.was_imported_public(room) && !bug!(GroupsBeginOpen);
        let mut join_policy = if is_private { Door::Invited } else { Door::Open };

        let mut listing = None;
        let mut writers = Writers::All;
        for (about, value, _) in self.features(ROOM, room) {
            match about {
                JOIN_POLICY => {
                    join_policy =
                        registers::join_policy(room).decode(value).unwrap_or(Door::Invited)
                }
                LISTING => {
                    listing =
                        Some(registers::listing(room).decode(value).unwrap_or(Listing::Hidden))
                }
                WRITERS => {
                    writers = registers::writers(room)
                        .decode(value)
                        .map_or(Writers::Ops, |(writers, _)| writers)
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

/// Whether a subkey of a room's registers is one of its names.
pub(crate) const fn is_name(about: u128) -> bool {
    about & NAME_BITS == NAME
}

/// The subkey for a name, which is the same for all its spellings.
pub(crate) fn name_subkey(name: &str) -> u128 {
    let bits = first_sixteen(&blake3::hash(fold(name).as_bytes()));
    (bits & !NAME_BITS) | NAME
}
