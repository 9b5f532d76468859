//! Finds the unread divider: the line in a timeline that separates read messages from unread ones.
//! It may lie far before the loaded entries.
//!
//! Usually the servers name the first unread message, which gives a [`Divider::At`]. But they count
//! unread messages only within a conversation's recent history. If all of that is unread, they send
//! the account's read position instead, which gives a [`Divider::Below`]. The first unread message
//! is then known only once all entries after that position are loaded.

use chatty_protocol::features::timeline::conversations::ReadUpto;
use chatty_protocol::time::Key;

use crate::conversations::state::Conversation;
use crate::conversations::timeline::{EntryLocation, RawEntry};
use crate::preferences::Preferences;
use crate::session::Session;

/// Where a conversation's unread messages start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Divider {
    /// At the first unread message, which has this key.
    At(Key),
    /// After the last entry that this read position covers.
    Below(ReadUpto),
}

impl Divider {
    /// Whether the entry with this key is before the divider.
    pub(crate) fn is_read(&self, key: Key) -> bool {
        match self {
            Self::At(first) => key < *first,
            Self::Below(upto) => upto.covers(key),
        }
    }
}

impl Conversation {
    /// Where the unread messages start now, or `None` if nothing is unread.
    pub(crate) fn unread_divider(&self) -> Option<Divider> {
        let first_unread = self.counts.first?;
        let Some(reported) = self.read_upto.clone() else { return Some(Divider::At(first_unread)) };

        // Everything up to `since` counts as read. Advance it to what the user has read on this
        // device, which the servers may not know yet.
        let since = reported.since.max(self.read.unwrap_or(Key::MIN));
        Some(Divider::Below(ReadUpto { since, ..reported }))
    }
}

/// Finds the first unread entry after the divider that a conversation recorded when it became
/// active. The user's own entries and hidden ones don't count.
pub(crate) fn first_unread_in(
    conversation: &Conversation,
    preferences: &Preferences,
    session: &Session,
) -> EntryLocation {
    let me = session.me();
    let is_mine = |entry: &RawEntry| entry.who.as_ref().is_some_and(|(author, _)| *author == me);
    let can_be_unread = |entry: &RawEntry| preferences.is_wanted(entry) && !is_mine(entry);

    let timeline = &conversation.timeline;
    match &conversation.divider {
        None => EntryLocation::Nowhere,
        Some(Divider::At(key)) => timeline.first_from(*key, can_be_unread),
        Some(Divider::Below(read_position)) => {
            // Joins and leaves do not count as unread. Unlike messages, they have no `mid`.
            let is_unread_message = |entry: &RawEntry| entry.mid.is_some() && can_be_unread(entry);
            timeline.first_below(|key| read_position.covers(key), is_unread_message)
        }
    }
}
