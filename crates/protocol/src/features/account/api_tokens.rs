//! API tokens: named credentials with which a program acts as an account over HTTP.

use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::secret::Secret;

/// What every API token starts with, so that secret scanners can recognize it.
pub const API_TOKEN_PREFIX: &str = "chatty_";
/// The maximum length of a token's name, in bytes.
pub const NAME_BYTES_MAX: usize = 100;
/// The maximum number of working tokens per account.
pub const ACTIVE_MAX: usize = 50;

/// Identifies one of an account's API tokens. It is not secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ApiTokenId(#[doc(hidden)] pub u64);

impl ApiTokenId {
    #[doc(hidden)]
    pub fn of_subkey(subkey: u128) -> Self {
        Self(u64::try_from(subkey >> 64).unwrap_or_default())
    }

    #[doc(hidden)]
    pub fn subkey(self) -> u128 {
        u128::from(self.0) << 64
    }
}

impl fmt::Display for ApiTokenId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl FromStr for ApiTokenId {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        u64::from_str_radix(text, 16).map(Self)
    }
}

/// An API token, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ApiToken {
    /// Its ID.
    pub id: ApiTokenId,
    /// The name that its user gave it.
    pub name: String,
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
}

/// Creates an API token. Answered by [`CreatedApiToken`], then `Done`, once it works on every
/// reachable server.
///
/// - Response: `CreatedApiToken` (39), with the secret, once the linked servers accept it.
#[request(
    60,
    Changes,
    response = CreatedApiToken,
    matches = |request, created| created.info.name == request.name
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateApiToken {
    /// What it is for. Several tokens may have the same name.
    pub name: String,
}

/// A new API token. Its secret can't be requested again.
#[update(39)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreatedApiToken {
    /// Its entry in the list.
    pub info: ApiToken,
    /// The bearer token.
    pub secret: Secret,
}

/// Requests the account's API tokens. Answered by [`ApiTokenList`], then `Done`.
///
/// - Response: `ApiTokenList` (40).
#[request(61, Reads, response = ApiTokenList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListApiTokens {}

/// The account's working API tokens.
#[update(40)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ApiTokenList {
    /// The tokens, newest first.
    pub tokens: Vec<ApiToken>,
}

/// Revokes an API token permanently. Answered once every reachable server refuses it.
///
/// - Response: `Done`, once the linked servers refuse it.
#[request(62, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RevokeApiToken {
    /// The token.
    pub id: ApiTokenId,
}
