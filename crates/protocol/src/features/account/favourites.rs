//! A user's favourite conversations, which their devices share.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::RoomId;

/// The maximum number of favourites per account.
pub const FAVOURITES_MAX: usize = 1000;

/// Adds or removes a favourite. Any ID is accepted, because a direct conversation exists only from its first message.
///
/// - Response: `Done`. The account's followers get `Favourites` (94).
#[request(144, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetFavourite {
    /// The room or direct conversation.
    pub room: RoomId,
    /// Its new state.
    pub is_favourite: bool,
}

/// An account's favourites. Once it has had any, this is sent to its followers initially and on each change.
#[update(94)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Favourites {
    /// The conversations, including those that the user has left.
    pub rooms: Vec<RoomId>,
}
