//! The author of a message, and the tags that tell other authors apart from ordinary users.
//!
//! A webhook, an app or an imported identity may have the same nickname as a user. Such an author
//! therefore has a *tag*, such as `bot`, which a front end shows beside the nickname. A *label* is
//! both as plain text, such as `ann (bot)`. An external member, who sees only the rooms that they
//! were added to, is shown with the tag `external`.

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
    // An app has the tag `app`. An ordinary user has none.
    pub tag: Option<&'static str>,
    /// Whether they are known to be an external member. The web app reads that from their profile.
    #[serde(skip)]
    pub is_external: bool,
}

impl Author {
    /// Describes an author. `is_external` starts as false, because only the author's profile says
    /// otherwise.
    pub(crate) fn new(account: AccountId, nick: &str, is_me: bool) -> Self {
        Self {
            account,
            nick: without_webhook_suffix(nick).to_owned(),
            is_me,
            tag: author_tag(account),
            is_external: false,
        }
    }

    /// The nickname and the [shown tag](Self::shown_tag) as plain text, such as `ann (bot)`.
    pub fn label(&self) -> String {
        translate(&labelled_name(self.account, &self.nick, self.is_external))
    }

    /// The tag to show beside the nickname: [`Self::tag`], or else `external` for an external
    /// member.
    pub fn shown_tag(&self) -> Option<&'static str> {
        self.tag.or(self.is_external.then_some("external"))
    }
}

/// The [`Author::tag`] of an account, or `None` for an ordinary user.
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

/// An author's name in plain text, such as `ann`, `ann (bot)` or `ann (imported)`. Nicknames have
/// no spaces, so no user can imitate a tag. Unlike [`Author::label`], this never marks an external
/// member.
pub fn author_label(account: AccountId, nick: &str) -> String {
    let is_external = false;
    translate(&labelled_name(account, nick, is_external))
}

/// Removes the suffix that servers add to a webhook's name for clients that show no tags.
fn without_webhook_suffix(nick: &str) -> &str {
    nick.strip_suffix(NAME_SUFFIX).unwrap_or(nick)
}

/// The name of a group conversation: the labels of its members other than the user, sorted and
/// separated by commas.
pub(crate) fn group_title(others: &[Author]) -> String {
    translate(&Title::Group(others.iter().map(Author::label).collect()).text())
}
