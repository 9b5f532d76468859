//! Logins beyond the password. A front end sends [`SecurityAction`]s from its forms, and reads the
//! results in [`SecurityState`].
//!
//! - A *second factor* is an authenticator app that shows one-time codes. *Recovery codes* stand in
//!   for a lost app.
//! - With *single sign-on*, an outside *provider* confirms the user's *identity* there, and a
//!   server issues a *proof* of that to log in with. The confirmation lapses unless the user renews
//!   it.
//! - With *approval*, a new device shows a code, which the user enters on a device that is logged
//!   in.
//! - An *app password* is a separate password for one program, such as an IRC client.
//!
//! The view has no source of randomness, so the front end supplies a *seed* for each new secret.

use chatty_protocol::types::secret::Secret;
use serde::{Deserialize, Serialize};

/// A request from a form. A seed is 32 bytes from a secure random source, in hexadecimal.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SecurityAction {
    /// Logs in with a password.
    LogIn {
        /// The registered name.
        name: String,
        /// The password.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        password: Secret,
        /// A code of the current second factor, a recovery code, or nothing.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        code: Secret,
        /// What to change. This logs out all other devices.
        change: Option<SecurityChange>,
    },
    /// Logs in after single sign-on.
    ProviderLogIn {
        /// A server's proof of that.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        proof: Secret,
        /// Which account.
        account: ProviderAccount,
    },
    /// Makes [`SecurityState::approval_code`] from this seed, and logs in once another device has approved it.
    AwaitApproval(#[cfg_attr(feature = "ts", ts(type = "string"))] Secret),
    /// Sets [`SecurityState::new_factor`] at once.
    PrepareFactor {
        /// The factor's seed.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        seed: Secret,
        /// The account's name in the authenticator app.
        name: String,
    },
    /// Loads [`SecurityState::waiting_device`] for this code.
    FindDevice(String),
    /// Approves the device that shows this code. It does not ask, so the front end should.
    ApproveDevice(String),
    /// Creates [`SecurityState::app_password`] with this name.
    CreateAppPassword(String),
    /// Forgets the new factor and the app password.
    ForgetSecrets,
}

/// A change to how an account logs in.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SecurityChange {
    /// Sets up or replaces the second factor.
    Enrol {
        /// The new factor's seed.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        seed: Secret,
        /// Its current code.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        code: Secret,
    },
    /// Removes the second factor.
    RemoveFactor,
    /// Links the account to the identity in this proof of single sign-on.
    LinkProvider(#[cfg_attr(feature = "ts", ts(type = "string"))] Secret),
}

/// The account to use after single sign-on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ProviderAccount {
    /// The one that the identity has.
    Existing,
    /// The same, but only if it is this session's account.
    Current,
    /// A new one.
    Create,
    /// This session's account, which has no password.
    LinkGuest,
}

/// The results of [`SecurityAction`]s.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct SecurityState {
    /// How the account logs in. Loaded with its devices, except from older servers.
    pub status: Option<LoginSummary>,
    /// What the latest login lacked, if the user can supply that.
    pub refusal: Option<LoginRefusal>,
    /// The second factor that is being set up.
    pub new_factor: Option<NewFactor>,
    /// What to enter on another device to approve this one.
    pub approval_code: Option<String>,
    /// The name of the device that was found by its code.
    pub waiting_device: Option<String>,
    /// The latest app password.
    #[cfg_attr(feature = "ts", ts(type = "string | null"))]
    pub app_password: Option<Secret>,
}

/// How an account logs in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct LoginSummary {
    /// The name to log in with.
    pub name: String,
    /// Whether it has a password.
    pub has_password: bool,
    /// Whether it has a second factor.
    pub has_second_factor: bool,
    /// The number of unused recovery codes.
    pub recovery_codes_left: u32,
    /// Whether the owner requires a second factor.
    pub requires_second_factor: bool,
    /// The name of the chat's single sign-on provider, if it has one.
    pub provider: Option<String>,
    /// Whether the account is linked to it.
    pub is_linked: bool,
    /// When the provider's confirmation lapses, in unix milliseconds.
    #[serde(skip)]
    pub(crate) renew_by_ms: Option<u64>,
    /// How long a confirmation lasts.
    // This is a duration in milliseconds.
    #[serde(skip)]
    pub(crate) confirmation_ms: u64,
}

/// A refusal of a login that leads to another step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LoginRefusal {
    /// The account has a second factor.
    CodeRequired,
    /// The account must get one.
    // The owner requires a second factor, and the account has none yet.
    FactorRequired,
    /// The provider's identity has no account yet.
    NoAccount,
}

/// What the user needs to set up a second factor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct NewFactor {
    /// The key, in base32.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub key: Secret,
    /// The content of the QR code.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub uri: Secret,
    /// The recovery codes.
    #[cfg_attr(feature = "ts", ts(type = "Array<string>"))]
    pub recovery_codes: Vec<Secret>,
}

/// A single sign-on login that has less than half of its time left.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Renewal {
    /// The provider's name.
    pub provider: String,
    /// When it expires, in unix milliseconds.
    pub by_ms: u64,
    /// Whether less than a quarter is left.
    pub is_urgent: bool,
}
