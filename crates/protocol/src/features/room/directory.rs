//! The room directory.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{RequestId, RoomId};
use crate::wire::session::RoomList;

/// Asks for the rooms that are not archived. Answered by [`RoomList`](crate::wire::session::RoomList).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ListRooms {
    /// Echoed in the response.
    pub request: RequestId,
}

/// Like [`ListRooms`], with the archived rooms. Answered by any number of [`DirectoryMarks`], and then [`RoomList`](crate::wire::session::RoomList).
///
/// - Response: `DirectoryMarks` (96), then the `Rooms` list.
#[request(146, Reads, response = RoomList, also = DirectoryMarks)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListAllRooms {}

/// What [`RoomInfo`](crate::wire::session::RoomInfo) doesn't say about some of the rooms in the list that follows.
#[update(96)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct DirectoryMarks {
    /// Those that are archived.
    pub archived: Vec<RoomId>,
    /// Those that are private or hidden, or have a key.
    pub restricted: Vec<RoomId>,
}
