//! Keeps messages in the order of the history when one of them turns out to belong further up.
//!
//! A message that is sent again after an outage can have a key on each of two servers, and the smallest one counts. The
//! client reports each message once, under the key that it saw first. The view therefore looks at what servers deliver
//! before the client drops the duplicates.

use chatty_core::client::Input;
use chatty_core::session::Item;

use super::View;

impl View {
    /// Moves the messages that this input delivers under an earlier key than they have here.
    pub(super) fn follow_moves(&mut self, input: &Input) {
        let lines = match input {
            Input::Item(_, Item::Event(shown)) => std::slice::from_ref(&shown.line),
            Input::Item(_, Item::Moved(moved)) => std::slice::from_ref(&moved.shown.line),
            Input::Item(_, Item::Page(page)) => page.lines.as_slice(),
            _ => return,
        };
        for line in lines {
            let conversation =
                self.conversation_of(line).and_then(|id| self.conversations.get_mut(&id));
            if let Some(conversation) = conversation
                && let Some(message) = line.identity()
            {
                self.changed |= conversation.lines.move_up(message, line.key(), line.event.wall_ms);
            }
        }
    }
}
