//! Joining a room that has a key or a limit, and the invitations that get a user past them.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost};
use crate::types::id::AccountId;

/// Joins a room, creating it if necessary. Answered like [`Open`](super::open::Open).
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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InviteUser {
    /// The room's name.
    pub room: String,
    /// The user's name.
    pub nick: String,
}

/// Sent to the gateway sessions of an invited user, and of the room's other moderators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserInvited {
    /// The room's name.
    pub room: String,
    /// Who invited, and their name.
    pub by: (AccountId, String),
    /// Who was invited, and their name.
    pub invited: (AccountId, String),
}

impl Tell for UserInvited {}

/// Asks which rooms the requester is invited to. Answered by [`InvitedRooms`], then done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListInvitedRooms;

/// The names of the rooms that a user is invited to and has not joined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitedRooms(pub Vec<String>);

impl Tell for InvitedRooms {}

impl Feature for JoinRoom {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for JoinRoom {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}

impl Feature for InviteUser {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for InviteUser {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}

impl Feature for ListInvitedRooms {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for ListInvitedRooms {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, _: &mut RequestContext<'_>) -> Result<(), Refusal> {
        Err((crate::wire::session::Why::UnknownRequest, "not supported".into()))
    }
}
