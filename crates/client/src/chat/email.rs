//! The [`Chat`] method that sets or removes the account's email address. Servers use the address
//! for password resets, and to tell the user what they have missed.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::email::SetEmail;
use chatty_protocol::types::secret::Secret;

use super::Chat;

impl Chat {
    /// Starts setting the account's email address: a server sends a confirmation link to `address`.
    /// If `address` is `None`, the current address is removed.
    ///
    /// `password` is the account's password. `language` is the language for emails, as a tag such
    /// as `de`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_email(
        &self,
        address: Option<&str>,
        password: Secret,
        language: &str,
    ) -> Result<(), Failure> {
        let request = SetEmail::new(address.map(str::to_owned), password, language.to_owned());
        self.request_feature(request).await.map(drop)
    }
}
