//! The request that changes a user's nickname.
//!
//! It dates from the first release, so it has no `#[request]` attribute and carries its own request
//! ID: see [`LegacyRequest`](crate::features::LegacyRequest).

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;

/// Asks to change the requester's nickname. Answered by [`Named`](crate::wire::session::Named).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Nick {
    /// The request's ID, which the response repeats.
    pub request: RequestId,
    /// The new nickname.
    pub nick: String,
}
