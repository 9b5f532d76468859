//! Logging in through a single sign-on provider.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::features::account::login::LoggedIn;
use crate::types::id::AccountId;
use crate::types::secret::Secret;

/// Exchanges a proof for a token. Sent before the attach, and answered by [`LoggedIn`](super::login::LoggedIn).
///
/// - Response: `LoggedIn`, or `no-account-yet`.
#[request(152, Changes, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ProviderLogin {
    #[doc(hidden)]
    pub proof: Secret,
    #[doc(hidden)]
    pub device: String,
    #[doc(hidden)]
    pub choice: AccountChoice,
}

/// Which account a user of the provider gets.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AccountChoice {
    /// The one that they have. Without one, the login is refused with [`ErrorReason::NoAccountYet`](crate::wire::session::ErrorReason::NoAccountYet).
    Existing,
    /// A new one, unless they have one.
    Create,
    /// A guest's. An account with a password is linked by [a login](super::login::LoginChange::LinkProvider).
    LinkGuest {
        /// The guest's token. That of an account at an earlier provider works too.
        #[serde(with = "serde_bytes")]
        token: Vec<u8>,
    },
}

/// Detaches an account from the provider and logs it out, so that a reset link can give it a password. Only the owner
/// can. Answered by done.
///
/// - Response: `Done`.
#[request(153, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UnlinkProvider {
    /// The account.
    pub account: AccountId,
}
