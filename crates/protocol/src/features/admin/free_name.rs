//! Releasing the name of a guest who does not return.
//!
//! This happens automatically thirty days after a guest's last visit
//! (`sessions/auth/guest_expiry.rs`). Earlier releases did not record visits, so older guests keep
//! their names until the cluster's owner releases them.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Releases the name of an offline guest. They keep their account, and regain the name on return if
/// it is still free.
#[request(28, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FreeName {
    /// The guest.
    pub account: AccountId,
}
