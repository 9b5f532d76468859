//! A clean screen, as `/clear` makes it: what stood there is hidden until somebody looks back, and nothing is gone.

use chatty_view::{ConversationId, EntryId, HistoryState, Snapshot};

/// Up to which line a conversation is hidden.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleared {
    conv: ConversationId,
    last: EntryId,
}

impl Cleared {
    /// All that stands in the conversation in front.
    pub fn of(screen: &Snapshot) -> Option<Self> {
        let front = screen.active.as_ref()?;
        Some(Self { conv: front.id, last: front.entries.last()?.id })
    }

    /// Whether it is the conversation in front that is hidden.
    pub fn is_front(&self, screen: &Snapshot) -> bool {
        screen.active.as_ref().is_some_and(|front| front.id == self.conv)
    }

    /// Leaves what came since.
    pub fn hide(&self, screen: &mut Snapshot) {
        if !self.is_front(screen) {
            return;
        }
        let Some(front) = &mut screen.active else { return };
        if let Some(at) = front.entries.iter().position(|line| line.id == self.last) {
            front.entries.drain(..=at);
            (front.history, front.has_unread_above) = (HistoryState::Loaded, false);
        }
    }
}
