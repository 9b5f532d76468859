//! The account's tokens for the HTTP API.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::api_tokens::{
    ApiToken, ApiTokenId, CreateApiToken, CreatedApiToken, ListApiTokens, RevokeApiToken,
};

use super::Chat;

impl Chat {
    /// Creates an API token. It works until it is revoked, the password is changed, or this device
    /// is revoked.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_api_token(&self, name: &str) -> Result<CreatedApiToken, Failure> {
        self.query(CreateApiToken::new(name.to_owned())).await
    }

    /// The account's working API tokens, newest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn api_tokens(&self) -> Result<Vec<ApiToken>, Failure> {
        Ok(self.query(ListApiTokens::default()).await?.tokens)
    }

    /// Revokes an API token on all servers.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn revoke_api_token(&self, id: ApiTokenId) -> Result<(), Failure> {
        self.request_feature(RevokeApiToken::new(id)).await.map(drop)
    }
}
