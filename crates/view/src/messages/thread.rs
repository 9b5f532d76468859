//! Opens and closes a conversation's thread, and requests its replies page by page.
//!
//! A *thread* is a message, its *root*, with the replies that follow from it. A conversation has at
//! most one open thread, whose replies are in a [`Timeline`] of their own. The newest page is
//! loaded first. As on the screen, older replies are *above*. `view/pages.rs` handles the
//! responses.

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
    /// Opens the thread that an entry of the active conversation starts or belongs to.
    pub(crate) fn open_thread(
        &mut self,
        id: EntryId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let Some(conv) = conversations.active_id() else { return };

        // The entry may be a placeholder, which stands for a root that is deleted or unavailable.
        let entry = conversations.active().and_then(|conversation| conversation.entry(id));
        let root = match entry.and_then(|entry| entry.stands_for) {
            Some(root) => root,
            None => {
                // The entry's thread is the one that a reply to it would be in.
                let Some((_, reply)) = conversations.reply_to(id) else { return };
                reply.root
            }
        };
        self.open_thread_of(conv, root, conversations, session);
    }

    /// Opens the thread with this root in place of any other, and requests its newest replies.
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

        // The refresher reads the root, if that is not loaded.
        self.refresher.check(conv);
        load_replies(conv, None, conversations, session);
    }

    pub(crate) fn close_thread(&mut self, conv: ConversationId, conversations: &mut Conversations) {
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let closed = conversation.thread.take();
        if closed.is_some() {
            // The refresher drops the copies of messages that only the thread needed.
            self.refresher.check(conv);
        }
    }
}

/// Requests the page before the oldest loaded reply of the active conversation's open thread.
pub(crate) fn load_older_replies(conversations: &mut Conversations, session: &mut Session) {
    let Some(conv) = conversations.active_id() else { return };
    let Some(thread) = open_thread_mut(conv, conversations) else { return };
    let replies = &mut thread.replies;

    // Replies from the offline cache only stand in for the newest page, which must arrive first.
    if replies.above() != OlderEntries::Unloaded || replies.is_cached() {
        return;
    }

    // If Activity is on, the newest replies are evicted to make room. Otherwise the thread ends
    // here, because all its replies are also shown in the conversation.
    let loaded_count = replies.newest_first().count();
    let would_exceed_limit = loaded_count + PAGE as usize > REPLIES_MAX;
    if would_exceed_limit && !session.has_activity() {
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
    let Some(thread) = open_thread_mut(conv, conversations) else {
        return;
    };

    // Stop any automatic scrolling, such as to the first unread reply.
    thread.position.settle();
    if thread.replies.has_unloaded_newer() {
        thread.replies.clear();
        thread.replies.set_above(OlderEntries::Loading);
        load_replies(conv, None, conversations, session);
    }
}

/// Requests the page of the open thread's replies that precedes the key `before`, or the newest
/// page if that is `None`.
pub(crate) fn load_replies(
    conv: ConversationId,
    before: Option<Key>,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some(thread) = open_thread_mut(conv, conversations) else {
        return;
    };

    // A thread is stale if new replies may have been missed. The newest page will have them.
    if before.is_none() {
        thread.is_stale = false;
    }

    let root = thread.root;
    let selection = Selection::Thread { root, before, limit: PAGE };
    read_messages(conv, MessageRequest::Replies(root, before), selection, session);
}

/// The thread that is open in a conversation, if there is one.
fn open_thread_mut(
    conv: ConversationId,
    conversations: &mut Conversations,
) -> Option<&mut OpenThread> {
    conversations.get_mut(&conv)?.thread.as_mut()
}
