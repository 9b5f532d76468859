//! The durability of changes.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{Mid, RoomId};
use crate::types::time::Key;
use crate::wire::session::Level;

/// What to show for a change that is only [`Level::Stored`].
pub const STORED_WARNING: &str =
    "Your change is on one server only. It can be lost until a majority of the servers have it.";

/// How far a change has got. A change that needs no other server, or writes nothing, has no status.
#[update(62)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ChangeStatus {
    /// The client's ID for the change.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
    /// `None` before the response, and then as for a message that was sent at [`Level::Replicated`].
    pub level: Option<Level>,
}

/// Asks for the [`ChangeStatus`] of a change that an earlier session made.
#[request(110, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WatchChange {
    /// The change's ID.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
}

/// A watched change is on no server any more, because the only disk that had it was lost.
#[update(161)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ChangeLost {
    /// The change's ID.
    pub mid: Mid,
    /// Its last event.
    pub key: Key,
}

/// A ban or another restriction that is not replicated yet, and that the account made or its message relies on. A
/// [`ChangeStatus`] with the same key follows once it is replicated.
#[update(162)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnreplicatedRestriction {
    /// Its event.
    pub key: Key,
    /// The messages that must not be sent to a server that lacks it.
    pub dependents: Dependents,
    /// What to send in [`ResendRestriction`], unless this kind of change can't be resent. Only servers can read it.
    pub sealed: Option<Vec<u8>>,
    /// The names that lead to the room in `dependents`, if the user is in it. A client needs them for a room that it hasn't opened.
    pub room_names: Vec<String>,
}

impl UnreplicatedRestriction {
    /// Creates it without a room's names.
    pub const fn new(key: Key, dependents: Dependents, sealed: Option<Vec<u8>>) -> Self {
        Self { key, dependents, sealed, room_names: Vec::new() }
    }
}

/// Which of a client's messages rely on a restriction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Dependents {
    /// None, because anyone can read the room.
    None,
    /// Those in this room.
    Room(RoomId),
    /// All.
    All,
}

/// Brings an [`UnreplicatedRestriction`] to another server. It keeps its original time, so any later decision wins.
#[request(247, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ResendRestriction {
    /// As the first server sent it.
    pub sealed: Vec<u8>,
}

/// The maximum number of rooms that [`WatchRestriction`] describes. Later ones are ignored.
pub const RESTRICTED_ROOMS_MAX: usize = 64;

/// The maximum number of names in [`RestrictedRoomNames`] and in [`UnreplicatedRestriction`].
pub const RESTRICTED_NAMES_MAX: usize = 128;

/// Like [`WatchChange`], for a restriction that can't be resent. [`RestrictedRoomNames`] comes before its status.
#[request(248, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct WatchRestriction {
    /// Its event.
    pub key: Key,
    /// The rooms among its [`Dependents`].
    pub rooms: Vec<RoomId>,
}

/// The names that lead to the rooms of a [`WatchRestriction`] at this server, which may know of renames that the client doesn't.
#[update(163)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RestrictedRoomNames {
    /// The restriction's event.
    pub key: Key,
    /// The current names first, and then the former ones. Rooms that the user can't read are left out.
    pub names: Vec<(RoomId, String)>,
}
