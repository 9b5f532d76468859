//! Leaving a room with a reason.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

/// Leaves a room on all of the user's devices. Answered by done.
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
