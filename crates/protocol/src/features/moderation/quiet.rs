//! Lets a moderator make a user *read-only* in a room: the user can still read the room, but can't
//! post in it. The code also calls such a user *quiet*.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::features::account::settings::Switch;
use crate::features::user_ref::UserRef;
use crate::types::id::{AccountId, RoomId};

/// The maximum number of read-only users in a room.
pub const QUIET_STORED_MAX: usize = 10_000;

/// Makes a user read-only in a room, or lets them post again.
#[request(8, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetReadOnly {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: UserRef,
    /// `On` makes the user read-only, and `Off` lets them post again.
    pub to: Switch,
}

/// Asks whether a user is read-only in a room. Only those who can make users read-only there can
/// ask. Answered by [`ReadOnlyStatus`].
#[request(43, Reads, response = ReadOnlyStatus)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetReadOnly {
    /// The room.
    pub room: RoomId,
    /// The user in question.
    pub account: AccountId,
}

/// Says whether a user is read-only in a room: the response to [`GetReadOnly`].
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
