//! The options with which a message is sent, and the composer's switches that set them.
//!
//! A *thread-only* reply appears in its thread but not in the conversation's timeline. Replies from
//! a thread's composer are thread-only, unless the user switches on "also send to the room". An
//! *urgent* message asks its recipients to acknowledge it. Each switch applies to one message, and
//! is then turned off again.
//!
//! The client takes the options as part of the protocol's [`Extras`], to and from which
//! [`SendOptions`] converts.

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
    /// What the message replies to.
    pub(crate) reply: Option<Reply>,
    pub(crate) is_thread_only: bool,
    pub(crate) is_urgent: bool,
    /// What the message is: text, a poll, a forward and so on.
    pub(crate) kind: Kind,
}

impl SendOptions {
    /// The options with which an entry's message was sent, for sending it again.
    pub(crate) const fn of_entry(entry: &RawEntry) -> Self {
        Self {
            reply: entry.reply,
            is_thread_only: entry.attention.is_thread_only,
            is_urgent: entry.is_urgent,
            kind: entry.message_kind,
        }
    }

    /// The options of a message that the client has queued with these extras and this text.
    pub(crate) fn of_extras(extras: &Extras, text: &str) -> Self {
        let Extras { reply, is_thread_only, is_urgent, .. } = *extras;
        Self {
            reply,
            is_thread_only,
            is_urgent,
            kind: kind_of(extras.kind, text, extras.file.is_some()),
        }
    }

    /// Combines the options with a file into the form that the client takes.
    pub(crate) fn extras(self, file: Option<Attachment>) -> Extras {
        let mut extras = Extras::new(self.reply, file).of_kind(self.kind);
        extras.is_thread_only = self.is_thread_only;
        extras.is_urgent = self.is_urgent;
        extras
    }

    /// Whether this is an urgent message to a room whose text mentions nobody. In a room, the
    /// mentioned users are those who must acknowledge the message.
    pub(crate) fn lacks_recipients(self, conv: ConversationId, text: &str) -> bool {
        self.is_urgent && matches!(conv, ConversationId::Room(_)) && !text.contains('@')
    }
}

impl Conversations {
    /// The options for the next message in a conversation. `is_in_thread` says that it comes from
    /// the open thread's composer, and not from the main one.
    pub(crate) fn send_options(
        &self,
        conv: ConversationId,
        reply: Option<Reply>,
        is_in_thread: bool,
        session: &Session,
    ) -> SendOptions {
        // Thread-only and urgent messages belong to the Activity feature, which the front end and
        // the server must both support.
        let Some(conversation) = self.get(&conv).filter(|_| session.has_activity()) else {
            return SendOptions { reply, ..SendOptions::default() };
        };

        let stays_in_open_thread = conversation.thread.as_ref().is_some_and(|thread| {
            let replies_in_thread = reply.is_some_and(|reply| reply.root == thread.root);
            // An imported message doesn't count new replies, so nothing would lead to a
            // thread-only one.
            let has_imported_root = session.imported.room_of(conv, thread.root).is_some();
            replies_in_thread && !thread.also_sends_to_room && !has_imported_root
        });
        SendOptions {
            reply,
            is_thread_only: is_in_thread && stays_in_open_thread,
            is_urgent: !is_in_thread && conversation.is_draft_urgent,
            kind: Kind::Text,
        }
    }

    /// Turns off the switches that a message with these options has used: "urgent", and "also send
    /// to the room" if it replies in the open thread.
    pub(crate) fn use_send_options(&mut self, conv: ConversationId, options: SendOptions) {
        let Some(conversation) = self.get_mut(&conv) else { return };
        if options.is_urgent {
            conversation.is_draft_urgent = false;
        }
        if let Some(thread) = &mut conversation.thread
            && options.reply.is_some_and(|reply| reply.root == thread.root)
        {
            thread.also_sends_to_room = false;
        }
    }
}

/// The error message for an urgent message that mentions nobody.
pub(crate) fn needs_recipients() -> String {
    tr!(
        "view-urgent-needs-mention",
        "An urgent message must mention the people who should acknowledge it, as in @ann."
    )
}
