//! Listing and revoking the reset links that still work.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Requests the links. Answered by a [`ResetLinkInfo`] for each, then `Done`.
#[request(111, Reads, response = ResetLinkInfo)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListResetLinks {}

/// A reset link, without its secret.
#[update(63)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct ResetLinkInfo {
    /// Whose password it resets.
    pub nick: String,
    /// The owner who made it, or `None` if it was made on a server.
    pub by: Option<String>,
    /// When it expires, in Unix milliseconds.
    pub expires_ms: u64,
}

/// Revokes an account's link.
#[request(112, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeResetLink(pub AccountId);
