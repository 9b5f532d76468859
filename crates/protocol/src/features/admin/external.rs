//! External members: users who see only the rooms that they were added to, and the people in those
//! rooms. All other users are *full members*.
//!
//! [`InviteExternal`] creates an invitation for new external members, and [`SetExternal`] converts
//! an existing account either way. The updates tell clients who is external.
//!
//! A chat can have external members only if joining needs an invitation. Otherwise an external
//! member could return under a new account, and see everything. [`GuestSetting`] tells clients
//! whether the chat requires invitations.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::invite::CreatedInvitation;
use crate::types::id::{AccountId, RoomId};

/// The first version of the client protocol with external members.
pub const EXTERNAL_SINCE: u16 = 6;

/// Creates an invitation to a room. People who use it to join the chat become external members. The
/// request is refused while anyone can join the chat without an invitation.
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
    /// How many people can use the invitation.
    pub people: u32,
}

/// Makes a user an external or a full member, or changes when their external access ends. The user
/// stays in their rooms, but loses their roles.
///
/// - Response: `Done`.
#[request(207, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetExternal {
    /// The account.
    pub account: AccountId,
    /// The user's terms as an external member, or `None` to make them a full member.
    pub external: Option<External>,
}

/// The terms on which an external member has access.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct External {
    /// When the access ends, in Unix milliseconds. The account is suspended from then on. `None`
    /// means that the access doesn't end.
    pub ends_ms: Option<u64>,
}

/// Tells a user whether they are an external member. If they are or were one, the sessions that
/// follow their account receive this.
#[update(134)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ExternalStatus {
    /// The user's terms as an external member, or `None` if they are a full member.
    pub external: Option<External>,
}

/// Says which entries of the list that follows are external. It is left out if none are.
///
/// Before an `AccountPage` (106), it names the external members. Before an `IdentityList` (43), it
/// names the imported identities that were guests in the other chat. A newcomer with the personal
/// invitation of such an identity becomes an external member, unless anyone can join the chat.
#[update(135)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ExternalAccounts {
    /// The ID and the terms of each such account or identity.
    pub accounts: Vec<(AccountId, External)>,
}

/// Counts a room's external members, and names one of them. Sessions that have the room open
/// receive this if the chat has ever had an external member. If the room has any, it also comes
/// with the room's entry in the conversation list.
#[update(150)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ExternalMembers {
    /// The room.
    pub room: RoomId,
    /// The number of external members in the room.
    pub count: u32,
    /// The account and the nickname of one of them, or `None` if the room has none.
    pub first: Option<(AccountId, String)>,
}

/// Says whether the cluster setting `guests` requires an invitation to join the chat. If it has
/// ever been set, sessions that follow their account receive this at the start and after each
/// change.
#[update(151)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GuestSetting {
    /// Whether the setting is `no`, so that every newcomer needs an invitation. If false, that
    /// depends on the listener through which they connect.
    pub requires_invitation: bool,
}
