//! The request with which a user who knows their password changes it.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// Changes the account's password, and logs out all of its other devices.
#[request(15, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangePassword {
    /// The current password, so that an unattended session is not enough to take over the account.
    pub old: Secret,
    /// The new password.
    pub new: Secret,
}
