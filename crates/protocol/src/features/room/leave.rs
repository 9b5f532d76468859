//! The request that ends a user's membership of a room, with a reason that the room's timeline
//! shows. [`Close`](super::open::Close) can leave a room without a reason.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

/// Leaves a room on all of the user's devices.
///
/// - Response: `Done`.
#[request(81, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaveRoom {
    /// The room's name.
    pub room: String,
    /// The reason, which may be empty.
    pub reason: String,
}
