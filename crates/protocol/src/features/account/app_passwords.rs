//! The request that creates an app password, and its response.
//!
//! An *app password* is a generated password with limited rights. It is for a client that can
//! neither ask for a second factor's code nor open a single sign-on page, such as an IRC client.
//! Each app password counts as one of the account's devices, and is listed and revoked like any
//! other device.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// What an app password's name starts with in the list of devices. The name that the user chose
/// follows.
pub const APP_PASSWORD_PREFIX: &str = "App password: ";

/// Creates an app password, which then works in a plain `Login`.
///
/// - Response: `AppPassword` (102), then `Done`.
#[request(
    157,
    Changes,
    response = AppPassword,
    matches = |request, created| created.name == request.name.trim()
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateAppPassword {
    /// A name that says what the password is for. The server trims it, and refuses the name of
    /// another of the account's app passwords.
    #[doc(hidden)]
    pub name: String,
}

/// A new app password. It works in place of the account's password and second factor.
#[update(102)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AppPassword {
    /// The name from the request, trimmed.
    pub name: String,
    /// The password. Servers store only its hash.
    pub password: Secret,
}
