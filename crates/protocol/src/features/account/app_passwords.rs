//! App passwords, for clients that can neither ask for a code nor open a provider's page.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// What the device name of an app password starts with.
pub const APP_PASSWORD_PREFIX: &str = "App password: ";

/// Creates an app password. Answered by [`AppPassword`], then done.
///
/// - Response: `AppPassword` (102), then `Done`. It works in a plain `Login`.
#[request(
    157,
    Changes,
    response = AppPassword,
    matches = |request, created| created.name == request.name.trim()
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateAppPassword {
    #[doc(hidden)]
    pub name: String,
}

/// A new app password. It works in place of the account's password and code.
#[update(102)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AppPassword {
    /// What it is for.
    pub name: String,
    /// The password, which is not stored.
    pub password: Secret,
}
