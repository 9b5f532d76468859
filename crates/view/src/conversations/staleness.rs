//! Which of a conversation's messages may have changed unnoticed.

use std::collections::BTreeSet;

use chatty_protocol::types::message::MessageRef;

/// Which of a conversation's messages may be outdated. Each check drops those that it no longer holds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Staleness {
    /// Whether all are that it holds at the next check.
    pub(crate) is_all: bool,
    pub(crate) messages: BTreeSet<MessageRef>,
    /// Those that the current server lacks. It sends them if it gets them, and the next server is asked again.
    pub(crate) unanswered: BTreeSet<MessageRef>,
}

impl Staleness {
    pub(crate) fn insert(&mut self, message: MessageRef) {
        self.messages.insert(message);
    }

    /// Records that the server has sent a message's current state.
    pub(crate) fn settle(&mut self, message: MessageRef) {
        self.messages.remove(&message);
        self.unanswered.remove(&message);
    }
}
