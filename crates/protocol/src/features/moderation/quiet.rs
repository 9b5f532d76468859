//! Read-only (quieted) users, who can read a room but not post in it.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::settings::Switch;
use crate::features::user_ref::UserRef;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of read-only users in a room.
pub const QUIET_STORED_MAX: usize = 10_000;

/// Makes a user read-only, or lifts the restriction.
#[request(8, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetReadOnly {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: UserRef,
    /// `On` makes the user read-only.
    pub to: Switch,
}

/// Asks whether someone is read-only in a room. For those who can change that. Answered by [`ReadOnlyStatus`].
#[request(43, Reads, response = ReadOnlyStatus)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetReadOnly {
    /// The room.
    pub room: RoomId,
    /// The user in question.
    pub account: AccountId,
}

/// The answer to [`GetReadOnly`].
#[update(28)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadOnlyStatus {
    /// The room.
    pub room: RoomId,
    /// The user in question.
    pub account: AccountId,
    /// Whether a moderator has made them read-only.
    pub is_read_only: bool,
}
