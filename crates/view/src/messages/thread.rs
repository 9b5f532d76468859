//! The open thread: a second timeline, which holds only the replies that follow from one message.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::client::Failure;
use chatty_core::session::Page;
use chatty_core::time::Key;
use chatty_core::types::message::{MessageRef, Reply};

use super::MessageRequest;
use super::refresh::is_temporary;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::{KeepEnd, OlderEntries, RawEntry, Timeline};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::view::{PAGE, View};

/// The maximum number of loaded replies. The conversation's timeline has the older ones too.
const REPLIES_MAX: usize = 1000;

/// The thread that the user has open.
#[derive(Clone, Debug)]
pub(crate) struct OpenThread {
    pub(crate) root: MessageRef,
    pub(crate) replies: Timeline,
    /// Whether its newest page must be read again, because replies may have been missed.
    pub(crate) is_stale: bool,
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

impl View {
    pub(crate) fn open_thread(&mut self, id: EntryId) {
        let Some((conv, reply)) = self.reply_to(id) else { return };
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.thread.as_ref().is_some_and(|thread| thread.root == reply.root) {
            return;
        }
        let mut replies = Timeline::default();
        replies.set_above(OlderEntries::Loading);
        conversation.thread = Some(OpenThread { root: reply.root, replies, is_stale: false });
        self.refresher.check(conv);
        self.load_replies(conv, None);
    }

    pub(crate) fn close_thread(&mut self, conv: ConversationId) {
        if self.conversations.get_mut(&conv).and_then(|c| c.thread.take()).is_some() {
            self.refresher.check(conv);
        }
    }

    /// What a reply in the open thread replies to.
    pub(crate) fn thread_reply(&self) -> Option<(ConversationId, Reply)> {
        let thread = self.conversations.get(&self.active?)?.thread.as_ref()?;
        Some((self.active?, Reply::to(thread.root, None)))
    }

    pub(crate) fn load_older_replies(&mut self) {
        let Some(conv) = self.active else { return };
        let thread = self.conversations.get_mut(&conv).and_then(|c| c.thread.as_mut());
        let replies = thread.map(|thread| &mut thread.replies);
        let Some(replies) = replies.filter(|replies| replies.above() == OlderEntries::Unloaded)
        else {
            return;
        };
        if replies.newest_first().count() + PAGE as usize > REPLIES_MAX {
            replies.set_above(OlderEntries::Nothing);
            let text = "This thread is too long to show in full. Scroll up in the conversation \
                        to read its older replies.";
            return self.show_note(conv, EntryKind::Info, text.into());
        }
        replies.set_above(OlderEntries::Loading);
        let before = replies.oldest();
        self.load_replies(conv, before);
    }

    pub(super) fn load_replies(&mut self, conv: ConversationId, before: Option<Key>) {
        let Some(thread) = self.conversations.get_mut(&conv).and_then(|c| c.thread.as_mut()) else {
            return;
        };
        thread.is_stale &= before.is_some();
        let root = thread.root;
        let selection = Selection::Thread { root, before, limit: PAGE };
        self.read_messages(conv, MessageRequest::Replies(root, before), selection);
    }

    pub(super) fn on_replies(
        &mut self,
        conv: ConversationId,
        root: MessageRef,
        before: Option<Key>,
        page: Result<&Page, Option<&Failure>>,
    ) {
        let entries = self.entries_of(conv, page.map_or(&[][..], |page| page.lines.as_slice()));
        let thread = self.conversations.get_mut(&conv).and_then(|c| c.thread.as_mut());
        let Some(thread) = thread.filter(|thread| thread.root == root) else { return };
        let above = match page {
            Ok(page) if page.more => OlderEntries::Unloaded,
            Ok(_) => OlderEntries::Nothing,
            Err(Some(Failure::TimedOut)) => return self.load_replies(conv, before),
            Err(failure) => {
                let can_retry = failure.is_some_and(is_temporary);
                let above = if can_retry { OlderEntries::Unloaded } else { OlderEntries::Nothing };
                thread.replies.set_above(above);
                let why = failure.map(ToString::to_string).unwrap_or_default();
                let text = format!("The thread could not be loaded: {why}");
                return self.show_note(conv, EntryKind::Error, text);
            }
        };
        if before.is_none() {
            thread.replies.replace_newest(entries, above);
        } else if thread.replies.oldest() == before {
            thread.replies.set_above(above);
            for (key, entry) in entries {
                thread.replies.insert(key, entry);
            }
        } else if thread.replies.above() == OlderEntries::Loading {
            thread.replies.set_above(OlderEntries::Unloaded);
        }
    }
}
