//! The [`Chat`] methods for accounts that have a password: registration, login, password resets,
//! and the devices on which an account is logged in.
//!
//! An account starts as a guest. Registering gives it a permanent name and a password. Each login
//! then adds a *device*, which the user can list and revoke. A computer stores the account's token
//! in an *account file* ([`IdentityFile`]), which several sessions can share.
//!
//! The free functions serve the login commands: they name this device, and check whether a name is
//! taken. Second factors and other ways to log in are in [`logins`](super::logins).

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::devices::{ListDevices, RevokeDevice};
use chatty_protocol::features::account::password::ChangePassword;
use chatty_protocol::features::account::register::RegisterAccount;
use chatty_protocol::features::account::reset::{
    ListResetLinks, MakeResetLink, PasswordResets, ResetLinkInfo, RevokeResetLink,
};
use chatty_protocol::id::DeviceId;

pub use chatty_protocol::features::account::devices::{Device, Whose};
pub use chatty_protocol::features::account::reset::{PasswordReset, ResetLink};
pub use chatty_protocol::features::account::second_factor::WrongCodes;
pub use chatty_protocol::types::secret::Secret;

use super::logins::Credentials;
use super::task::Call;
use super::{Audience, Chat, ConnectError, Events, Options, SignIn};
use crate::cluster::Cluster;
use crate::identity::{IdentityAt, IdentityFile, nick_in};

/// This computer's name, for the device list.
pub fn this_device() -> String {
    let name = nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok());
    let name = name.filter(|name| !name.is_empty() && !name.contains(char::is_control));
    name.unwrap_or_else(|| "a computer".to_owned())
}

/// The device name that a login gives, such as `laptop (3fa2c9)`. Servers tell devices apart by
/// name, and many computers share a hostname, so a random tag is added. The tag is stored beside
/// `file`, the account file. Device lists show the tag only where it is needed.
pub(crate) fn device_name(file: Option<&IdentityFile>) -> String {
    match file.and_then(IdentityFile::device_tag) {
        Some(tag) => format!("{} ({tag})", this_device()),
        None => this_device(),
    }
}

/// Checks whether these options would create a new account with a name that is already taken, and
/// returns that name if so.
///
/// Returns `None` if the name is free, if the options select an account that is stored on this
/// computer, or if no server answers promptly. `link` is the secret of an invitation, which servers
/// that admit no guests require.
pub async fn taken_name(
    cluster: &Cluster,
    options: &Options,
    link: Option<&Secret>,
) -> Option<String> {
    // `nick_in` gives the default nickname for this cluster.
    let name = options.nick.clone().unwrap_or_else(|| nick_in(cluster));
    let is_stored = match &options.identity {
        IdentityAt::StateFolder => IdentityFile::of(cluster, &name).ok()?.exists(),
        IdentityAt::File(file) => file.exists(),
        IdentityAt::Nowhere => false,
    };
    if is_stored {
        return None;
    }

    let is_taken = crate::query::is_name_taken(cluster, &name, link).await;
    is_taken.then_some(name)
}

impl Chat {
    /// Like [`Self::start`], but logs in with a name and password. The account is stored where the
    /// options specify. If another account is stored there, it moves to a backup file: see
    /// [`IdentityFile::before_for`](crate::identity::IdentityFile::before_for).
    ///
    /// # Errors
    /// As [`Self::start`]. A wrong password is reported by [`Self::attached`].
    pub async fn log_in(
        cluster: &Cluster,
        options: Options,
        name: &str,
        password: Secret,
    ) -> Result<(Self, Events), ConnectError> {
        Self::log_in_with(cluster, options, Credentials::new(name, password)).await
    }

    /// Sets a new password with the secret of a reset link, which logs out all other devices. Then
    /// continues like [`Self::log_in`].
    ///
    /// # Errors
    /// As [`Self::start`]. An expired or used link is reported by [`Self::attached`].
    pub async fn reset_password(
        cluster: &Cluster,
        options: Options,
        secret: Secret,
        password: Secret,
    ) -> Result<(Self, Events), ConnectError> {
        Self::start_with(cluster, options, Audience::User, SignIn::Reset { secret, password }).await
    }

    /// Creates a link with which the user `nick` sets a new password. The link works once and
    /// expires after a day. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn reset_link(&self, nick: &str) -> Result<ResetLink, Failure> {
        let account = self.account_of(nick).await?;
        self.query(MakeResetLink { account }).await
    }

    /// The reset links that still work. Only the cluster's owner can list them.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn reset_links(&self) -> Result<Vec<ResetLinkInfo>, Failure> {
        self.query_all(ListResetLinks::default()).await
    }

    /// Revokes a user's reset link. Only the cluster's owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn revoke_reset_link(&self, nick: &str) -> Result<(), Failure> {
        let account = self.account_of(nick).await?;
        self.request_feature(RevokeResetLink(account)).await.map(drop)
    }

    /// The latest resets of this account's password, newest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn password_resets(&self) -> Result<Vec<PasswordReset>, Failure> {
        // The server sends the resets along with the device list, if there were any.
        let list: Option<PasswordResets> = self.query_extra(ListDevices {}).await?;
        Ok(list.map(|list| list.resets).unwrap_or_default())
    }

    /// The warning that someone recently tried to log in with the account's correct password, but a
    /// wrong code for its second factor. Returns `None` if nobody did.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn wrong_codes(&self) -> Result<Option<WrongCodes>, Failure> {
        // The server sends the warning along with the device list.
        self.query_extra(ListDevices {}).await
    }

    /// Registers the account with a name and a password. If the account is already registered, this
    /// renames it, and `password` must be its current password. The account's other sessions end,
    /// except those that use the same account file.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn register(&self, name: &str, password: Secret) -> Result<(), Failure> {
        let name = name.to_owned();
        let device = device_name(self.identity.as_ref());
        self.request_feature(RegisterAccount { name, password, device }).await?;
        self.save_new_token().await
    }

    /// Changes the password. The account's other sessions end, except those that use the same
    /// account file.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn change_password(&self, old: Secret, new: Secret) -> Result<(), Failure> {
        self.request_feature(ChangePassword { old, new }).await?;
        self.save_new_token().await
    }

    /// The devices on which the account is logged in, newest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn devices(&self) -> Result<Vec<Device>, Failure> {
        Ok(self.query(ListDevices {}).await?.devices)
    }

    /// Revokes a device, which then needs the password to log in again.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn take_back(&self, device: DeviceId) -> Result<(), Failure> {
        self.request_feature(RevokeDevice { device }).await.map(drop)
    }

    /// Tells the session's task to write the new token to the account's files. Setting a password
    /// makes all older tokens invalid.
    async fn save_new_token(&self) -> Result<(), Failure> {
        self.calls.send(Call::Renewed).await.map_err(|_| Failure::Ended)
    }
}
