//! Requests for joining a room that has a *key* (a password) or a member limit, and for inviting
//! users to a room.
//!
//! There are two kinds of invitation. A moderator's is stored, as with the request `AdmitUser`. It
//! lets the user join despite the key, the limit or the room being private. Another member's
//! invitation is not stored and grants nothing: it only notifies the user and the moderators.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::wire::session::RoomOpened;

/// Joins a room, and creates it if necessary. It works like [`Open`](crate::features::Open), but
/// can give the room's key.
///
/// - Response: `RoomOpened`.
#[request(84, Changes, response = RoomOpened)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinRoom {
    /// The room's name.
    pub room: String,
    /// The room's key. It is empty if the user gives none.
    pub key: String,
    /// How many of the room's latest timeline entries the response includes.
    pub last: u32,
}

/// Invites a user to a room that the requester is in. A moderator's invitation is stored, as with
/// `AdmitUser`. Another member's is only a notification.
///
/// - Response: `Done`.
#[request(85, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InviteUser {
    /// The room's name.
    pub room: String,
    /// The nickname of the user to invite.
    pub nick: String,
}

/// Reports an invitation to a room. It is sent to the gateway sessions of the invited user, and to
/// those of the room's moderators other than the inviter.
#[update(52)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserInvited {
    /// The room's name.
    pub room: String,
    /// The inviter's account and nickname.
    pub by: (AccountId, String),
    /// The invited user's account and nickname.
    pub invited: (AccountId, String),
}

/// Asks which rooms the requester is invited to.
///
/// - Response: `InvitedRooms` (53), with up to 200 rooms that moderators have invited the user to,
///   then `Done`.
#[request(86, Reads, response = InvitedRooms)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListInvitedRooms;

/// The names of the rooms that a user is invited to and has not joined.
#[update(53)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitedRooms(pub Vec<String>);
