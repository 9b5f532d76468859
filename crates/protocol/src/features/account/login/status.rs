//! Tells users how their account logs in.

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

/// Asks for the [`LoginStatus`].
///
/// - Response: `LoginStatus` (100), then `Done`.
#[request(151, Reads, response = LoginStatus)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetLoginStatus {}

/// How an account logs in. Once a second factor or a provider is in use, sessions that follow their account receive this
/// at the start and after each change.
#[update(100)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct LoginStatus {
    /// The name with which it logs in.
    pub name: String,
    /// Whether it has a password that works.
    pub has_password: bool,
    /// Whether that needs a code.
    pub has_second_factor: bool,
    /// The number of unused recovery codes.
    pub recovery_codes_left: u32,
    /// Whether the owner requires a second factor with every password.
    pub requires_second_factor: bool,
    /// The name of the chat's sign-on provider, if it has one.
    pub provider: Option<String>,
    /// Whether the account logs in through that provider.
    pub is_linked: bool,
    /// When its last login there runs out, in Unix milliseconds.
    pub renew_by_ms: Option<u64>,
    /// How long such a login lasts, in milliseconds.
    pub confirmation_ms: u64,
}
