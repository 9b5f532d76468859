//! Kicks a user from a room.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;

/// Kicks a user from a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Kick {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The user's nickname.
    pub nick: String,
    /// The reason, which may be empty.
    pub reason: String,
}
