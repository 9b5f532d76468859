//! How a message asks for attention: whether it stays in its thread, mentions the whole room, or is
//! urgent. The server that accepts a message records this in an [`Attention`].
//!
//! An *urgent* message *awaits* each of its recipients until they *acknowledge* it with a ✅
//! reaction. If it mentions a user group, one member can acknowledge it for the whole group.
//!
//! In an encoded message, the [`Attention`] comes after the message's file or its gateway's tags.
//! It is introduced by the byte 255, which no UTF-8 text contains. Older releases therefore take it
//! for invalid tags, or for extra bytes after the file, and ignore it.

use chatty_derive::{Fields, New};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::message::MessageDetails;
use crate::types::text::{MentionMatcher, Span, spans};

/// The reaction that acknowledges an urgent message.
pub const ACKNOWLEDGEMENT: &str = "✅";

/// How one message asks for attention, as recorded by the server that accepted it. Edits don't
/// change this.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct Attention {
    /// Whether the message is a reply that the web app and the terminal show only in its thread.
    pub is_thread_only: bool,
    /// How the message mentions the whole room, if it does.
    pub room_mention: Option<RoomMention>,
    /// The users who are asked to acknowledge the message, with their names at the time. The list
    /// is empty unless the message is urgent.
    pub urgent_for: Vec<(AccountId, String)>,
    /// The user groups that the message mentions. They are encoded separately, at the end of the
    /// message.
    #[serde(skip)]
    pub groups: Vec<GroupMention>,
}

/// A mention of a user group.
///
/// A member whom an urgent message also mentions by name must acknowledge it personally. That is
/// recorded as an additional group that has no name and only this member.
///
/// An alert mentions no group. If only some of its recipients could be reached, it has one group
/// without a name, which lists those.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GroupMention {
    /// The group's name, without the `@`. It is empty for such a group of one.
    pub name: String,
    /// The members, any one of whom can acknowledge the message for the group. The list is empty
    /// unless the message is urgent.
    pub any_of: Vec<AccountId>,
}

impl Attention {
    /// Whether the message is urgent.
    pub const fn is_urgent(&self) -> bool {
        !self.urgent_for.is_empty()
    }

    /// Whether this user is among those who are asked to acknowledge the message.
    pub fn is_urgent_for(&self, account: AccountId) -> bool {
        self.urgent_for.iter().any(|(recipient, _)| *recipient == account)
    }

    /// For an alert: the recipients who could be reached when it fired.
    #[doc(hidden)]
    pub fn reached_by_alert(&self) -> impl Iterator<Item = &(AccountId, String)> {
        let reached = self.groups.first().map(|group| &group.any_of);
        let recipients = self.urgent_for.iter();
        recipients.filter(move |(user, _)| reached.is_none_or(|reached| reached.contains(user)))
    }

    /// Whether the message still needs this user's acknowledgement. `has_acknowledged` says whether
    /// a given user has acknowledged it.
    pub fn awaits(&self, account: AccountId, has_acknowledged: impl Fn(AccountId) -> bool) -> bool {
        if !self.is_urgent_for(account) || has_acknowledged(account) {
            return false;
        }

        let mut own_groups =
            self.groups.iter().filter(|group| group.any_of.contains(&account)).peekable();
        if own_groups.peek().is_none() {
            // The user is in no mentioned group, so nobody else can acknowledge for them.
            return true;
        }

        // The user is awaited as long as one of their groups has no acknowledgement.
        own_groups.any(|group| {
            let is_acknowledged = group.any_of.iter().any(|user| has_acknowledged(*user));
            !is_acknowledged
        })
    }
}

impl MessageDetails {
    /// Whether the message is urgent for this user, and still needs their acknowledgement.
    pub fn awaits_acknowledgement(&self, account: AccountId) -> bool {
        // A monitoring system's alert awaits nobody once anyone has acknowledged it, or once it is
        // resolved.
        if self.extensions.alert().is_some() {
            return self.attention.is_urgent_for(account) && self.open_alert().is_some();
        }
        self.attention.awaits(account, |user| self.is_acknowledged_by(user))
    }

    /// Whether this user has reacted with [`ACKNOWLEDGEMENT`].
    pub fn is_acknowledged_by(&self, account: AccountId) -> bool {
        let mut reactions = self.annotations.iter().flat_map(|annotations| &annotations.reactions);
        reactions.any(|reaction| reaction.emoji == ACKNOWLEDGEMENT && reaction.includes(account))
    }
}

/// A mention of a whole room. The variants are ordered from the narrowest to the widest, and that
/// order is stored on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RoomMention {
    /// `@here`, which notifies the members who are connected. It does not appear in their Activity
    /// list.
    Here,
    /// `@channel`, `@all` or `@everyone`, which notifies all members.
    Channel,
}

impl RoomMention {
    /// Each name that mentions the room after an `@`, with the kind of mention that it makes.
    pub const NAMES: [(&str, Self); 4] = [
        ("channel", Self::Channel),
        ("all", Self::Channel),
        ("everyone", Self::Channel),
        ("here", Self::Here),
    ];

    /// Finds the widest room mention in a text, outside code, links and quotations.
    ///
    /// `is_user` says whether a user has a given nickname. If a user has one of the
    /// [`Self::NAMES`], that name mentions the user instead of the room.
    pub fn find(text: &str, is_user: impl Fn(&str) -> bool) -> Option<Self> {
        if !text.contains('@') {
            return None;
        }

        let text: String = text.split_inclusive('\n').map(without_quoted_mentions).collect();

        // Pass `NAMES` as if they were users' names, so that `spans` returns them as `Span::Name`.
        // The empty arguments are a reader's own name and highlight words, which don't apply here.
        let matcher = MentionMatcher::new("", [], Self::NAMES.map(|(name, _)| name));

        let mut widest: Option<Self> = None;
        for span in spans(&text, &matcher) {
            if let Span::Name(word) = span
                && let Some((name, mention)) = Self::named_by(&word)
                && !is_user(name)
            {
                // `None` is less than any mention.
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
        // A user has the nickname "all".
        let find = |text| RoomMention::find(text, |name| name == "all");
        assert_eq!(find("@here tea, @Everyone!"), Some(RoomMention::Channel));
        assert_eq!(find("@here and @all"), Some(RoomMention::Here));
        for text in ["this channel @ noon", "`@channel`", "me@here.org", "@channels", "@all"] {
            assert_eq!(find(text), None, "{text}");
        }
    }
}
