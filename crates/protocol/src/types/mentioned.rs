//! Records whom each `@name` in a message meant when the message was written.
//!
//! A nickname can later pass to another user. So the server that accepts a message stores the
//! account of each name with it, and `@ann` goes on meaning the same person.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::attention::RoomMention;
use super::event::MENTIONS_MAX;
use super::id::AccountId;
use super::strings::name::fold;
use super::text::{MentionMatcher, Span, spans};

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

/// The warning for the sender of a room's message that has more `@name`s than it can notify.
///
/// This only reads the text, so it suits a client that doesn't know the room's members.
pub fn limit_warning(text: &str) -> Option<String> {
    // Most texts need not be parsed.
    if text.matches('@').count() <= MENTIONS_MAX {
        return None;
    }

    let mut names = BTreeSet::new();
    for span in spans(text, &MentionMatcher::new("", [], [])) {
        if let Span::Text(prose) = span {
            names.extend(names_after_at(&prose).map(fold));
        }
    }
    for (name, _) in RoomMention::NAMES {
        names.remove(name);
    }

    (names.len() > MENTIONS_MAX).then(|| {
        format!(
            "a message notifies only the first {MENTIONS_MAX} people that it mentions by name; \
             mention the others in another message"
        )
    })
}

/// The word after each `@` that is not inside a word, as that of an email address is.
fn names_after_at(prose: &str) -> impl Iterator<Item = &str> {
    prose.match_indices('@').filter_map(|(index, _)| {
        let word = prose[index + 1..].split([' ', '\n', '@']).next()?;
        let name = word.trim_end_matches(|c: char| !c.is_alphanumeric());
        let is_inside_word = prose[..index].ends_with(char::is_alphanumeric);
        (!is_inside_word && !name.is_empty()).then_some(name)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_different_names_in_prose_count_towards_the_limit() {
        let names: Vec<String> = (1..=MENTIONS_MAX).map(|number| format!("@kid{number}")).collect();
        let at_limit = names.join(",");
        assert!(limit_warning(&format!("{at_limit} and @ann!")).is_some());

        for other in
            ["@KID1.", "@here", "`@ann`", "ann@example.org", "https://example.org/@ann", "@"]
        {
            assert_eq!(limit_warning(&format!("{at_limit} {other}")), None, "{other}");
        }
    }
}
