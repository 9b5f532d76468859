//! The name of the whole chat, which clients show to their users.
//!
//! Clients get the name in [`ChatInfo`], which also says whether their user owns the chat and can
//! invite people.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

/// The maximum length of the chat's name, in characters.
pub const CHAT_NAME_CHARS_MAX: usize = 64;

/// Sets the chat's name. Only the owner and administrators can do this.
#[request(32, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetChatName {
    /// The new name, or an empty string to remove the name.
    pub name: String,
}

/// Requests the [`ChatInfo`].
#[request(33, Reads, response = ChatInfo)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetChatInfo {}

/// The chat's name, and what the user can do in the chat. Once the cluster has an owner, sessions
/// that follow their account also receive this without asking: at the start and after each change.
#[update(13)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ChatInfo {
    /// The chat's name, if it has one.
    pub name: Option<String>,
    /// Whether the user is the owner.
    pub is_owner: bool,
    /// Whether the user can invite people who have no account.
    pub can_invite: bool,
}
