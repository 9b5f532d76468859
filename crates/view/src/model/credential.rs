//! Credentials for programs: a room's webhooks, and the user's API tokens.
//!
//! A *webhook* is a secret URL through which a program posts to one room. An *API token* lets a
//! program act as the user. Both kinds share these types, in which `room` is set for a webhook and
//! `None` for a token. A secret appears only once, in the [`NewCredential`] that results from
//! creating it.

use chatty_protocol::id::RoomId;
use chatty_protocol::types::secret::Secret;
use serde::Serialize;

/// A room's webhooks, or the user's API tokens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CredentialList {
    /// The room. Absent for API tokens.
    #[cfg_attr(feature = "ts", ts(type = "string | null"))]
    pub room: Option<RoomId>,
    /// Those that are not revoked.
    pub items: Vec<CredentialSummary>,
}

/// A webhook or an API token, without its secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CredentialSummary {
    /// What to revoke it by.
    pub id: String,
    /// Its name.
    pub name: String,
    /// The nickname of a webhook's creator.
    pub creator: Option<String>,
    /// When it was created, in unix milliseconds.
    pub created_ms: u64,
    /// Whether it is a webhook that can't post, because its creator is kicked, banned or suspended.
    pub is_paused: bool,
}

/// A new webhook or API token. Its secrets can't be requested again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct NewCredential {
    /// The webhook's room. Absent for an API token.
    #[cfg_attr(feature = "ts", ts(type = "string | null"))]
    pub room: Option<RoomId>,
    /// Its [`CredentialSummary::id`].
    pub id: String,
    /// The token, or the webhook's URLs.
    #[cfg_attr(feature = "ts", ts(type = "Array<string>"))]
    pub secrets: Vec<Secret>,
    /// What to tell the user if each URL depends on one server.
    pub warning: Option<String>,
}
