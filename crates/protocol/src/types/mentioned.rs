//! Records whom each `@name` in a message meant when the message was written.
//!
//! A nickname can later pass to another user. So the server that accepts a message stores the
//! account of each name with it, and `@ann` goes on meaning the same person.

use serde::{Deserialize, Serialize};

use super::id::AccountId;
use super::strings::name::fold;

/// The names after `@` in a text, each with its account. This is either a complete list, which may
/// be empty, or [`Self::UNRECORDED`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct MentionedUsers(Option<Vec<(String, AccountId)>>);

impl MentionedUsers {
    /// Nothing was recorded. That is the case if the text has no `@`, is older than version 0.4.0,
    /// was imported, or is so long that its event has no space for the list.
    pub const UNRECORDED: Self = Self(None);

    /// A complete list. Any other `@name` in the text meant nobody.
    pub const fn new(users: Vec<(String, AccountId)>) -> Self {
        Self(Some(users))
    }

    /// Whether there is a list. If so, a name that is not in it is known to have meant nobody.
    pub const fn is_recorded(&self) -> bool {
        self.0.is_some()
    }

    /// Each name as it was typed, without the `@`, and its account.
    pub fn iter(&self) -> impl Iterator<Item = (&str, AccountId)> {
        self.0.iter().flatten().map(|(name, account)| (name.as_str(), *account))
    }

    /// The account that `name` meant, ignoring case. `None` if the name is not listed.
    pub fn account(&self, name: &str) -> Option<AccountId> {
        let name = fold(name);
        self.iter().find(|(typed, _)| fold(typed) == name).map(|(_, account)| account)
    }
}
