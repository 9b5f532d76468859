//! Logins beyond the password: second factors, approval on another device, and app passwords.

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

/// What [`Chat::log_in_with`] presents.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Credentials {
    /// The registered name.
    pub name: String,
    /// The password, or an app password.
    pub password: Secret,
    /// A code from the authenticator app, or a recovery code.
    pub code: Option<Secret>,
    /// A change to how the account logs in. It logs out all other devices.
    pub change: Option<LoginChange>,
}

impl Credentials {
    /// A name and password, without a code or a change.
    pub fn new(name: &str, password: Secret) -> Self {
        Self { name: name.to_owned(), password, code: None, change: None }
    }

    pub(super) fn submit(self, driver: &mut Driver, device: String) -> Result<(), Failure> {
        let login = Login { name: self.name, password: self.password, device };
        match (self.code, self.change) {
            // Older servers know only this request.
            (None, None) => driver.log_in(login),
            (code, change) => {
                driver.log_in_with(&LoginWithCode::new(login, code.unwrap_or_default(), change))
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
    /// Like [`Self::log_in`], with a second factor's code or a change.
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

    /// Like [`Self::log_in`], for the account of whoever passes the returned code to [`Self::approve_device`]. Show the
    /// code, and wait with [`Self::approved`]. [`Self::leave_cluster`] cancels.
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
        let code = AwaitApproval::new(secret, device_name(chat.identity.as_ref())).code();
        Ok((chat, events, code))
    }

    /// Like [`Self::attached`], but waits for as long as an approval may take, which is ten minutes.
    ///
    /// # Errors
    /// [`ConnectError::Refused`].
    pub async fn approved(&self) -> Result<(), ConnectError> {
        loop {
            match self.attached().await {
                Err(ConnectError::NoServer(_)) if !self.calls.is_closed() => {}
                result => return result,
            }
        }
    }

    /// Why the login or the session was refused, if it was. For example, [`ErrorReason::CodeRequired`] calls for another
    /// attempt with a code.
    pub fn end_reason(&self) -> Option<ErrorReason> {
        self.why(SESSION, &self.state().ended.flatten()?)
    }

    /// The name of the device that shows this code. The device chose the name itself.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn waiting_device(&self, code: &str) -> Result<String, Failure> {
        Ok(self.query(FindApproval::new(code.to_owned())).await?.name)
    }

    /// Logs the device that shows this code in to this account.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn approve_device(&self, code: &str) -> Result<(), Failure> {
        self.request_feature(ApproveDevice::new(code.to_owned())).await.map(drop)
    }

    /// Creates a password that needs no second factor. It is listed and revoked as a device.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_app_password(&self, name: &str) -> Result<AppPassword, Failure> {
        self.query(CreateAppPassword::new(name.trim().to_owned())).await
    }

    /// How this account logs in.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn login_status(&self) -> Result<LoginStatus, Failure> {
        self.query(GetLoginStatus {}).await
    }

    /// Disconnects a user's account from single sign-on. They then need a [reset link](Self::reset_link). Only the owner
    /// can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn unlink_provider(&self, nick: &str) -> Result<(), Failure> {
        self.request_feature(UnlinkProvider::new(self.account_of(nick).await?)).await.map(drop)
    }
}
