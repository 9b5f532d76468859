//! Invitations, and the chat that they lead to.
//!
//! An *invitation* is a secret link that admits a limited number of people to the chat, and
//! optionally to one room, until it expires. [`InvitationSummary`] describes one in a list, without
//! its secret. [`ChatSummary`] has the chat's name and what the user may do there, such as invite
//! people.

use chatty_protocol::features::admin::chat_name::ChatInfo;
use chatty_protocol::features::invite::InvitationInfo;
use serde::Serialize;

use super::ExternalTerms;

/// The chat as a whole, and the user's role in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ChatSummary {
    /// The name that the owner gave it.
    pub name: Option<String>,
    /// Whether the user is the owner.
    pub is_owner: bool,
    /// Whether the user is the owner or an administrator.
    pub can_administer: bool,
    /// Whether the user can invite people who have no account.
    pub can_invite: bool,
    /// Set if the user is an external member. Don't offer to browse or create rooms, start groups, invite or add emoji.
    pub external: Option<ExternalTerms>,
}

/// An active invitation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct InvitationSummary {
    /// What to revoke it by.
    pub id: String,
    /// The nickname of the user who created it.
    pub creator: String,
    /// Whether it leads to a room, and not only to the chat.
    pub has_room: bool,
    /// The name of that room, unless it is private and the user is outside it.
    pub room: Option<String>,
    /// When it expires, in unix milliseconds.
    pub expires_ms: u64,
    /// How many people it is for.
    pub people: u32,
    /// How many have used it.
    pub used: u32,
    /// Whether it admits people without an account where guests are not allowed.
    pub admits_newcomers: bool,
}

impl From<ChatInfo> for ChatSummary {
    fn from(ChatInfo { name, is_owner, can_invite, .. }: ChatInfo) -> Self {
        // `ChatInfo` does not say whether the user is an administrator or an external member. The
        // view learns that from other updates.
        Self { name, is_owner, can_administer: is_owner, can_invite, external: None }
    }
}

impl From<&InvitationInfo> for InvitationSummary {
    fn from(info: &InvitationInfo) -> Self {
        Self {
            id: info.id.to_string(),
            creator: info.creator.clone(),
            has_room: info.has_room,
            room: info.room.clone(),
            expires_ms: info.expires_ms,
            people: info.people,
            used: info.used,
            admits_newcomers: info.admits_newcomers,
        }
    }
}
