//! Lets a moderator admit a user to a room.
//!
//! An *admission* allows the user to join once, even if the room is private, needs a password
//! (IRC's room key) or is full. After leaving or being kicked, they must be admitted again.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::RoomId;

/// The maximum number of admissions that a room can have at a time.
pub const ADMITTED_STORED_MAX: usize = 100_000;

/// Allows a user to join a room once, even if it is private, has a key or is full. The user is
/// notified, unless they are offline or ignore the requester.
#[request(12, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdmitUser {
    /// The room.
    pub room: RoomId,
    /// The user to admit.
    pub whom: UserRef,
}
