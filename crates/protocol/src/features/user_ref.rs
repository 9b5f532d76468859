//! Identifies the user that a request is about.

use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// A user, by nickname as typed or by account ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserRef {
    /// The current holder of this name.
    Nick(String),
    /// That account, whatever its name is.
    Account(AccountId),
}
