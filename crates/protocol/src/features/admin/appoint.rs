//! Roles that the cluster's owner grants: ownership, the right to invite users to the cluster, and moderator of a room
//! that has none left.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// Gives a user a rank in a room or in the cluster.
#[request(25, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appoint {
    /// The room in which the user becomes a moderator, or [`RoomId::cluster`].
    pub room: RoomId,
    /// The user.
    pub account: AccountId,
    /// For the cluster, [`Rank::Founder`] transfers ownership and [`Rank::Op`] allows inviting
    /// users.
    pub rank: Rank,
}
