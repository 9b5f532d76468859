//! The [`Chat`] methods that create, list and revoke the account's API tokens. A program presents
//! such a token to use the HTTP API on the account's behalf.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::api_tokens::{
    ApiToken, ApiTokenId, CreateApiToken, CreatedApiToken, ListApiTokens, RevokeApiToken,
};

use super::Chat;

impl Chat {
    /// Creates an API token, which is listed under `name`. The token works until it is revoked, the
    /// account's password is changed, or the device that created it is revoked.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_api_token(&self, name: &str) -> Result<CreatedApiToken, Failure> {
        self.query(CreateApiToken::new(name.to_owned())).await
    }

    /// Lists the account's API tokens that still work, newest first.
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
