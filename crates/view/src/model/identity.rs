//! Imported identities: the users of another chat whose history was imported.
//!
//! An identity is the author of its imported messages, and nobody can log in as it. An account can
//! take it over in two ways: the owner assigns it to the account, or a user accepts a *personal
//! invitation* that was made for that identity. [`IdentitySummary`] is a row of the owner's list,
//! and [`OfferedIdentity`] is what the recipient of such an invitation sees.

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
    // An external member sees only the rooms that they were added to. "Anyone can join" means that
    // the chat requires no invitation.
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
