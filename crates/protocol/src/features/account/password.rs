//! Changing a password.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// Changes the password.
#[request(15, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangePassword {
    /// The current password, so that an unattended session is not enough to take over the account.
    pub old: Secret,
    /// The new one.
    pub new: Secret,
}
