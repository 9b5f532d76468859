//! Implements `/clear`, which hides a conversation's entries until the user scrolls back.
//!
//! Nothing is deleted. The terminal remembers the newest entry at the time of the command, and
//! removes that entry and all older ones from each snapshot of the chat before drawing it.

use chatty_view::{ConversationId, EntryId, HistoryState, Snapshot};

/// The entries that `/clear` has hidden.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleared {
    conversation: ConversationId,
    /// The newest of the hidden entries.
    last_hidden: EntryId,
}

impl Cleared {
    /// Marks everything up to the snapshot's last entry as hidden. Returns `None` if no
    /// conversation is active, or if the snapshot has no entries.
    pub fn of(screen: &Snapshot) -> Option<Self> {
        let active = screen.active.as_ref()?;
        Some(Self { conversation: active.id, last_hidden: active.entries.last()?.id })
    }

    /// Whether the cleared conversation is the active one.
    pub fn is_active(&self, screen: &Snapshot) -> bool {
        screen.active.as_ref().is_some_and(|active| active.id == self.conversation)
    }

    /// Removes the hidden entries from a snapshot, leaving those that arrived since.
    pub fn hide(&self, screen: &mut Snapshot) {
        if !self.is_active(screen) {
            return;
        }
        let Some(active) = &mut screen.active else { return };
        if let Some(index) = active.entries.iter().position(|entry| entry.id == self.last_hidden) {
            active.entries.drain(..=index);
            // `Loaded` says that older entries exist and need no fetching.
            active.history = HistoryState::Loaded;
            active.has_unread_above = false;
        }
    }
}
