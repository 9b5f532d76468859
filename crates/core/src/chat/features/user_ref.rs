//! Helpers for requests that are about another user, such as a ban. Such a request names the user
//! with a [`UserRef`], which is a nickname or an account ID.

pub use chatty_protocol::features::user_ref::UserRef;

use super::{Refusal, RequestContext, TextField};
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

impl<'a> TextField<'a> {
    /// The nickname in a reference to a user, as a text field whose length is validated. Returns
    /// `None` if the reference is an account ID.
    pub(crate) fn user(user: &'a UserRef) -> Option<Self> {
        match user {
            UserRef::Nick(nick) => Some(Self::name(nick)),
            UserRef::Account(_) => None,
        }
    }
}

impl RequestContext<'_> {
    /// The account that a reference means. A deleted account is still found by its ID. A user who
    /// is hidden from the requester gets the same refusal as one who doesn't exist.
    pub(crate) fn resolve_user(&self, user: &UserRef) -> Result<AccountId, Refusal> {
        let account = match user {
            UserRef::Nick(nick) => return self.account_named(nick),
            UserRef::Account(account) => *account,
        };

        // A user is known by the nickname that they have asked for, until a deletion erases it.
        let state = self.state();
        let is_known = state.wanted_nick(account).is_some() || state.is_account_deleted(account);
        if is_known && !state.hides_user(self.account(), account) {
            return Ok(account);
        }
        Err((ErrorReason::NoSuchPerson, text!("no-such-account", "there is no such account")))
    }
}
