//! Binds a room name to the room that was open under that name when the application used it. The
//! room is then addressed by id, so that nothing reaches another room that has taken the name
//! since.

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
    /// Encodes the reference for a server of version `minor`. Older servers have no renamed rooms.
    pub(super) fn encode(self, minor: u16) -> String {
        match self.room {
            Some(room) if minor >= IDS_SINCE => by_id(room, self.name),
            _ => self.name.to_owned(),
        }
    }

    /// Whether both refer to the same room.
    pub(super) fn is_same_room(self, other: RoomRef<'_>) -> bool {
        match (self.room, other.room) {
            (Some(room), Some(other)) => room == other,
            _ => fold(self.name) == fold(other.name),
        }
    }
}

/// Returns the string with which an application refers to a room that it had open, possibly before
/// a restart: the name if the id is derived from it, otherwise the id. The ids of private groups
/// and renamed rooms are not derived from their names, and a server that does not know them may
/// have another room with that name.
pub fn named(room: RoomId, name: &str) -> String {
    let follows = RoomId::public(name);
    if room == follows || room == follows.successor() {
        return name.to_owned();
    }
    by_id(room, name)
}

/// Encodes a target for a server of version `minor`. A room target is bound to `room`.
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
