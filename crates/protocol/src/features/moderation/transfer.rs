//! Transfers a room to a new founder. The previous founder remains a moderator.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::RoomId;

/// Makes one of a room's members its new founder.
#[request(10, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransferRoom {
    /// The room.
    pub room: RoomId,
    /// The new founder.
    pub to: UserRef,
}
