//! The request and update that tell users how their account logs in.
//!
//! An account logs in with a password, which may also need the code of a *second factor*, or
//! through the chat's single sign-on *provider*. A login at the provider is valid for a limited
//! time, after which the user has to log in there again.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

/// Asks for the [`LoginStatus`].
///
/// - Response: `LoginStatus` (100), then `Done`.
#[request(151, Reads, response = LoginStatus)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetLoginStatus {}

/// How an account logs in. Once a second factor or a provider is in use, sessions that follow their
/// account receive this at the start and after each change.
#[update(100)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct LoginStatus {
    /// The name with which the account logs in.
    pub name: String,
    /// Whether the account has a password that works.
    pub has_password: bool,
    /// Whether a login with that password also needs a second factor's code.
    pub has_second_factor: bool,
    /// The number of unused recovery codes, each of which can replace the second factor's code
    /// once.
    pub recovery_codes_left: u32,
    /// Whether the cluster's owner requires a second factor of every account that has a password.
    pub requires_second_factor: bool,
    /// The name of the chat's sign-on provider, if it has one.
    pub provider: Option<String>,
    /// Whether the account logs in through that provider.
    pub is_linked: bool,
    /// When the account's last login at the provider expires, in Unix milliseconds. `None` if the
    /// provider doesn't manage the account.
    pub renew_by_ms: Option<u64>,
    /// How long a login at the provider stays valid, in milliseconds.
    pub confirmation_ms: u64,
}
