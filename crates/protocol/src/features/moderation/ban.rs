//! Room bans: the user is removed and cannot rejoin until the ban expires or is lifted.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::RoomId;

/// The maximum number of accounts that are banned from a room at a time.
pub const BANS_STORED_MAX: usize = 10_000;

/// Bans a user from a room, or lifts the ban.
#[request(7, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ban {
    /// The room.
    pub room: RoomId,
    /// The user to ban or unban.
    pub whom: UserRef,
    /// Whether to ban or unban.
    pub sentence: BanAction,
}

/// Whether to ban or unban a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BanAction {
    /// Removes the user from the room, and keeps them out.
    Banned {
        /// The duration in milliseconds; 0 means permanent.
        for_ms: u64,
        /// The reason, which may be empty.
        reason: String,
    },
    /// Lifts the ban, so that the user can rejoin.
    Lifted,
}
