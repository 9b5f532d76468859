//! Sets a room's retention policy.

use serde::{Deserialize, Serialize};

use crate::types::event::Retention;
use crate::types::id::RequestId;

/// Sets how long a room's messages are retained.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Keep {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// The policy.
    pub keep: Retention,
}
