//! Roles that the cluster's owner grants with [`Appoint`].
//!
//! The owner can transfer the cluster to another user, allow a user to invite people, or appoint a
//! moderator in a room that has none left. The request expresses a role in the whole cluster as a
//! rank in the special room [`RoomId::cluster`].

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

/// Gives a user a role in a room or in the whole cluster. Only the owner can do this.
#[request(25, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appoint {
    /// The room in which the user becomes a moderator, or [`RoomId::cluster`] for a role in the
    /// whole cluster.
    pub room: RoomId,
    /// The user who gets the role.
    pub account: AccountId,
    /// The role. In a room, it must be [`Rank::Op`]. In the cluster, [`Rank::Founder`] transfers
    /// ownership, [`Rank::Op`] allows the user to invite people, and [`Rank::Member`] revokes that
    /// right.
    pub rank: Rank,
}
