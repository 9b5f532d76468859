//! Lists a room's participants, or looks up one user. The *participants* are the room's members,
//! and any other users who have it open.
//!
//! [`Who`] dates from the first release, so it is declared in `features/legacy.rs` and has no
//! `#[request]` attribute.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;

/// Requests a room's participants, or one user. Answered by
/// [`Participants`](crate::wire::session::Participants).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Who {
    /// The request's ID, which the response echoes.
    pub request: RequestId,
    /// The room's name. To look up one user instead, this is `@` followed by their nickname or
    /// account ID.
    pub room: String,
}
