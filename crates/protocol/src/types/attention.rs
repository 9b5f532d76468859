//! How a message asks for attention: whether it stays in its thread, mentions the whole room, or is urgent.
//!
//! In an encoded message, the [`Attention`] comes after the file or the tags, behind a byte that no
//! UTF-8 text contains. Older releases take it for invalid tags or for bytes after the file, and
//! ignore it.

use chatty_derive::{Fields, New};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::message::MessageDetails;
use crate::types::text::{MentionMatcher, Span, spans};

/// The reaction that acknowledges an urgent message.
pub const ACKNOWLEDGEMENT: &str = "✅";

/// What the accepting server recorded about a message. Edits don't change it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct Attention {
    /// Whether it is a reply that the web app and the terminal show only in its thread.
    pub is_thread_only: bool,
    /// Whether it mentions the whole room.
    pub room_mention: Option<RoomMention>,
    /// The users who must acknowledge it, with their names at the time. Empty unless it is urgent.
    pub urgent_for: Vec<(AccountId, String)>,
    /// The user groups that it mentions. They are encoded at the end of the message.
    #[serde(skip)]
    pub groups: Vec<GroupMention>,
}

/// A mention of a user group.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GroupMention {
    /// The name after `@`. It is empty for one member who is also mentioned by name.
    pub name: String,
    /// If the message is urgent: the users of whom one must acknowledge it.
    pub any_of: Vec<AccountId>,
}

impl Attention {
    /// Whether the message is urgent.
    pub const fn is_urgent(&self) -> bool {
        !self.urgent_for.is_empty()
    }

    /// Whether this user must acknowledge the message.
    pub fn is_urgent_for(&self, account: AccountId) -> bool {
        self.urgent_for.iter().any(|(recipient, _)| *recipient == account)
    }

    /// Whether it waits for this user, given who has acknowledged it. One acknowledgement counts for a whole group.
    pub fn awaits(&self, account: AccountId, has_acknowledged: impl Fn(AccountId) -> bool) -> bool {
        if !self.is_urgent_for(account) || has_acknowledged(account) {
            return false;
        }

        let mut own_groups =
            self.groups.iter().filter(|group| group.any_of.contains(&account)).peekable();
        if own_groups.peek().is_none() {
            return true;
        }
        own_groups.any(|group| !group.any_of.iter().any(|user| has_acknowledged(*user)))
    }
}

impl MessageDetails {
    /// Whether the message is urgent for this user, and neither they nor their group has acknowledged it.
    pub fn awaits_acknowledgement(&self, account: AccountId) -> bool {
        if self.extensions.alert().is_some() {
            return self.attention.is_urgent_for(account) && self.open_alert().is_some();
        }
        self.attention.awaits(account, |user| self.is_acknowledged_by(user))
    }

    /// Whether this user has reacted with [`ACKNOWLEDGEMENT`].
    pub fn is_acknowledged_by(&self, account: AccountId) -> bool {
        let mut reactions = self.annotations.iter().flat_map(|state| &state.reactions);
        reactions.any(|reaction| reaction.emoji == ACKNOWLEDGEMENT && reaction.includes(account))
    }
}

/// A mention of a whole room. The order of the variants is stored on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RoomMention {
    /// `@here`: notifies the members who are connected, and is not in their Activity.
    Here,
    /// `@channel`, `@all` or `@everyone`: notifies all members.
    Channel,
}

impl RoomMention {
    /// The names that follow the `@`.
    pub const NAMES: [(&str, Self); 4] = [
        ("channel", Self::Channel),
        ("all", Self::Channel),
        ("everyone", Self::Channel),
        ("here", Self::Here),
    ];

    /// Finds the widest room mention in a text, outside code, links and quotations. If a user has
    /// one of the [`Self::NAMES`], that name mentions the user instead of the room.
    pub fn find(text: &str, is_user: impl Fn(&str) -> bool) -> Option<Self> {
        if !text.contains('@') {
            return None;
        }

        let text: String = text.split_inclusive('\n').map(without_quoted_mentions).collect();
        let matcher = MentionMatcher::new("", [], Self::NAMES.map(|(name, _)| name));

        let mut widest: Option<Self> = None;
        for span in spans(&text, &matcher) {
            if let Span::Name(word) = span
                && let Some((name, mention)) = Self::named_by(&word)
                && !is_user(name)
            {
                widest = widest.max(Some(mention));
            }
        }
        widest
    }

    /// The entry of [`Self::NAMES`] for a word such as `@Here`.
    fn named_by(word: &str) -> Option<(&'static str, Self)> {
        let typed = word.strip_prefix('@')?;
        Self::NAMES.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(typed))
    }
}

/// Blanks out every `@` in a line if the line is a quotation.
fn without_quoted_mentions(line: &str) -> String {
    if line.trim_start().starts_with('>') { line.replace('@', " ") } else { line.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn room_mention_needs_an_at_sign_outside_code_and_yields_to_users() {
        let find = |text| RoomMention::find(text, |name| name == "all");
        assert_eq!(find("@here tea, @Everyone!"), Some(RoomMention::Channel));
        assert_eq!(find("@here and @all"), Some(RoomMention::Here));
        for text in ["this channel @ noon", "`@channel`", "me@here.org", "@channels", "@all"] {
            assert_eq!(find(text), None, "{text}");
        }
    }
}
