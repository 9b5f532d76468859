//! The users of imported chats.

use chatty_core::id::AccountId;
use serde::Serialize;

/// An imported identity, as the cluster's owner sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct IdentitySummary {
    /// The author of its messages.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub id: AccountId,
    /// Its name in the other chat.
    pub name: String,
    /// The chat that it was imported from.
    pub source: String,
    /// Its ID there.
    pub source_id: String,
    /// Whether it was a program.
    pub is_bot: bool,
    /// The nickname of the user that it is assigned to.
    pub holder: Option<String>,
    /// The number of public rooms it is in.
    pub public_rooms: u32,
    /// The number of private rooms and direct conversations it is in.
    pub private_rooms: u32,
}
