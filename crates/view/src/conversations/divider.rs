//! Finds the unread divider: the line in a timeline that separates read messages from unread ones.
//! It may lie far before the loaded entries.
//!
//! Servers count unread messages only within a conversation's recent history. If all of that is
//! unread, they send the account's read position, and the unread messages start after it. The
//! divider is found once all entries from there on are loaded.

use chatty_protocol::features::timeline::conversations::ReadUpto;
use chatty_protocol::time::Key;

use crate::conversations::state::Conversation;
use crate::conversations::timeline::{EntryLocation, RawEntry};
use crate::preferences::Preferences;
use crate::session::Session;

/// Where the unread messages started when a conversation became active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Divider {
    /// At the first unread message, which has this key.
    At(Key),
    /// After the last read entry.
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
    /// Where the unread messages start now.
    pub(crate) fn unread_divider(&self) -> Option<Divider> {
        let first = self.counts.first?;
        let Some(upto) = self.read_upto.clone() else { return Some(Divider::At(first)) };

        // The servers may not know yet what was read here.
        let since = upto.since.max(self.read.unwrap_or(Key::MIN));
        Some(Divider::Below(ReadUpto { since, ..upto }))
    }
}

/// The first entry that was unread when a conversation became active.
pub(crate) fn first_unread_in(
    conversation: &Conversation,
    preferences: &Preferences,
    session: &Session,
) -> EntryLocation {
    let me = session.me();
    let is_mine = |entry: &RawEntry| entry.who.as_ref().is_some_and(|(who, _)| *who == me);
    let is_new = |entry: &RawEntry| preferences.is_wanted(entry) && !is_mine(entry);

    let timeline = &conversation.timeline;
    match &conversation.divider {
        None => EntryLocation::Nowhere,
        Some(Divider::At(key)) => timeline.first_from(*key, is_new),
        // Joins and leaves do not count as unread.
        Some(Divider::Below(upto)) => timeline
            .first_below(|key| upto.covers(key), |entry| entry.mid.is_some() && is_new(entry)),
    }
}
