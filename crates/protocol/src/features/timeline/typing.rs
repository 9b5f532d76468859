//! Typing indicators.

use std::time::Duration;

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, RoomId};

/// How long an indicator is shown.
pub const TYPING_LASTS: Duration = Duration::from_secs(5);
/// How long the status of an app is shown.
pub const STATUS_LASTS: Duration = Duration::from_mins(2);
/// How often a client repeats [`StartTyping`] while its user types.
pub const TYPING_REPEAT: Duration = Duration::from_secs(3);

/// Announces that the user is typing in a room or an existing direct conversation.
///
/// - Response: `Done`.
#[request(50, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct StartTyping {
    /// The conversation.
    pub room: RoomId,
}

/// Another user is typing. Sent to the sessions that receive the conversation's messages.
///
/// Show that the user is typing, for 5 seconds.
#[update(32)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Typing {
    /// The conversation.
    pub room: RoomId,
    /// The user.
    pub account: AccountId,
    /// Their name.
    pub nick: String,
    /// What an app is doing. It is shown for two minutes instead, and an empty one ends the indicator.
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
}

impl Typing {
    /// Creates it without a status.
    pub const fn new(room: RoomId, account: AccountId, nick: String) -> Self {
        Self { room, account, nick, status: None }
    }
}
