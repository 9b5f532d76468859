//! Lets a moderator kick a user from a room. Unlike a banned user, they can rejoin, but a private
//! room must admit them again first.
//!
//! [`Kick`] dates from the first release, so it is declared in `features/legacy.rs` and has no
//! `#[request]` attribute.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;

/// Kicks a user from a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Kick {
    /// The request's ID, which the response echoes.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The user's nickname.
    pub nick: String,
    /// The reason, which may be empty.
    pub reason: String,
}
