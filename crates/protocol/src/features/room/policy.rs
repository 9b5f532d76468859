//! Room settings: public or private, listed or hidden, and who can post.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// Changes a room's settings. Those that are `None` stay unchanged.
#[request(9, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRoom {
    /// The room.
    pub room: RoomId,
    /// Who can join.
    pub door: Option<Door>,
    /// Who can discover the room.
    pub listing: Option<Listing>,
    /// Who can post.
    pub writers: Option<Writers>,
}

/// A room's settings. Sent to its subscribers initially and on each change, and to a user who is
/// admitted.
#[update(9)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomDetails {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// Its settings.
    pub rules: RoomRules,
    /// The recipient's relationship to it.
    pub to_you: RoomRelation,
}

/// The relationship of an update's recipient to the room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RoomRelation {
    /// They have it open.
    Open,
    /// They were just admitted and can join.
    Joinable {
        /// The name of the user who admitted them.
        by: String,
    },
}

/// Who can join a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Door {
    /// Anyone: a public room.
    #[default]
    Open,
    /// Only admitted users: a private room. Others learn nothing about it.
    Invited,
}

/// Who can discover a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Listing {
    /// Everyone, in the room directory. For a private room, only the name is shown.
    Listed,
    /// Its members and, if the room is public, anyone who knows its name.
    Hidden,
}

/// Who can post in a room, among those with access to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum Writers {
    /// Everybody.
    #[default]
    All,
    /// Members.
    Members,
    /// Users with a registered name, and moderators.
    Registered,
    /// The founder and moderators.
    Ops,
}

/// A room's settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomRules {
    /// Who can join.
    pub door: Door,
    /// Who can discover the room. By default a public room is listed and a private one is hidden.
    pub listing: Listing,
    /// Who can post.
    pub writers: Writers,
}

impl Default for RoomRules {
    fn default() -> Self {
        let join_policy = Door::default();
        let writers = Writers::default();
        Self { door: join_policy, listing: Listing::Listed, writers }
    }
}

/// A server's state of the rooms.
#[doc(hidden)]
pub trait RoomRulesSource {
    fn room_rules(&self, room: RoomId) -> RoomRules;
}

impl RoomRules {
    /// Reads a room's settings from a server's `Rooms`.
    pub fn of(rooms: &impl RoomRulesSource, room: RoomId) -> Self {
        rooms.room_rules(room)
    }
}
