//! Message history: a page of a room or of a direct conversation.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;
use crate::types::time::Key;
use crate::wire::session::Target;

/// Asks for a page. Answered by [`Page`](crate::wire::session::Page).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct History {
    /// Echoed in the response.
    pub request: RequestId,
    /// The room or direct conversation.
    pub of: Target,
    /// Return entries before this key, or the newest if `None`.
    pub before: Option<Key>,
    /// The number of entries, up to [`PAGE_LINES_MAX`](crate::wire::session::PAGE_LINES_MAX).
    pub limit: u32,
}
