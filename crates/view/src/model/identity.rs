//! The users of imported chats.

use chatty_protocol::id::AccountId;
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
    /// The person's full name; empty if unknown.
    pub full_name: String,
    /// Their email address; empty if unknown.
    pub email: String,
    /// Whether their account there was deactivated.
    pub is_deactivated: bool,
    /// The IDs of its valid personal invitations.
    pub invitations: Vec<String>,
    /// Whether it was a guest there. Its invitation then makes an external member, unless anyone can join.
    pub is_external: bool,
}

/// Whom a personal invitation is for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct OfferedIdentity {
    /// Their nickname in the other chat.
    pub nick: String,
    /// Their full name; empty if unknown.
    pub full_name: String,
    /// The number of public rooms they were in.
    pub public_rooms: u32,
    /// The number of private rooms and direct conversations they were in.
    pub private_rooms: u32,
}
