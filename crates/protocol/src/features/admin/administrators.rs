//! Appointing administrators.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Appoints or removes an administrator. Only the owner can.
///
/// - Response: `Done`. The user gets `AdministratorStatus` (105).
#[request(160, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetAdministrator {
    /// The user.
    pub account: AccountId,
    /// Whether they are one from now on.
    pub is_administrator: bool,
}

/// Sent to the followers of an account that is or may have been an administrator: at the start and after each change.
#[update(105)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AdministratorStatus {
    /// Whether the user is one. The owner has their powers in any case.
    pub is_administrator: bool,
}
