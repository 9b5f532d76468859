//! Admits a user to a room, which allows one join even if the room is private, has a key or is full.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::RoomId;

/// The maximum number of accounts that are invited to a room at a time.
pub const ADMITTED_STORED_MAX: usize = 100_000;

/// Admits a user. They are notified if they are online and do not ignore the requester.
#[request(12, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdmitUser {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: UserRef,
}
