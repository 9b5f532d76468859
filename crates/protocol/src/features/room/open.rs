//! Requests that open and close a room in a session. A session receives the messages of the rooms
//! that it has open.
//!
//! Opening a room either *joins* it, which makes the user a member until they leave, or only
//! *watches* it for this session. Likewise, closing a room may or may not end the membership.
//!
//! Both requests are from the first release, so they carry their own ID and have no `#[request]`
//! attribute.

use serde::{Deserialize, Serialize};

use crate::types::id::RequestId;
use crate::wire::session::{CloseMode, Mode};

/// Opens a room in this session. The response is [`RoomOpened`](crate::wire::session::RoomOpened).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Open {
    /// The request's ID, which the response repeats.
    pub request: RequestId,
    /// The room's name. The room is created if it does not exist.
    pub room: String,
    /// How many of the room's latest timeline entries the response includes, up to
    /// [`PAGE_LINES_MAX`](crate::wire::session::PAGE_LINES_MAX).
    pub last: u32,
    /// Whether to join, or to watch for this session only.
    pub mode: Mode,
}

/// Closes a room in this session. The response is [`Item::Done`](crate::wire::session::Item::Done).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Close {
    /// The request's ID, which the response repeats.
    pub request: RequestId,
    /// The room's name.
    pub room: String,
    /// Whether the user also leaves the room, or stays a member.
    pub mode: CloseMode,
}
