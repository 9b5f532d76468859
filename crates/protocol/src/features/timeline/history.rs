//! The request for a page of a room's or a direct conversation's history. A client scrolls back by
//! passing the position of the oldest entry that it has.
//!
//! The request is from the first release, so it carries its own ID and has no `#[request]`
//! attribute.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;
use crate::types::time::Key;
use crate::wire::session::Target;

/// Asks for the newest timeline entries before a position. The response is a
/// [`Page`](crate::wire::session::Page).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct History {
    /// The request's ID, which the response repeats.
    pub request: RequestId,
    /// The room or direct conversation.
    pub of: Target,
    /// The position before which the page ends. With `None`, it ends with the newest entry.
    pub before: Option<Key>,
    /// The maximum number of entries to return, up to
    /// [`PAGE_LINES_MAX`](crate::wire::session::PAGE_LINES_MAX).
    pub limit: u32,
}
