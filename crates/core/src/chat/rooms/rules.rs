//! The registers that describe a room itself: its join policy, visibility, writers, names and founder.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::Rooms;
use crate::bugs::bug;
use crate::chat::register_kinds::ROOM;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, RoomId};
use crate::types::name::fold;

pub(crate) const DOOR: u128 = 1;
pub(crate) const LISTING: u128 = 2;
pub(crate) const WRITERS: u128 = 3;
/// To whom it was handed over: see `hand_over.rs`.
pub(crate) const FOUNDER: u128 = 6;

/// What says that a room was deleted, and up to which unix millisecond its messages went with it.
pub(crate) const DELETED: u128 = 5;
/// Marks a name; the bits above these say which one.
const NAME: u128 = 4;
const NAME_BITS: u128 = 0xffff_ffff;

/// Who may come into a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Door {
    /// Anybody.
    #[default]
    Open,
    /// Whoever is let in. Nobody else learns anything of the room.
    Invited,
}

/// Who learns that a room is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Listing {
    /// Everybody: the list of rooms shows it. Of a closed room it shows only the name.
    Listed,
    /// Its members. If the room is open, also anybody who knows its name.
    Hidden,
}

/// Who may write in a room, among those who may be in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Writers {
    /// Everybody.
    #[default]
    All,
    /// Members.
    Members,
    /// Whoever has registered his name, and the ops.
    Registered,
    /// The founder and the ops.
    Ops,
}

/// How a room is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Rules {
    /// Who may come in.
    pub door: Door,
    /// Who learns that it is there. Unless somebody has set this, an open room is listed and a closed one is hidden.
    pub listing: Listing,
    /// Who may write.
    pub writers: Writers,
}

impl Default for Rules {
    fn default() -> Self {
        let (door, writers) = (Door::default(), Writers::default());
        Self { door, listing: Listing::Listed, writers }
    }
}

impl Rules {
    /// The rules of a room. A value that this version cannot read counts as the strictest one.
    ///
    /// The id of a private group closes it until somebody opens it. So it is closed even if the server that makes it
    /// dies when the others have heard only that the room exists.
    pub(crate) fn of(rooms: &Rooms, room: RoomId) -> Self {
        let is_shut = room.is_group() && !bug!(GroupsBeginOpen);
        let mut door = if is_shut { Door::Invited } else { Door::Open };
        let (mut listing, mut writers) = (None, Writers::All);
        for (about, value, _) in rooms.features(ROOM, room) {
            match about {
                DOOR => door = read(value).unwrap_or(Door::Invited),
                LISTING => listing = Some(read(value).unwrap_or(Listing::Hidden)),
                WRITERS => writers = read(value).unwrap_or(Writers::Ops),
                _ => {}
            }
        }
        let unsaid = if door == Door::Open { Listing::Listed } else { Listing::Hidden };
        Self { door, listing: listing.unwrap_or(unsaid), writers }
    }
}

pub(crate) fn read<T: DeserializeOwned>(value: &[u8]) -> Option<T> {
    postcard::from_bytes(value).ok()
}

/// To whom a room was handed over last.
pub(crate) fn handed_to(rooms: &Rooms, room: RoomId) -> Option<AccountId> {
    read(rooms.feature(ROOM, room, FOUNDER)?.0)
}

/// Whether something that is kept about a room is a name of it.
pub(crate) const fn is_name(about: u128) -> bool {
    about & NAME_BITS == NAME
}

/// What a name is kept under: the same for all its spellings.
pub(crate) fn about(name: &str) -> u128 {
    let bits = first_sixteen(&blake3::hash(fold(name).as_bytes()));
    (bits & !NAME_BITS) | NAME
}
