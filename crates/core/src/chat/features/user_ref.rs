//! Resolves the user that a request is about.

pub use chatty_protocol::features::user_ref::UserRef;

use super::{Refusal, RequestContext, TextField};
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

impl<'a> TextField<'a> {
    /// The nickname in a reference to a user, if it has one.
    pub(crate) fn user(user: &'a UserRef) -> Option<Self> {
        match user {
            UserRef::Nick(nick) => Some(Self::name(nick)),
            UserRef::Account(_) => None,
        }
    }
}

impl RequestContext<'_> {
    pub(crate) fn resolve_user(&self, user: &UserRef) -> Result<AccountId, Refusal> {
        let state = self.state();
        match user {
            UserRef::Nick(nick) => self.account_named(nick),
            UserRef::Account(account)
                if (state.wanted_nick(*account).is_some()
                    || state.is_account_deleted(*account))
                    && !state.hides_user(self.account(), *account) =>
            {
                Ok(*account)
            }
            UserRef::Account(_) => Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            )),
        }
    }
}
