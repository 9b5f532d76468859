//! ntfy as a way to wake a user. It gets only their pages and urgent messages.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

pub use crate::types::push::Ntfy;

/// The most bytes of an access token.
pub const TOKEN_BYTES_MAX: usize = 256;

/// Sets or removes the account's ntfy subscription. It ends with the requesting device's login.
///
/// - Response: `Done`. The account's followers get `NtfyStatus` (157).
#[request(243, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetNtfy {
    /// The subscription.
    pub ntfy: Option<Ntfy>,
}

/// Sends a test page to the account's ntfy subscription.
///
/// - Response: `Done`, once ntfy has accepted it. Later requests may be answered first.
#[request(244, Reads)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestPage {}

/// An account's ntfy subscription, without its secrets. Sent to its followers once it has had one.
#[update(157)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct NtfyStatus {
    /// Its server, or `None` if there is no subscription.
    pub host: Option<String>,
    /// Whether the user lets it get the text.
    pub shows_text: bool,
    /// Whether it gets nothing, because its login has ended or the operator no longer allows it.
    pub has_ended: bool,
}
