//! External members, who see only the rooms that they were added to, and the people in those.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::invite::CreatedInvitation;
use crate::types::id::{AccountId, RoomId};

/// The first version of the client protocol with external members.
pub const EXTERNAL_SINCE: u16 = 6;

/// Creates an invitation to a room, whose newcomers become external members. It is refused while anyone can join the chat.
///
/// - Response: `InvitationIs` (8), then `Done`.
#[request(206, Changes, response = CreatedInvitation)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct InviteExternal {
    /// The room.
    pub room: RoomId,
    /// When the invitation expires, in Unix milliseconds.
    pub until_ms: u64,
    /// For how many people.
    pub people: u32,
}

/// Makes an account an external or a full member, or changes its end date. It stays in its rooms, and loses its roles.
///
/// - Response: `Done`.
#[request(207, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetExternal {
    /// The account.
    pub account: AccountId,
    /// `None` for a full member.
    pub external: Option<External>,
}

/// The terms of an external member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct External {
    /// When the account is suspended, in Unix milliseconds.
    pub ends_ms: Option<u64>,
}

/// Sent to the followers of an account that is or was an external member.
#[update(134)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ExternalStatus {
    /// `None` for a full member.
    pub external: Option<External>,
}

/// The external members among the accounts of the `AccountPage` (106) that follows, or the identities that were guests
/// among those of the `IdentityList` that follows. It is left out if there are none.
///
/// A newcomer with the personal invitation of such an identity becomes an external member, unless anyone can join.
#[update(135)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ExternalAccounts {
    /// Each with its terms.
    pub accounts: Vec<(AccountId, External)>,
}

/// The external members of a room. Its subscribers get this if the chat has ever had any.
#[update(150)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ExternalMembers {
    /// The room.
    pub room: RoomId,
    /// How many there are.
    pub count: u32,
    /// One of them, with their nickname.
    pub first: Option<(AccountId, String)>,
}

/// The `guests` setting. If it has ever been set, sessions that follow their account get this at the start and after each change.
#[update(151)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GuestSetting {
    /// Whether it is `no`. Otherwise each listener decides.
    pub requires_invitation: bool,
}
