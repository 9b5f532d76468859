//! The account's email address.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::email::SetEmail;
use chatty_protocol::types::secret::Secret;

use super::Chat;

impl Chat {
    /// Sends a confirmation link to an address, or removes the account's address. `language` is a tag such as `de`.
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
