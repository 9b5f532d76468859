//! Tells a user who is removed from a room whether they can join it again.

pub use chatty_protocol::features::moderation::removed::{Rejoin, Removed};

use crate::chat::access::{Denied, Removal};
use crate::types::id::RoomId;

/// The removal of a user whose join would be denied for this reason.
pub(crate) const fn removed_because(room: RoomId, denied: &Denied) -> Removed {
    let is_ban =
        matches!(denied, Denied::Removal(Removal { ban: Some(_), .. }, _) | Denied::MaskBanned);
    Removed::new(room, if is_ban { Rejoin::Banned } else { Rejoin::NeedsInvitation })
}
