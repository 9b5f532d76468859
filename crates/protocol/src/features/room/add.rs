//! Requests for adding another user to a room, and for finding the users whom a message mentions
//! but who are not in its room.
//!
//! *Adding* makes the user a member at once. *Admitting*, which the request `AdmitUser` does, only
//! allows the user to join. A *visitor*, who has no account, can only be admitted.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::user_ref::UserRef;
use crate::types::id::{AccountId, RoomId};

/// Makes another user a member of a room at once.
///
/// - Response: `Done`. After the refusal `join-first`, use `AdmitUser` instead: the user is a
///   visitor, or a server is too old.
#[request(140, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AddMember {
    /// The room.
    pub room: RoomId,
    /// The user to add.
    pub user: UserRef,
}

/// Says who added the recipient to a room. If they were ever added, this update is sent before the
/// room's entry in their conversation list.
#[update(90)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AddedBy {
    /// The room.
    pub room: RoomId,
    /// The account and nickname of the user who added the recipient. `None` if the recipient has
    /// joined by themselves since.
    pub user: Option<(AccountId, String)>,
}

/// Finds the users whom a text mentions with `@` but who are not members of a room, so that the
/// author can add them.
///
/// - Response: `MentionedOutsiders` (91), then `Done`.
#[request(141, Reads, response = MentionedOutsiders)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FindMentionedOutsiders {
    /// The room.
    pub room: RoomId,
    /// The text of the message.
    pub text: String,
}

/// The response to [`FindMentionedOutsiders`]. It includes users who can't be added, so that it
/// does not reveal who has blocked the requester.
#[update(91)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct MentionedOutsiders {
    /// The room.
    pub room: RoomId,
    /// The account and nickname of each mentioned user who is not a member.
    pub users: Vec<(AccountId, String)>,
}
