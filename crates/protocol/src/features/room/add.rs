//! Adds a user to a room.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::{AccountId, RoomId};

/// Makes a user a member of a room. [`ErrorReason::JoinFirst`](crate::wire::session::ErrorReason::JoinFirst) means that they can only be admitted.
///
/// - Response: `Done`. After the refusal `join-first`, use `AdmitUser`: the user is a visitor, or a server is too
///   old.
#[request(140, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AddMember {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub user: UserRef,
}

/// Who added the recipient to a room. It precedes the room in their conversation list, if they were ever added.
#[update(90)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AddedBy {
    /// The room.
    pub room: RoomId,
    /// The user and their nickname. `None` if the recipient has joined by themselves since.
    pub user: Option<(AccountId, String)>,
}

/// Asks whom a text mentions with `@` who is not a member of a room, in order to add them. Answered by
/// [`MentionedOutsiders`], and then `Done`.
///
/// - Response: `MentionedOutsiders` (91), then `Done`.
#[request(141, Reads, response = MentionedOutsiders)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FindMentionedOutsiders {
    /// The room.
    pub room: RoomId,
    /// A message's text.
    pub text: String,
}

/// The response to [`FindMentionedOutsiders`]. It includes users who can't be added, so that it reveals no block.
#[update(91)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MentionedOutsiders {
    /// The room.
    pub room: RoomId,
    /// The users and their nicknames.
    pub users: Vec<(AccountId, String)>,
}
