//! The requests that log in through a single sign-on *provider*, and that unlink an account from
//! it.
//!
//! After the user has logged in at the provider, a server gives their browser a *proof*: an
//! encrypted record of who logged in. Within ten minutes, the client exchanges that for a token
//! with [`ProviderLogin`], at any server. An account is *linked* to the provider's user who logs in
//! to it.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::features::account::login::LoggedIn;
use crate::types::id::AccountId;
use crate::types::secret::Secret;

/// Exchanges the proof of a login at the single sign-on provider for a token. Sent before the
/// attach.
///
/// - Response: `LoggedIn`, or the reason `no-account-yet`.
#[request(152, Changes, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ProviderLogin {
    /// The proof that the browser has received from `POST /sso/result`.
    #[doc(hidden)]
    pub proof: Secret,
    /// A name for this device that the user recognises.
    #[doc(hidden)]
    pub device: String,
    /// Which account to log in to.
    #[doc(hidden)]
    pub choice: AccountChoice,
}

/// Which account a user of the provider gets.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AccountChoice {
    /// The account that is linked to the user. If there is none, the login is refused with
    /// [`ErrorReason::NoAccountYet`](crate::wire::session::ErrorReason::NoAccountYet).
    Existing,
    /// A new account, unless one is linked to the user already.
    Create,
    /// An existing guest account, which has no password, and is now linked to the user. To link an
    /// account that has a password, use
    /// [`LoginChange::LinkProvider`](super::login::LoginChange::LinkProvider) instead.
    LinkGuest {
        /// The guest's token. The token of an account that is linked to an earlier provider works
        /// too.
        #[serde(with = "serde_bytes")]
        token: Vec<u8>,
    },
}

/// Unlinks an account from the single sign-on provider and logs it out, so that a password reset
/// link can give it a password. Only the owner can do this.
///
/// - Response: `Done`.
#[request(153, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UnlinkProvider {
    /// The account to unlink.
    pub account: AccountId,
}
