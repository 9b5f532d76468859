//! Whether a new message stays in its thread, and whether it is urgent.

use chatty_protocol::types::content::{Kind, kind_of};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::message::{Extras, Reply};

use crate::conversations::Conversations;
use crate::conversations::timeline::RawEntry;
use crate::model::ConversationId;
use crate::session::Session;
use crate::tr;

/// How a message is sent, besides its text and file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SendOptions {
    pub(crate) reply: Option<Reply>,
    pub(crate) is_thread_only: bool,
    pub(crate) is_urgent: bool,
    pub(crate) kind: Kind,
}

impl SendOptions {
    pub(crate) const fn of_entry(entry: &RawEntry) -> Self {
        let is_thread_only = entry.attention.is_thread_only;
        Self {
            reply: entry.reply,
            is_thread_only,
            is_urgent: entry.is_urgent,
            kind: entry.message_kind,
        }
    }

    pub(crate) fn of_extras(extras: &Extras, text: &str) -> Self {
        let Extras { reply, is_thread_only, is_urgent, .. } = *extras;
        Self {
            reply,
            is_thread_only,
            is_urgent,
            kind: kind_of(extras.kind, text, extras.file.is_some()),
        }
    }

    pub(crate) fn extras(self, file: Option<Attachment>) -> Extras {
        let mut extras = Extras::new(self.reply, file).of_kind(self.kind);
        extras.is_thread_only = self.is_thread_only;
        extras.is_urgent = self.is_urgent;
        extras
    }

    /// Whether a text names nobody to acknowledge it, although it must.
    pub(crate) fn lacks_recipients(self, conv: ConversationId, text: &str) -> bool {
        self.is_urgent && matches!(conv, ConversationId::Room(_)) && !text.contains('@')
    }
}

impl Conversations {
    /// The options of the next message from the conversation's composer, or from its thread's.
    pub(crate) fn send_options(
        &self,
        conv: ConversationId,
        reply: Option<Reply>,
        is_in_thread: bool,
        session: &Session,
    ) -> SendOptions {
        let Some(conversation) = self.get(&conv).filter(|_| session.has_activity()) else {
            return SendOptions { reply, ..SendOptions::default() };
        };

        let is_thread_only = conversation.thread.as_ref().is_some_and(|thread| {
            // An imported message doesn't count new replies, so nothing would lead to them.
            session.imported.room_of(conv, thread.root).is_none()
                && !thread.also_sends_to_room
                && reply.is_some_and(|reply| reply.root == thread.root)
        });
        SendOptions {
            reply,
            is_thread_only: is_in_thread && is_thread_only,
            is_urgent: !is_in_thread && conversation.is_draft_urgent,
            kind: Kind::Text,
        }
    }

    /// Turns off the composer's switches that a message has used.
    pub(crate) fn use_send_options(&mut self, conv: ConversationId, options: SendOptions) {
        let Some(conversation) = self.get_mut(&conv) else { return };
        conversation.is_draft_urgent &= !options.is_urgent;
        if let Some(thread) = &mut conversation.thread {
            thread.also_sends_to_room &=
                options.reply.is_none_or(|reply| reply.root != thread.root);
        }
    }
}

/// Why an urgent message without recipients is not sent.
pub(crate) fn needs_recipients() -> String {
    tr!(
        "view-urgent-needs-mention",
        "An urgent message must mention the people who should acknowledge it, as in @ann."
    )
}
