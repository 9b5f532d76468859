//! Identifies the user that a request is about.

use serde::{Deserialize, Serialize};

use super::{Refusal, RequestContext, TextField};
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::Why;

/// A user, by nickname as typed or by account ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserRef {
    /// The current holder of this name.
    Nick(String),
    /// That account, whatever its name is.
    Account(AccountId),
}

impl UserRef {
    /// The nickname as a text field, for validation.
    pub(super) fn text(&self) -> Option<TextField<'_>> {
        match self {
            Self::Nick(nick) => Some(TextField::name(nick)),
            Self::Account(_) => None,
        }
    }

    /// Resolves it to an account.
    pub(super) fn resolve(&self, context: &RequestContext<'_>) -> Result<AccountId, Refusal> {
        match self {
            Self::Nick(nick) => context.account_named(nick),
            Self::Account(account) if context.rooms().wanted_nick(*account).is_some() => {
                Ok(*account)
            }
            Self::Account(account) if context.rooms().is_account_deleted(*account) => Ok(*account),
            Self::Account(_) => {
                Err((Why::NoSuchPerson, text!("no-such-account", "there is no such account")))
            }
        }
    }
}
