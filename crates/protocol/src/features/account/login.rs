//! The request that logs in by name and password, and its response.
//!
//! A client sends [`Login`] to any server before it attaches, and then attaches with the token in
//! [`LoggedIn`]. An account with a second factor needs [`LoginWithCode`] instead. The core handles
//! both in `chat/sessions/auth/login.rs`.

pub mod status;
pub mod with_code;

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::wire::session::RawRequest;

pub use status::{GetLoginStatus, LoginStatus};
pub use with_code::{LoginChange, LoginWithCode};

/// Exchanges a name and a password for a token. Sent before the attach.
///
/// - Response: `LoggedIn` (6).
#[request(14, Changes, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Login {
    /// The account's registered name. If several accounts have claimed that name, a suffix after
    /// `~` selects exactly one of them.
    pub name: String,
    /// The password.
    pub password: Secret,
    /// A name for this device that the user recognises, such as `bob's phone`. Two logins with the
    /// same name count as the same device.
    pub device: String,
}

/// The response to a successful login.
#[update(6)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LoggedIn {
    /// The account that the client has logged in to.
    pub account: AccountId,
    /// The token to attach with.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
}

impl Login {
    /// Decodes a `Login`. Returns `None` if the request has another number or is malformed.
    /// Trailing fields from newer clients are ignored.
    pub(crate) fn read(feature_request: &RawRequest) -> Option<Self> {
        if feature_request.number != Self::NUMBER {
            return None;
        }
        let (login, _trailing) = postcard::take_from_bytes(&feature_request.what).ok()?;
        Some(login)
    }
}
