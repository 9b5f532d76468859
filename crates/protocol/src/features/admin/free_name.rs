//! Lets the owner release the nickname of a guest who does not return, so that someone else can
//! take it. A *guest* is a user who has an account but has not registered.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Releases the nickname of a guest who is offline. Only the owner can do this. The guest keeps
/// their account. If they return and the name is still free, they get it back.
#[request(28, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FreeName {
    /// The guest.
    pub account: AccountId,
}
