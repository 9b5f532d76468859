//! Marks messages as displayed: direct messages stop being pending, a room's read marker advances, and the items in
//! Activity that the server has up to there are cleared.

use serde::{Deserialize, Serialize};

use crate::types::id::{RequestId, RoomId};
use crate::types::time::Key;

/// Reports that entries were displayed to a user, unless the session is
/// [`Request::Unattended`](crate::wire::session::Request::Unattended).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Mark {
    /// Answered by [`Item::Done`](crate::wire::session::Item::Done).
    pub request: RequestId,
    /// Their rooms and keys, up to [`MARKS_MAX`](crate::wire::session::MARKS_MAX).
    pub shown: Vec<(RoomId, Key)>,
}
