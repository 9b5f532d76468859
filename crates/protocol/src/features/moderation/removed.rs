//! Tells a user who is removed from a room whether they can join it again.

use chatty_derive::{New, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// Whether a user can rejoin a room from which they were removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Rejoin {
    /// They can rejoin, as far as the client knows. This applies if no [`Removed`] has arrived, and
    /// older servers never send one.
    #[default]
    Allowed,
    /// A moderator has to add them first.
    NeedsInvitation,
    /// They are banned.
    Banned,
}

/// Says why a user who is removed from a room can't simply rejoin it. Sent right before
/// `RoomClosed`, and left out if they can rejoin.
#[update(27)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Removed {
    /// The room.
    pub room: RoomId,
    /// What prevents the user from rejoining.
    pub rejoin: Rejoin,
}
