//! What follows a correct password: the second factor, and any change to how the account logs in.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use super::Login;
use crate::features::Feature;
use crate::features::account::login::LoggedIn;
use crate::features::account::second_factor::FactorSetup;
use crate::types::secret::Secret;
use crate::wire::session::RawRequest;

/// Like [`Login`], with a code. A retry must use the same change ID.
///
/// - Response: `LoggedIn`, or the reason `code-required`, `wrong-code` or `second-factor-required`.
#[request(150, Changes, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct LoginWithCode {
    /// The name, password and device.
    pub login: Login,
    /// A one-time code or a recovery code. It is empty for an account without a second factor.
    pub code: Secret,
    /// A change to make, which logs out all other devices.
    pub change: Option<LoginChange>,
}

/// A change to how an account logs in.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LoginChange {
    /// Sets up or replaces the second factor and the recovery codes.
    Enrol {
        /// The new factor.
        setup: FactorSetup,
        /// Its current code.
        code: Secret,
    },
    /// Turns the second factor off.
    RemoveFactor,
    /// Links the account to a user of the provider.
    LinkProvider {
        /// The proof of their login there.
        proof: Secret,
    },
}

impl LoginWithCode {
    /// Decodes it or a plain [`Login`].
    #[doc(hidden)]
    pub fn read(request: &RawRequest) -> Option<Self> {
        if request.number == Self::NUMBER {
            let (login, rest) = postcard::take_from_bytes(&request.what).ok()?;
            return rest.is_empty().then_some(login);
        }
        Login::read(request).map(|login| Self::new(login, Secret::default(), None))
    }
}
