//! The request and update with which a user's devices share their favourite conversations.
//!
//! One device sends [`SetFavourite`], and the servers then send the whole list, [`Favourites`], to
//! the account's *followers*: its sessions that have sent `FollowAccount` to receive its updates.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// The maximum number of favourites per account.
pub const FAVOURITES_MAX: usize = 1000;

/// Adds or removes a favourite. The room doesn't have to exist, because a direct conversation only
/// exists from its first message on.
///
/// - Response: `Done`. The account's followers get `Favourites` (94).
#[request(144, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetFavourite {
    /// The room or direct conversation.
    pub room: RoomId,
    /// `true` adds the favourite, and `false` removes it.
    pub is_favourite: bool,
}

/// An account's favourites. If the account has ever had any, sessions that follow it receive this
/// at the start and after each change.
#[update(94)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Favourites {
    /// The conversations, including those that the user has left.
    pub rooms: Vec<RoomId>,
}
