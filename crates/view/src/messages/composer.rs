//! The composer's modes, in which the draft is an edit or a reply.

use chatty_core::types::message::{MessageRef, Reply};

use crate::commands::confirm;
use crate::conversations::entry_text;
use crate::conversations::state::Conversation;
use crate::model::{ConversationId, EntryId};
use crate::view::View;

/// What the draft is for, other than a new message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Edit(Editing),
    Reply(Reply),
}

/// An edit in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Editing {
    pub(crate) entry: EntryId,
    pub(crate) message: MessageRef,
    /// The draft that was set aside.
    draft: String,
    /// What that draft replies to.
    reply: Option<Reply>,
}

impl Conversation {
    /// Ends an edit, which brings back the previous draft, or else makes the draft an ordinary message.
    pub(crate) fn end_composer_mode(&mut self) {
        if let Some(Mode::Edit(Editing { draft, reply, .. })) = self.composer_mode.take() {
            (self.draft, self.composer_mode) = (draft, reply.map(Mode::Reply));
        }
    }

    /// The draft of a new message. An edit is never saved: after a restart it would be sent as a new message.
    pub(crate) fn lasting_draft(&self) -> &str {
        match &self.composer_mode {
            Some(Mode::Edit(editing)) => &editing.draft,
            _ => &self.draft,
        }
    }
}

impl View {
    /// The active conversation's composer mode, unless the input is waiting for a lookup.
    pub(crate) fn composer_mode(&self) -> Option<&Mode> {
        let conversation =
            self.conversations.get(&self.active?).filter(|_| self.awaits().is_none());
        conversation?.composer_mode.as_ref()
    }

    pub(crate) fn start_edit(&mut self, id: EntryId) {
        let Some((conv, message)) = self.editable(id).filter(|_| self.awaits().is_none()) else {
            return;
        };
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let Some(entry) = conversation.entry(id) else { return };
        let text = entry_text::as_typed(entry.kind, &entry.text);
        let draft = std::mem::replace(&mut conversation.draft, text);
        let (draft, reply) = match conversation.composer_mode.take() {
            Some(Mode::Edit(previous)) => (previous.draft, previous.reply),
            Some(Mode::Reply(reply)) => (draft, Some(reply)),
            None => (draft, None),
        };
        conversation.composer_mode = Some(Mode::Edit(Editing { entry: id, message, draft, reply }));
        conversation.is_confirming = false;
    }

    pub(crate) fn start_reply(&mut self, id: EntryId) {
        let Some((conv, reply)) = self.reply_to(id) else { return };
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.end_composer_mode();
            conversation.composer_mode = Some(Mode::Reply(reply));
        }
    }

    pub(crate) fn cancel_composer_mode(&mut self) {
        if let Some(conversation) = self.active.and_then(|conv| self.conversations.get_mut(&conv)) {
            conversation.end_composer_mode();
        }
    }

    /// Saves the draft as an edit if it is one, and returns whether it is. An edit that can't be saved stays.
    pub(crate) fn submit_edit(&mut self) -> bool {
        let (Some(conv), Some(Mode::Edit(editing))) = (self.active, self.composer_mode()) else {
            return false;
        };
        let (message, text) = (editing.message, self.draft().to_owned());
        if self.edit_message(conv, message, &text) {
            self.cancel_composer_mode();
        }
        true
    }

    /// Sends a text as a reply if the draft is one, and returns whether it is. A reply that can't be sent stays.
    pub(crate) fn submit_reply(&mut self, conv: ConversationId, text: &str) -> bool {
        let Some(&Mode::Reply(reply)) = self.composer_mode() else { return false };
        if self.send(conv, text, Some(reply)) {
            self.cancel_composer_mode();
            self.set_draft(String::new());
        }
        true
    }

    /// Submits the draft, as a reply to the open thread's root if it is an ordinary message.
    pub(crate) fn submit_in_thread(&mut self) {
        let thread = self.thread_reply().filter(|_| self.awaits().is_none());
        let Some((conv, reply)) = thread.filter(|_| self.composer_mode().is_none()) else {
            return confirm::submit(self);
        };
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.composer_mode = Some(Mode::Reply(reply));
        }
        confirm::submit(self);
        match self.conversations.get_mut(&conv).map(|c| &mut c.composer_mode) {
            // The draft was `/edit`.
            Some(Some(Mode::Edit(editing))) => editing.reply = None,
            Some(mode) => _ = mode.take_if(|mode| *mode == Mode::Reply(reply)),
            None => {}
        }
    }
}
