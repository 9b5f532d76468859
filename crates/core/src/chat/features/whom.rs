//! Identifies the user that a request is about.

use serde::{Deserialize, Serialize};

use super::{Refusal, Text, Turn};
use crate::types::id::AccountId;
use crate::wire::session::Why;

/// A user, by nickname as typed or by account ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Whom {
    /// The current holder of this name.
    Nick(String),
    /// That account, whatever its name is.
    Account(AccountId),
}

impl Whom {
    /// The nickname as a text field, for validation.
    pub(super) fn text(&self) -> Option<Text<'_>> {
        match self {
            Self::Nick(nick) => Some(Text::name(nick)),
            Self::Account(_) => None,
        }
    }

    /// Resolves it to an account.
    pub(super) fn find(&self, turn: &Turn<'_>) -> Result<AccountId, Refusal> {
        match self {
            Self::Nick(nick) => turn.person(nick),
            Self::Account(account) if turn.rooms().wanted_nick(*account).is_some() => Ok(*account),
            Self::Account(_) => Err((Why::NoSuchPerson, "there is no such account".into())),
        }
    }
}
