//! `/clear`: hides the current messages until the user scrolls back. Nothing is deleted.

use chatty_view::{ConversationId, EntryId, HistoryState, Snapshot};

/// The entry up to which a conversation is hidden.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleared {
    conv: ConversationId,
    last: EntryId,
}

impl Cleared {
    /// Covers everything in the active conversation.
    pub fn of(screen: &Snapshot) -> Option<Self> {
        let active = screen.active.as_ref()?;
        Some(Self { conv: active.id, last: active.entries.last()?.id })
    }

    /// Whether the cleared conversation is the active one.
    pub fn is_active(&self, screen: &Snapshot) -> bool {
        screen.active.as_ref().is_some_and(|active| active.id == self.conv)
    }

    /// Removes the hidden entries from a snapshot, leaving those that arrived since.
    pub fn hide(&self, screen: &mut Snapshot) {
        if !self.is_active(screen) {
            return;
        }
        let Some(active) = &mut screen.active else { return };
        if let Some(at) = active.entries.iter().position(|entry| entry.id == self.last) {
            active.entries.drain(..=at);
            active.history = HistoryState::Loaded;
            active.has_unread_above = false;
        }
    }
}
