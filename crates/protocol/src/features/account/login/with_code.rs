//! The request that logs in with a password and a second factor's code, and can also change how the
//! account logs in.
//!
//! A [`LoginChange`] sets up or removes the second factor, or links the account to a single sign-on
//! provider. Such a change is part of a login because it needs the same password and code, and
//! because an account that lacks a required second factor can't attach.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use super::Login;
use crate::features::Feature;
use crate::features::account::login::LoggedIn;
use crate::features::account::second_factor::FactorSetup;
use crate::types::secret::Secret;
use crate::wire::session::RawRequest;

/// Logs in like [`Login`], with a second factor's code, and optionally changes how the account logs
/// in. A retry must use the same change ID.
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
    /// A change to how the account logs in. Any such change logs out all other devices.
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
        /// The current one-time code of the new factor, which shows that the user has set it up.
        code: Secret,
    },
    /// Turns the second factor off.
    RemoveFactor,
    /// Links the account to a user of the single sign-on provider.
    LinkProvider {
        /// The proof that a server has issued after that user logged in at the provider.
        proof: Secret,
    },
}

impl LoginWithCode {
    /// Decodes a `LoginWithCode`, or a plain [`Login`], which counts as one without a code or a
    /// change. Returns `None` for any other request, and for a malformed one. Trailing bytes make a
    /// `LoginWithCode` malformed, but are ignored after a `Login`.
    #[doc(hidden)]
    pub fn read(request: &RawRequest) -> Option<Self> {
        if request.number == Self::NUMBER {
            let (decoded, trailing) = postcard::take_from_bytes(&request.what).ok()?;
            return trailing.is_empty().then_some(decoded);
        }

        let login = Login::read(request)?;
        Some(Self { login, code: Secret::default(), change: None })
    }
}
