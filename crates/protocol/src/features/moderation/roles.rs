//! Room roles: the founder, and moderators (ops), who can appoint other moderators.

use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::RequestId;

/// Grants or revokes the moderator role.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Role {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The user's nickname.
    pub nick: String,
    /// [`Rank::Op`] or [`Rank::Member`].
    pub rank: Rank,
}
