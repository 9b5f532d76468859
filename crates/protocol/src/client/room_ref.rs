//! Addresses a room by its ID as well as its name.
//!
//! An application names rooms, but a name can pass to another room after a rename or a deletion. So
//! the client remembers which room was open under a name when the application used it. A message to
//! `lobby` that is resent later then still goes to the original room.
//!
//! Requests have only a string for the room. That *room reference* is either a plain name, or `#ID
//! name` as [`by_id`] builds it.

use crate::types::id::RoomId;
use crate::types::strings::name::fold;
use crate::wire::session::{IDS_SINCE, Target, by_id};

/// A room name and the room that it referred to.
#[derive(Clone, Copy, Debug)]
pub(super) struct RoomRef<'a> {
    pub(super) name: &'a str,
    /// `None` if no room was open under the name. The server then resolves the name.
    pub(super) room: Option<RoomId>,
}

impl RoomRef<'_> {
    /// Builds the room reference for a server whose protocol version is `minor`. A server that is
    /// too old for IDs gets only the name, which is safe because it has no renamed rooms.
    pub(super) fn encode(self, minor: u16) -> String {
        match self.room {
            Some(room) if minor >= IDS_SINCE => by_id(room, self.name),
            _ => self.name.to_owned(),
        }
    }

    /// Whether both refer to the same room. Unless both have an ID, their names are compared,
    /// ignoring case.
    pub(super) fn is_same_room(self, other: RoomRef<'_>) -> bool {
        match (self.room, other.room) {
            (Some(room), Some(other)) => room == other,
            _ => fold(self.name) == fold(other.name),
        }
    }
}

/// Returns the string with which an application refers to a room that it had open, possibly before
/// a restart.
///
/// The string is just the name if the room's ID is derived from that name. Otherwise it includes
/// the ID. That is the case for private groups and renamed rooms: a server that doesn't know such a
/// room yet may have another room with the same name.
pub fn named(room: RoomId, name: &str) -> String {
    // The first room with a name has the derived ID, and the next one has that ID's successor.
    let derived = RoomId::public(name);
    if room == derived || room == derived.successor() {
        return name.to_owned();
    }
    by_id(room, name)
}

/// Encodes a target for a server whose protocol version is `minor`. If the target is a room, `room`
/// is its ID, as far as the client knows it.
pub(super) fn encode_target(to: &Target, room: Option<RoomId>, minor: u16) -> Target {
    match to {
        Target::Room(name) => Target::Room(RoomRef { name, room }.encode(minor)),
        Target::Nick(_) | Target::Account(_) => to.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn room_is_named_if_id_derives_from_name() {
        let lobby = RoomId::public("lobby");
        let by_name = [lobby, lobby.successor()].map(|room| named(room, "Lobby"));
        assert_eq!(by_name, ["Lobby", "Lobby"]);
        assert_eq!(named(lobby, "hall"), by_id(lobby, "hall"));
    }
}
