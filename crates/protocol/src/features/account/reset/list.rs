//! Lets the owner list the password reset links that still work, and revoke one.
//!
//! Servers store at most one link for each account, so the account identifies the link.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Lists the password reset links that still work. Only the owner can do this. Answered by a
/// [`ResetLinkInfo`] for each link, then `Done`.
#[request(111, Reads, response = ResetLinkInfo)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListResetLinks {}

/// Describes a password reset link, without its secret.
#[update(63)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ResetLinkInfo {
    /// The nickname of the user whose password the link resets.
    pub nick: String,
    /// The nickname of the owner who made the link, or `None` if an operator made it on a server.
    pub by: Option<String>,
    /// When the link expires, in Unix milliseconds.
    pub expires_ms: u64,
}

/// Revokes an account's password reset link. Only the owner can do this.
#[request(112, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeResetLink(pub AccountId);
