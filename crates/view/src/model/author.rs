//! Who wrote a message, and how webhooks and imported users are told apart from real users.

use chatty_protocol::features::room::webhooks::NAME_SUFFIX;
use chatty_protocol::id::AccountId;
use chatty_protocol::types::summary::{Title, labelled_name};
use serde::Serialize;

use crate::translation::translate;

/// The author of a timeline entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Author {
    /// Their account.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub account: AccountId,
    /// Their nickname at the time.
    pub nick: String,
    /// Whether it is the user.
    pub is_me: bool,
    /// `bot` for a webhook, and `imported` for a user of another chat. Show it wherever the nickname appears, because
    /// a real user may have the same one. Such an author can't be messaged.
    pub tag: Option<&'static str>,
    /// Whether they are known to be an external member. The web app reads that from their profile.
    #[serde(skip)]
    pub is_external: bool,
}

impl Author {
    pub(crate) fn new(account: AccountId, nick: &str, is_me: bool) -> Self {
        Self {
            account,
            nick: bare(nick).to_owned(),
            is_me,
            tag: author_tag(account),
            is_external: false,
        }
    }

    /// The nickname with its tag. See [`author_label`].
    pub fn label(&self) -> String {
        translate(&labelled_name(self.account, &self.nick, self.is_external))
    }

    /// Their tag, or `external`.
    pub fn shown_tag(&self) -> Option<&'static str> {
        self.tag.or(self.is_external.then_some("external"))
    }
}

/// The [`Author::tag`] of an account.
pub const fn author_tag(account: AccountId) -> Option<&'static str> {
    if account.is_webhook() {
        Some("bot")
    } else if account.is_app() {
        Some("app")
    } else if account.is_imported() {
        Some("imported")
    } else {
        None
    }
}

/// An author's name in plain text: `ann`, `ann (bot)` or `ann (imported)`. Nicknames have no spaces, so no user can
/// imitate a tag.
pub fn author_label(account: AccountId, nick: &str) -> String {
    translate(&labelled_name(account, nick, false))
}

/// Removes the suffix that marks a webhook for clients that show no tags.
fn bare(nick: &str) -> &str {
    nick.strip_suffix(NAME_SUFFIX).unwrap_or(nick)
}

/// The name of a conversation with these other members.
pub(crate) fn group_title(others: &[Author]) -> String {
    translate(&Title::Group(others.iter().map(Author::label).collect()).text())
}
