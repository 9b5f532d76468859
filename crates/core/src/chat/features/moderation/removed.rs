//! Tells a user who is removed from a room whether they can join it again.

use serde::{Deserialize, Serialize};

use crate::chat::access::{Denied, Removal};
use crate::chat::features::Tell;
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
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Removed {
    /// The room.
    pub room: RoomId,
    /// What stands in the way.
    pub rejoin: Rejoin,
}

impl Tell for Removed {}

impl Removed {
    /// A removal from a room.
    pub const fn new(room: RoomId, rejoin: Rejoin) -> Self {
        Self { room, rejoin }
    }

    /// The removal of a user whose join would be denied for this reason.
    pub(crate) const fn because(room: RoomId, denied: &Denied) -> Self {
        let is_ban =
            matches!(denied, Denied::Removal(Removal { ban: Some(_), .. }, _) | Denied::MaskBanned);
        Self::new(room, if is_ban { Rejoin::Banned } else { Rejoin::NeedsInvitation })
    }
}
