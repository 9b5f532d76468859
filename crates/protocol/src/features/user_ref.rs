//! The type by which a request names another user, such as the one to add to a room.

use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// A user, by nickname as typed or by account ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserRef {
    /// The user who has this nickname when the server handles the request.
    Nick(String),
    /// The user with this account, whatever their nickname is.
    Account(AccountId),
}
