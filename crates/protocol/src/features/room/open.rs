//! Opening and closing rooms.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;
use crate::wire::session::{CloseMode, Mode};

/// Opens a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Open {
    /// Answered by [`RoomOpened`](crate::wire::session::RoomOpened).
    pub request: RequestId,
    /// The room's name. The room is created if it does not exist.
    pub room: String,
    /// How many recent entries to send first, up to
    /// [`PAGE_LINES_MAX`](crate::wire::session::PAGE_LINES_MAX).
    pub last: u32,
    /// Whether to join, or to watch for this session only.
    pub mode: Mode,
}

/// Closes a room for this session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Close {
    /// Answered by [`Item::Done`](crate::wire::session::Item::Done).
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// Whether the account leaves the room.
    pub mode: CloseMode,
}
