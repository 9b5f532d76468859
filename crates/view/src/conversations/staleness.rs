//! Tracks which of a conversation's loaded messages are *stale*: they may have been edited, deleted
//! or reacted to without this client hearing of it, for example while the room was not open.
//!
//! This module only holds the sets. The refresher (`messages/refresh.rs`) *checks* a conversation
//! in the background: it drops the messages that are no longer loaded from the sets, and reads the
//! stale ones from a server again.

use std::collections::BTreeSet;

use chatty_protocol::types::message::MessageRef;

/// The stale messages of one conversation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Staleness {
    /// Whether the next check must treat every loaded message as stale.
    pub(crate) is_all: bool,
    /// The stale messages that are still to be read again.
    pub(crate) messages: BTreeSet<MessageRef>,
    /// The messages that were requested but that the current server lacks. That server sends them
    /// by itself if it gets them, so only the next server is asked again.
    pub(crate) unanswered: BTreeSet<MessageRef>,
    /// The messages that were loaded when the chat was restored from a backup, and have not been
    /// read since. The restore may have lost their edits, so a server's older text counts.
    pub(crate) from_before_restore: BTreeSet<MessageRef>,
    /// The messages that were deleted when the chat was restored, and have not been read since. The
    /// restore may have brought them back.
    pub(crate) deleted_before_restore: BTreeSet<MessageRef>,
}

impl Staleness {
    /// Marks a message as stale.
    pub(crate) fn insert(&mut self, message: MessageRef) {
        self.messages.insert(message);
    }

    /// Records that a server has answered for a message, so that it need not be read again.
    pub(crate) fn settle(&mut self, message: MessageRef) {
        self.messages.remove(&message);
        self.unanswered.remove(&message);
    }
}
