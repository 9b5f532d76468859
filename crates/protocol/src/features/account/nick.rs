//! Changing a nickname.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;

/// Asks for another name. Answered by [`Named`](crate::wire::session::Named).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Nick {
    /// Echoed in the response.
    pub request: RequestId,
    /// The name asked for.
    pub nick: String,
}
