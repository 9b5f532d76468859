//! The open thread: a second timeline, which holds only the replies that follow from one message.

use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::state::Conversation;
use crate::conversations::timeline::{KeepEnd, RawEntry, Timeline};
use crate::model::{EntryId, Focus};

/// The maximum number of loaded replies. Beyond it, loading older ones evicts the newest.
pub(crate) const REPLIES_MAX: usize = 1000;

/// The thread that the user has open.
#[derive(Clone, Debug)]
pub(crate) struct OpenThread {
    pub(crate) root: MessageRef,
    pub(crate) replies: Timeline,
    /// Whether its newest page must be read again, because replies may have been missed.
    pub(crate) is_stale: bool,
    /// The notes after this entry answer what was last submitted in the thread's composer.
    pub(crate) notes_after: Option<EntryId>,
    /// Whether the next reply from its composer also appears in the conversation's timeline.
    pub(crate) also_sends_to_room: bool,
    pub(crate) position: ThreadPosition,
}

impl OpenThread {
    /// Whether it shows this entry.
    pub(crate) fn has(&self, entry: &RawEntry) -> bool {
        entry.message() == Some(self.root) || self.replies.get(entry.id).is_some()
    }
}

impl Conversation {
    /// Adds a new message to the open thread, if it belongs there.
    pub(crate) fn add_to_thread(&mut self, key: Key, entry: &RawEntry) {
        if let Some(thread) = &mut self.thread
            && entry.reply.is_some_and(|reply| reply.root == thread.root)
        {
            thread.replies.insert_live(key, entry.clone());
            thread.replies.trim(REPLIES_MAX, KeepEnd::Newest);
        }
    }
}

/// Where the open thread is scrolled to.
#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadPosition {
    pub(crate) stage: Stage,
    /// The first reply that was unread when it was opened.
    pub(crate) divider: Option<Key>,
    pub(crate) focus: Option<Focus>,
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Stage {
    /// It has just been opened.
    #[default]
    Opened,
    /// Waiting for its summary, which names the first unread reply.
    Summary,
    /// Loading replies back to the divider.
    FirstUnread,
    /// Loading replies back to this one.
    Reply(Box<RawEntry>),
    /// Waiting for the front end to show the focus.
    Scrolling,
    Settled,
}
