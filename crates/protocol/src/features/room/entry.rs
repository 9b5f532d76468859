//! Joining a room that has a key or a limit, and the invitations that get a user past them.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::wire::session::RoomOpened;

/// Joins a room, creating it if necessary. Answered like [`Open`](crate::features::Open).
///
/// - Response: `RoomOpened`. An `Open` is a join without a key.
#[request(84, Changes, response = RoomOpened)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinRoom {
    /// The room's name.
    pub room: String,
    /// The room's key, or empty.
    pub key: String,
    /// How many recent entries to send first.
    pub last: u32,
}

/// Invites a user to a room that the requester is in. Answered by done.
///
/// - Response: `Done`. A moderator's invitation is stored like `AdmitUser`. Another member's is an ephemeral event.
#[request(85, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InviteUser {
    /// The room's name.
    pub room: String,
    /// The user's name.
    pub nick: String,
}

/// Sent to the gateway sessions of an invited user, and of the room's other moderators.
///
/// The user was invited, or someone was invited to a room that they moderate.
#[update(52)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserInvited {
    /// The room's name.
    pub room: String,
    /// Who invited, and their name.
    pub by: (AccountId, String),
    /// Who was invited, and their name.
    pub invited: (AccountId, String),
}

/// Asks which rooms the requester is invited to. Answered by [`InvitedRooms`], then done.
///
/// - Response: `InvitedRooms` (53), with up to 200 rooms that moderators have invited the user to, then `Done`.
#[request(86, Reads, response = InvitedRooms)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListInvitedRooms;

/// The names of the rooms that a user is invited to and has not joined.
#[update(53)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitedRooms(pub Vec<String>);
