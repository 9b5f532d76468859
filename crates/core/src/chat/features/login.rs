//! Coming in by name and password, on any server: the answer is a token, with which the client attaches.

use serde::{Deserialize, Serialize};

use super::register::{device_text, password_text};
use super::{Ask, Effect, Feature, Refusal, Tell, Text, Turn, cost};
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::wire::session::{Asked, Why};

/// Asks for a token. It is said before the attach, and answered by [`LoggedIn`]. `chat/sessions/login.rs` carries
/// it out.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Login {
    /// The registered name; with a suffix, exactly that account.
    pub name: String,
    /// The password.
    pub password: Secret,
    /// What to call the device, as its person knows it: `bob's phone`. The same name is the same device.
    pub device: String,
}

/// Whoever asked is in.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LoggedIn {
    /// As whom.
    pub account: AccountId,
    /// What to attach with.
    #[serde(with = "serde_bytes")]
    pub token: Vec<u8>,
}

impl Feature for Login {
    const EFFECT: Effect = Effect::Changes;
}

impl Tell for LoggedIn {}

impl Login {
    /// Reads it; `None` if something else is asked. A newer program may say more behind what is known here.
    pub(crate) fn read(asked: &Asked) -> Option<Self> {
        if asked.number != Self::NUMBER {
            return None;
        }
        postcard::take_from_bytes(&asked.what).ok().map(|(login, _)| login)
    }
}

impl Ask for Login {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.name), password_text(&self.password), device_text(&self.device)]
    }

    fn carry_out(&self, _turn: &mut Turn<'_>) -> Result<(), Refusal> {
        Err((Why::Invalid, "log in before attaching, on a new connection".into()))
    }
}
