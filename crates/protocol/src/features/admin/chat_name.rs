//! The chat's name.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

/// The most characters in the chat's name.
pub const CHAT_NAME_CHARS_MAX: usize = 64;

/// Sets the chat's name. Only the owner and administrators can.
#[request(32, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetChatName {
    /// The new name. An empty one removes it.
    pub name: String,
}

/// Asks for [`ChatInfo`].
#[request(33, Reads, response = ChatInfo)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetChatInfo {}

/// The chat as one user sees it. Once the cluster has an owner, sessions that follow their account also receive this
/// without asking: at the start and after each change.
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
