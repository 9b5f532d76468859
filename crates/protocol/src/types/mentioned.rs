//! Whom each `@name` in a text meant when it was written. Nicknames change hands later.

use serde::{Deserialize, Serialize};

use super::id::AccountId;
use super::strings::name::fold;

/// The names after `@` in a text, each with its account. The accepting server records them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct MentionedUsers(Option<Vec<(String, AccountId)>>);

impl MentionedUsers {
    /// For a text without `@`, one from before 0.4.0, an imported one, and one that leaves no space for them.
    pub const UNRECORDED: Self = Self(None);

    /// The record of a text in which other names than these meant nobody.
    pub const fn new(users: Vec<(String, AccountId)>) -> Self {
        Self(Some(users))
    }

    /// Whether names that are not listed are known to mean nobody.
    pub const fn is_recorded(&self) -> bool {
        self.0.is_some()
    }

    /// The names as they were typed, without `@`.
    pub fn iter(&self) -> impl Iterator<Item = (&str, AccountId)> {
        self.0.iter().flatten().map(|(name, account)| (name.as_str(), *account))
    }

    /// The account that a name meant.
    pub fn account(&self, name: &str) -> Option<AccountId> {
        let name = fold(name);
        self.iter().find(|(typed, _)| fold(typed) == name).map(|(_, account)| account)
    }
}
