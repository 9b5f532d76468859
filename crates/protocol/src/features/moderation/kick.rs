//! Kicks a user from a room. They can rejoin, but a private room must admit them again first. A
//! user who posts in a room without being a member can also be kicked.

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
