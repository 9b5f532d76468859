//! The [`Chat`] methods for logins that involve more than a name and password.
//!
//! - With a *second factor*, a login also needs a code from an authenticator app, or a recovery
//!   code. Setting up or removing the factor is part of a login: see [`Credentials::change`].
//! - With *approval*, a new device shows a code. The user enters that code on a device that is
//!   already logged in, so the new device needs no password.
//! - An *app password* is an extra password for one program, and needs no second factor.
//! - With *single sign-on*, an outside provider vouches for the user.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::app_passwords::CreateAppPassword;
use chatty_protocol::features::account::approval::{ApproveDevice, AwaitApproval, FindApproval};
use chatty_protocol::features::account::login::{GetLoginStatus, Login, LoginWithCode};
use chatty_protocol::features::account::provider::UnlinkProvider;
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::secret::Secret;

pub use chatty_protocol::features::account::app_passwords::AppPassword;
pub use chatty_protocol::features::account::login::{LoginChange, LoginStatus};
pub use chatty_protocol::features::account::second_factor::FactorSetup;

use super::accounts::device_name;
use super::connect::random_bytes;
use super::task::SESSION;
use super::{Audience, Chat, ConnectError, Events, Options, SignIn};
use crate::cluster::Cluster;
use crate::driver::Driver;

/// What a user gives to log in with [`Chat::log_in_with`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Credentials {
    /// The registered name.
    pub name: String,
    /// The password, or an app password.
    pub password: Secret,
    /// A code from the authenticator app, or a recovery code.
    pub code: Option<Secret>,
    /// A change to make during this login, such as setting up a second factor. Any change logs out
    /// all other devices.
    pub change: Option<LoginChange>,
}

impl Credentials {
    /// A name and password, without a code or a change.
    pub fn new(name: &str, password: Secret) -> Self {
        Self { name: name.to_owned(), password, code: None, change: None }
    }

    /// Makes a new driver log in with these credentials. `device` is this device's name.
    pub(super) fn submit(self, driver: &mut Driver, device: String) -> Result<(), Failure> {
        let login = Login { name: self.name, password: self.password, device };
        match (self.code, self.change) {
            // Use the plain login where it is enough, because older servers know no other.
            (None, None) => driver.log_in(login),
            (code, change) => {
                // An account that has no second factor sends an empty code.
                let code = code.unwrap_or_default();
                driver.log_in_with(&LoginWithCode::new(login, code, change))
            }
        }
    }
}

/// Generates a second factor and its recovery codes, for [`LoginChange::Enrol`].
///
/// # Errors
/// As [`seed`](super::seed).
pub fn new_second_factor() -> Result<FactorSetup, ConnectError> {
    random_bytes().map(FactorSetup::new)
}

impl Chat {
    /// Like [`Self::log_in`], but can also give a second factor's code, or change how the account
    /// logs in.
    ///
    /// # Errors
    /// As [`Self::start`]. A refusal is reported by [`Self::attached`] and [`Self::end_reason`].
    pub async fn log_in_with(
        cluster: &Cluster,
        options: Options,
        credentials: Credentials,
    ) -> Result<(Self, Events), ConnectError> {
        Self::start_with(cluster, options, Audience::User, SignIn::Login(credentials)).await
    }

    /// Like [`Self::log_in`], but by approval on another device instead of with a password.
    ///
    /// The returned string is a code. Show it to the user, and wait with [`Self::approved`]. The
    /// session logs in to the account that passes the code to [`Self::approve_device`]. To cancel,
    /// call [`Self::leave_cluster`].
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn log_in_by_approval(
        cluster: &Cluster,
        options: Options,
    ) -> Result<(Self, Events, String), ConnectError> {
        let secret = random_bytes()?;
        let (chat, events) =
            Self::start_with(cluster, options, Audience::User, SignIn::Approval(secret)).await?;

        // The session sends this request itself. This copy only serves to compute its code.
        let request = AwaitApproval::new(secret, device_name(chat.identity.as_ref()));
        Ok((chat, events, request.code()))
    }

    /// Waits until a login by approval has succeeded. Unlike [`Self::attached`], this has no
    /// timeout of its own. It waits for as long as an approval may take, which is ten minutes.
    ///
    /// # Errors
    /// [`ConnectError::Refused`].
    pub async fn approved(&self) -> Result<(), ConnectError> {
        loop {
            match self.attached().await {
                // `attached` timed out, but the session's task still runs, so keep waiting.
                Err(ConnectError::NoServer(_)) if !self.calls.is_closed() => {}
                result => return result,
            }
        }
    }

    /// Why the login or the session was refused, or `None` if it wasn't. For example,
    /// [`ErrorReason::CodeRequired`] calls for another attempt with a second factor's code.
    pub fn end_reason(&self) -> Option<ErrorReason> {
        let failure = self.state().ended.flatten()?;
        // `SESSION` is the ticket under which a refusal of the whole session is recorded.
        self.why(SESSION, &failure)
    }

    /// The name of the device that waits for approval with this code. The device chose the name
    /// itself, so the name proves nothing.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn waiting_device(&self, code: &str) -> Result<String, Failure> {
        Ok(self.query(FindApproval::new(code.to_owned())).await?.name)
    }

    /// Approves the device that waits with this code. That device is then logged in to this
    /// account.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn approve_device(&self, code: &str) -> Result<(), Failure> {
        self.request_feature(ApproveDevice::new(code.to_owned())).await.map(drop)
    }

    /// Creates an app password, which needs no second factor. It appears under `name` in the
    /// account's device list, and is revoked like a device.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_app_password(&self, name: &str) -> Result<AppPassword, Failure> {
        self.query(CreateAppPassword::new(name.trim().to_owned())).await
    }

    /// Fetches how this account logs in, such as whether it has a second factor.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn login_status(&self) -> Result<LoginStatus, Failure> {
        self.query(GetLoginStatus {}).await
    }

    /// Disconnects a user's account from the single sign-on provider. The user then needs a
    /// [reset link](Self::reset_link) to set a password. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn unlink_provider(&self, nick: &str) -> Result<(), Failure> {
        let account = self.account_of(nick).await?;
        self.request_feature(UnlinkProvider::new(account)).await.map(drop)
    }
}
