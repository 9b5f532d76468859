//! The request with which a client reports the timeline entries that it has displayed. That has
//! three effects:
//!
//! - Direct messages among them no longer wait to be delivered.
//! - Each room's read marker advances, which lowers its unread count.
//! - The mentions and thread replies that the server has up to those entries count as seen in the
//!   user's [Activity](super::activity).
//!
//! The request is from the first release, so it carries its own ID and has no `#[request]`
//! attribute.

use serde::{Deserialize, Serialize};

use crate::types::id::{RequestId, RoomId};
use crate::types::time::Key;

/// Reports that timeline entries were displayed. The response is
/// [`Item::Done`](crate::wire::session::Item::Done).
///
/// If the session has declared itself [`Unattended`](crate::wire::session::Request::Unattended), no
/// person is reading it, so the entries stay unread for the user.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Mark {
    /// The request's ID, which the response repeats.
    pub request: RequestId,
    /// The conversation and position of each entry, for at most
    /// [`MARKS_MAX`](crate::wire::session::MARKS_MAX) entries.
    pub shown: Vec<(RoomId, Key)>,
}
