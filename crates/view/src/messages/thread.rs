//! The open thread: a second timeline, which holds only the replies that follow from one message.

use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::attention::threads::ThreadPosition;
use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::{KeepEnd, OlderEntries, RawEntry, Timeline};
use crate::messages::{MessageRequest, Messages, read_messages};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::session::Session;
use crate::tr;
use crate::view::PAGE;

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

impl Messages {
    pub(crate) fn open_thread(
        &mut self,
        id: EntryId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let placeholder = conversations.active().and_then(|c| c.entry(id)?.stands_for);
        let root = placeholder.or_else(|| Some(conversations.reply_to(id)?.1.root));
        if let Some((conv, root)) = conversations.active_id().zip(root) {
            self.open_thread_of(conv, root, conversations, session);
        }
    }

    pub(crate) fn open_thread_of(
        &mut self,
        conv: ConversationId,
        root: MessageRef,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        if conversation.thread.as_ref().is_some_and(|thread| thread.root == root) {
            return;
        }
        let mut replies = Timeline::default();
        replies.set_above(OlderEntries::Loading);
        conversation.thread = Some(OpenThread {
            root,
            replies,
            is_stale: false,
            notes_after: None,
            also_sends_to_room: false,
            position: ThreadPosition::default(),
        });
        self.refresher.check(conv);
        load_replies(conv, None, conversations, session);
    }

    pub(crate) fn close_thread(&mut self, conv: ConversationId, conversations: &mut Conversations) {
        if conversations.get_mut(&conv).and_then(|c| c.thread.take()).is_some() {
            self.refresher.check(conv);
        }
    }
}

pub(crate) fn load_older_replies(conversations: &mut Conversations, session: &mut Session) {
    let Some(conv) = conversations.active_id() else { return };
    let thread = conversations.get_mut(&conv).and_then(|c| c.thread.as_mut());
    let replies = thread.map(|thread| &mut thread.replies);
    let Some(replies) =
        replies.filter(|replies| replies.above() == OlderEntries::Unloaded && !replies.is_cached())
    else {
        return;
    };
    if replies.newest_first().count() + PAGE as usize > REPLIES_MAX && !session.has_activity() {
        replies.set_above(OlderEntries::Nothing);
        let text = tr!(
            "view-thread-too-long",
            "This thread is too long to show in full. Scroll up in the conversation \
                        to read its older replies."
        );
        return conversations.show_note(conv, EntryKind::Info, text, session);
    }
    replies.set_above(OlderEntries::Loading);
    let before = replies.oldest();
    load_replies(conv, before, conversations, session);
}

/// Returns to the open thread's newest replies, loading them if necessary.
pub(crate) fn jump_to_latest_reply(
    conv: ConversationId,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some(thread) = conversations.get_mut(&conv).and_then(|c| c.thread.as_mut()) else {
        return;
    };
    thread.position.settle();
    if thread.replies.has_unloaded_newer() {
        thread.replies.clear();
        thread.replies.set_above(OlderEntries::Loading);
        load_replies(conv, None, conversations, session);
    }
}

pub(crate) fn load_replies(
    conv: ConversationId,
    before: Option<Key>,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some(thread) = conversations.get_mut(&conv).and_then(|c| c.thread.as_mut()) else {
        return;
    };
    thread.is_stale &= before.is_some();
    let root = thread.root;
    let selection = Selection::Thread { root, before, limit: PAGE };
    read_messages(conv, MessageRequest::Replies(root, before), selection, session);
}
