//! Lists a room's participants, or looks up a user by name.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;

/// Requests the participants. Answered by [`Participants`](crate::wire::session::Participants).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Who {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name, or `@` and a nickname or account to look up one user.
    pub room: String,
}
