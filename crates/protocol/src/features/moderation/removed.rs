//! Tells a user who is removed from a room whether they can join it again.

use chatty_derive::{New, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// Whether a user can join a room that was closed for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Rejoin {
    /// They can, as far as is known. Older servers never say otherwise.
    #[default]
    Allowed,
    /// A moderator has to add them first.
    NeedsInvitation,
    /// They are banned.
    Banned,
}

/// Sent right before the item that closes a room, if the user cannot simply join it again.
#[update(27)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Removed {
    /// The room.
    pub room: RoomId,
    /// What stands in the way.
    pub rejoin: Rejoin,
}
