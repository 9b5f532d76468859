//! Requests to create, list and revoke API tokens.
//!
//! An API token is a named credential with which a program acts as an account over HTTP. Its
//! *secret* is the text that the program presents, and is shown only when the token is created. Its
//! ID and name are not secret, and identify it afterwards.
//!
//! A response about a change waits for the *linked servers*: those that the responding server is
//! connected to.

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
/// The maximum number of working tokens per account. Revoked tokens don't count.
pub const ACTIVE_MAX: usize = 50;

/// Identifies one of an account's API tokens. It is not secret, and is written as 16 hex digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ApiTokenId(#[doc(hidden)] pub u64);

impl ApiTokenId {
    /// Takes the ID from the upper 64 bits of a subkey: the inverse of [`Self::subkey`].
    #[doc(hidden)]
    pub fn of_subkey(subkey: u128) -> Self {
        Self(u64::try_from(subkey >> 64).unwrap_or_default())
    }

    /// The *subkey* that tells this token's register apart from those of the account's other
    /// tokens. It has the ID in its upper 64 bits.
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
    /// The ID with which the token can be revoked.
    pub id: ApiTokenId,
    /// The name that the user gave the token.
    pub name: String,
    /// When the token was created, in Unix milliseconds.
    pub created_ms: u64,
}

/// Creates an API token.
///
/// - Response: `CreatedApiToken` (39), with the secret, once the linked servers accept the token.
///   Then `Done`.
#[request(
    60,
    Changes,
    response = CreatedApiToken,
    matches = |request, created| created.info.name == request.name
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateApiToken {
    /// A name that says what the token is for. Several tokens may have the same name.
    pub name: String,
}

/// A new API token. Its secret can't be requested again.
#[update(39)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreatedApiToken {
    /// The token's description, as in [`ApiTokenList`].
    pub info: ApiToken,
    /// The secret, which a program sends as its HTTP bearer token.
    pub secret: Secret,
}

/// Requests the account's API tokens.
///
/// - Response: `ApiTokenList` (40), then `Done`.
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

/// Revokes an API token permanently.
///
/// - Response: `Done`, once the linked servers refuse the token.
#[request(62, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RevokeApiToken {
    /// The token to revoke.
    pub id: ApiTokenId,
}
