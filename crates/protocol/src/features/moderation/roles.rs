//! Appointing and removing a room's moderators. Any moderator can appoint others. The founder's
//! role changes hands only by a transfer: see [`super::transfer`].
//!
//! [`Role`] dates from the first release, so it is declared in `features/legacy.rs` and has no
//! `#[request]` attribute.

use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::RequestId;

/// Grants or revokes the moderator role.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Role {
    /// The request's ID, which the response echoes.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The user's nickname.
    pub nick: String,
    /// [`Rank::Op`] makes the user a moderator, and [`Rank::Member`] an ordinary member.
    pub rank: Rank,
}
