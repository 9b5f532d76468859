//! Login by name and password on any server.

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

/// Requests a token. Sent before the attach and answered by [`LoggedIn`].
/// `chat/sessions/auth/login.rs` handles it.
#[request(14, Changes, response = LoggedIn)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Login {
    /// The registered name; with a suffix, exactly that account.
    pub name: String,
    /// The password.
    pub password: Secret,
    /// A name that the user recognises, such as `bob's phone`. The same name identifies the same
    /// device.
    pub device: String,
}

/// The response to a successful login.
#[update(6)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LoggedIn {
    /// The account.
    pub account: AccountId,
    /// The token to attach with.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
}

impl Login {
    /// Decodes it, or returns `None` for another request. Trailing fields from newer clients are
    /// ignored.
    pub(crate) fn read(feature_request: &RawRequest) -> Option<Self> {
        if feature_request.number != Self::NUMBER {
            return None;
        }
        postcard::take_from_bytes(&feature_request.what).ok().map(|(login, _)| login)
    }
}
