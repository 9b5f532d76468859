//! Releasing the name of a guest who does not return.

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
