//! Builds the `Removed` update, which tells a user who has lost access to a room why they can't
//! simply join it again: they are banned, or a moderator has to add them first.

pub use chatty_protocol::features::moderation::removed::{Rejoin, Removed};

use crate::chat::access::{Denied, Removal};
use crate::types::id::RoomId;

/// The update for a user who can't rejoin `room`. `denied` is the error that their join would get.
pub(crate) const fn removed_because(room: RoomId, denied: &Denied) -> Removed {
    // A `Removal` without a ban is a kick. `MaskBanned` is a ban by a pattern, as on IRC.
    let is_ban =
        matches!(denied, Denied::Removal(Removal { ban: Some(_), .. }, _) | Denied::MaskBanned);
    Removed::new(room, if is_ban { Rejoin::Banned } else { Rejoin::NeedsInvitation })
}
