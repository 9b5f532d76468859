//! A room's three access settings, the request that changes them, and the update that reports them.
//!
//! - [`Door`] is the join policy, which makes the room public or private.
//! - [`Listing`] says whether the room directory shows the room.
//! - [`Writers`] says who can post.
//!
//! A user is *admitted* to a private room when a moderator invites them, which allows them to join.
//! A room's *subscribers* are the sessions that watch its member list, with `WatchMembers`.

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

/// A room's name and settings. This update is sent to the room's subscribers at the start and after
/// each change, and to a user who has just been invited.
#[update(9)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RoomDetails {
    /// The room.
    pub room: RoomId,
    /// The room's name.
    pub name: String,
    /// The room's settings.
    pub rules: RoomRules,
    /// Why the recipient gets this update.
    pub to_you: RoomRelation,
}

/// How the recipient of a [`RoomDetails`] update is related to the room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RoomRelation {
    /// The recipient has the room open.
    Open,
    /// The recipient was just invited, and can join.
    Joinable {
        /// The nickname of the user who invited them.
        by: String,
    },
}

/// A room's join policy, which says who can join it.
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
        Self { door: Door::default(), listing: Listing::Listed, writers: Writers::default() }
    }
}

/// Something that knows every room's settings. The core implements this trait for a server's
/// replicated state, which this crate can't name.
#[doc(hidden)]
pub trait RoomRulesSource {
    fn room_rules(&self, room: RoomId) -> RoomRules;
}

impl RoomRules {
    /// Reads a room's settings from `rooms`, which is a server's replicated state.
    pub fn of(rooms: &impl RoomRulesSource, room: RoomId) -> Self {
        rooms.room_rules(room)
    }
}
