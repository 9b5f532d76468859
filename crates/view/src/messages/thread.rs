//! Opens a thread, and loads its replies.

use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::thread::{OpenThread, REPLIES_MAX, ThreadPosition};
use crate::conversations::timeline::{OlderEntries, Timeline};
use crate::conversations::{Conversations, PAGE};
use crate::messages::{Messages, read_messages};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::requests::messages::MessageRequest;
use crate::session::Session;
use crate::tr;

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
