//! The mode of a conversation's composer, in which the draft is an edit or a reply.

use chatty_protocol::types::message::{MessageRef, Reply};

use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::model::{ConversationId, EntryId};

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
    /// `None` if the message was unsent when the edit began.
    pub(crate) message: Option<MessageRef>,
    /// The draft that was set aside.
    draft: String,
    /// What that draft replies to.
    pub(crate) reply: Option<Reply>,
}

impl Conversation {
    /// Sets the draft aside, and puts a message's text in its place.
    pub(crate) fn start_edit(&mut self, id: EntryId, message: Option<MessageRef>, text: String) {
        let draft = std::mem::replace(&mut self.draft, text);
        let (draft, reply) = match self.composer_mode.take() {
            Some(Mode::Edit(previous)) => (previous.draft, previous.reply),
            Some(Mode::Reply(reply)) => (draft, Some(reply)),
            None => (draft, None),
        };
        self.composer_mode = Some(Mode::Edit(Editing { entry: id, message, draft, reply }));
        self.is_confirming = false;
    }

    /// Ends an edit, which brings back the previous draft, or else makes the draft an ordinary message.
    pub(crate) fn end_composer_mode(&mut self) {
        if let Some(Mode::Edit(Editing { draft, reply, .. })) = self.composer_mode.take() {
            self.draft = draft;
            self.composer_mode = reply.map(Mode::Reply);
        }
    }

    /// Replaces the draft of a new message, without disturbing an edit.
    pub(crate) fn set_lasting_draft(&mut self, text: String, reply: Option<Reply>) {
        if let Some(Mode::Edit(editing)) = &mut self.composer_mode {
            editing.draft = text;
            editing.reply = reply;
        } else {
            self.draft = text;
            self.composer_mode = reply.map(Mode::Reply);
            self.is_confirming = false;
        }
    }

    /// What [`Self::lasting_draft`] replies to.
    pub(crate) fn lasting_reply(&self) -> Option<Reply> {
        match self.composer_mode.as_ref()? {
            Mode::Edit(editing) => editing.reply,
            Mode::Reply(reply) => Some(*reply),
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

impl Conversations {
    pub(crate) fn start_reply(&mut self, id: EntryId) {
        let Some((conv, reply)) = self.reply_to(id) else { return };
        if let Some(conversation) = self.get_mut(&conv) {
            conversation.end_composer_mode();
            conversation.composer_mode = Some(Mode::Reply(reply));
        }
    }

    pub(crate) fn cancel_composer_mode(&mut self) {
        if let Some(conversation) = self.active_mut() {
            conversation.end_composer_mode();
        }
    }

    pub(crate) fn take_reply(&mut self, conv: ConversationId) -> Option<Reply> {
        let mode = &mut self.get_mut(&conv)?.composer_mode;
        let &Mode::Reply(reply) = mode.as_ref()? else { return None };
        *mode = None;
        Some(reply)
    }
}
