//! Sends messages and files, and retries those that failed.

use std::sync::Arc;

use chatty_protocol::client::Ticket;
use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::session::{Target, id_and_name};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::message::{Extras, Reply};
use chatty_protocol::types::message_style::Manner;

use crate::commands::grammar::ParsedInput;
use crate::conversations::entry_text;
use crate::conversations::send_options::{SendOptions, needs_recipients};
use crate::conversations::sending::{PARTS_MAX, split_message};
use crate::conversations::timeline::RawEntry;
use crate::files::Destination;
use crate::messages::thread::jump_to_latest_reply;
use crate::model::{ConversationId, DeliveryState, EntryId, EntryKind, FileMessage};
use crate::tr;
use crate::view::View;

impl View {
    /// Sends a text to a conversation, and returns whether that was possible.
    pub(super) fn send_message(&mut self, conv: ConversationId, text: &str) -> bool {
        self.send(conv, text, None)
    }

    /// Like [`Self::send_message`], for a text that may be a reply.
    pub(super) fn send(&mut self, conv: ConversationId, text: &str, reply: Option<Reply>) -> bool {
        self.send_with(conv, text, self.send_options(conv, reply))
    }

    /// The options of a message from the composer that the user is acting in.
    pub(super) fn send_options(&self, conv: ConversationId, reply: Option<Reply>) -> SendOptions {
        self.conversations.send_options(conv, reply, self.attention.is_in_thread, &self.session)
    }

    /// Sends a text, in several parts if it is long. Returns whether it was accepted. If not, it
    /// shows an error.
    pub(super) fn send_with(
        &mut self,
        conv: ConversationId,
        text: &str,
        mut options: SendOptions,
    ) -> bool {
        if let Some(reason) = self.waiting_reason(conv) {
            self.show_note(conv, EntryKind::Error, reason);
            return false;
        }
        if options.lacks_recipients(conv, text) {
            self.show_note(conv, EntryKind::Error, needs_recipients());
            return false;
        }

        if self.composer.is_logging_in() {
            let reason = tr!(
                "view-still-logging-in",
                "Not sent, because you are still logging in. Try again in a moment."
            );
            self.show_note(conv, EntryKind::Error, reason);
            return false;
        }

        let Some(pieces) = split_message(&self.prepare(conv, text).text, PARTS_MAX) else {
            let reason = tr!(
                "view-message-too-long",
                "That message is too long (the limit is 1 MB). It is saved as a draft."
            );
            self.show_note(conv, EntryKind::Error, reason);
            return false;
        };

        self.conversations.use_send_options(conv, options);
        for text in pieces {
            // Of a long forward, only the last part has the link.
            let kind = options.kind.mark_for(&text).unwrap_or_default();
            self.send_part(conv, &text, SendOptions { kind, ..options }, None);
            // Only the first part is urgent.
            options.is_urgent = false;
        }
        true
    }

    /// Sends one message. With a file, the text is its caption.
    pub(super) fn send_part(
        &mut self,
        conv: ConversationId,
        text: &str,
        options: SendOptions,
        file: Option<Arc<Attachment>>,
    ) {
        let Some(conversation) = self.conversations.get(&conv) else { return };
        let to = match conv {
            ConversationId::Room(room) => Target::Room(conversation.room_reference(room)),
            ConversationId::Person(account) => Target::Account(account),
        };

        // A reply in a thread appears there, so the timeline stays where it is.
        let root = options.reply.map(|reply| reply.root);
        if conversation.thread.as_ref().is_some_and(|open| root == Some(open.root)) {
            jump_to_latest_reply(conv, &mut self.conversations, &mut self.session);
        } else if !options.is_thread_only {
            self.navigation.jump_to_latest(conv, &mut self.conversations, &mut self.session);
        }

        let ticket = self.session.ticket();
        let id = self.conversations.next_entry_id();
        let me = (self.session.me(), self.session.my_name().to_owned());
        let extras = options.extras(file.as_deref().cloned());
        let entry = entry_text::outgoing(id, me, text, self.session.clock_ms(), options, file);
        let message = entry.labelled(text);
        self.show_outgoing(conv, ticket, entry);
        self.session.send_with(ticket, to, message, extras);
    }

    fn show_outgoing(&mut self, conv: ConversationId, ticket: Ticket, entry: RawEntry) {
        self.files.uploads.on_outgoing(conv, ticket, &entry);
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.timeline.push_outgoing(ticket, entry);
        }
        self.conversations.outbox.insert(ticket, conv);
    }

    /// Sends a rejected or unconfirmed message again, as a new message that replaces its entry.
    pub(super) fn resend(&mut self, id: EntryId) {
        let Some(active) = self.conversations.active_id() else { return };
        if self.composer.is_logging_in() {
            return;
        }

        let Some(conversation) = self.conversations.get_mut(&active) else { return };
        let has_failed = |state: &DeliveryState| {
            matches!(state, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
        };
        if !conversation.timeline.get(id).is_some_and(|entry| has_failed(&entry.state)) {
            return;
        }

        if let Some(entry) = conversation.timeline.remove(id) {
            let text = entry_text::as_typed(entry.kind, &entry.text);
            conversation.is_draft_urgent &= !entry.is_urgent;
            self.send_part(active, &text, SendOptions::of_entry(&entry), entry.file);
            // A restart must not bring it back as refused.
            self.keep();
        }
    }

    /// Restores a message that an earlier run had not sent yet. It shows in its conversation until
    /// it is sent.
    pub(super) fn restore(&mut self, ticket: Ticket, to: &Target, text: &str, extras: Extras) {
        let conv = match to {
            Target::Room(reference) => {
                let (room, name) = id_and_name(reference);
                let conv = match room {
                    Some(room) => ConversationId::Room(room),
                    None => self.conversations.room_named(name),
                };
                self.conversations.get_or_insert(conv, name).has_its_id |= room.is_some();
                conv
            }
            Target::Account(account) => {
                let conv = ConversationId::Person(*account);
                self.conversations.get_or_insert(conv, "");
                conv
            }
            // The earlier run did not know the recipient's account. The message is sent, and shown
            // when it is echoed.
            Target::Nick(_) => return,
        };

        let me = (self.session.me(), self.session.my_name().to_owned());
        let id = self.conversations.next_entry_id();
        let text = extras.file.as_ref().map_or(text, |file| file.caption(text));
        let options = SendOptions::of_extras(&extras, text);
        let entry = entry_text::outgoing(id, me, text, 0, options, extras.file.map(Arc::from));
        self.messages.refresher.check(conv);
        self.show_outgoing(conv, ticket, entry);
    }

    /// Where [`Action::SubmitInThread`](crate::Action::SubmitInThread) would send a message now,
    /// for a file that still has to be prepared. It ends the composer's reply mode.
    ///
    /// # Errors
    /// Why the user can't send a message now.
    pub fn take_destination(&mut self) -> Result<Destination, String> {
        let conv = self
            .conversations
            .active_id()
            .ok_or_else(|| tr!("view-no-conversation", "No conversation is open yet"))?;
        if let Some(reason) = self
            .composer
            .awaits()
            .or_else(|| self.conversations.read_only_reason(conv))
            .or_else(|| self.waiting_reason(conv))
        {
            return Err(reason);
        }

        self.changed = true;
        let reply =
            self.conversations.take_reply(conv).or_else(|| self.conversations.thread_root(conv));
        let is_in_thread = self.conversations.thread_root(conv).is_some();
        let options = self.conversations.send_options(conv, reply, is_in_thread, &self.session);
        Ok(Destination { conv, options })
    }

    /// Sends a file that the front end has already hashed.
    pub(super) fn send_prepared(&mut self, message: &FileMessage) {
        let Some(file) = message.file.to_attachment() else {
            return self.trouble(tr!(
                "view-file-hash-invalid",
                "The file was not sent, because its hash is malformed."
            ));
        };

        let caption = match self.parse(&message.caption) {
            ParsedInput::Text(text) | ParsedInput::Marked(Manner::Said, text) => text,
            ParsedInput::Nothing | ParsedInput::Hashtag(_) | ParsedInput::Marked(..) => {
                message.caption.clone()
            }
            _ => {
                return self.trouble(tr!(
                    "view-caption-is-command",
                    "The file was not sent, because its caption is a command. Start it with \
                 two slashes to send it as text."
                ));
            }
        };

        let conv = message.conversation;
        let reply = if message.in_thread {
            self.conversations.thread_root(conv)
        } else {
            self.conversations.take_reply(conv)
        };
        let options =
            self.conversations.send_options(conv, reply, message.in_thread, &self.session);
        self.start_upload(Destination { conv, options }, file, &caption);
    }

    pub(super) fn start_upload(&mut self, to: Destination, file: Attachment, caption: &str) {
        let Destination { conv, options } = to;
        let caption = caption.trim();
        let caption = &self.prepare_and_warn(conv, caption);
        if let Some(problem) = self.upload_problem(conv, options, caption) {
            return self.trouble(tr!(
                "view-file-not-sent",
                "Not sent, because {problem}: {text}",
                problem,
                text = file.text_with(caption)
            ));
        }

        if let Some(message) =
            self.files.unfinished_copy(conv, &file, caption, &self.conversations, &self.session)
        {
            return self.files.resume(conv, message, file, &mut self.conversations);
        }

        // A caption that is too long follows as a message of its own.
        let fits = file.text_with(caption).len() <= TEXT_BYTES_MAX;
        self.conversations.use_send_options(conv, options);
        let with_file = SendOptions { is_urgent: options.is_urgent && fits, ..options };
        let file_caption = if fits { caption } else { "" };
        self.send_part(conv, file_caption, with_file, Some(Arc::new(file)));
        if !fits {
            self.send_with(conv, caption, options);
        }
    }

    /// Why an upload can't start now, as a clause that can follow "because".
    fn upload_problem(
        &self,
        conv: ConversationId,
        options: SendOptions,
        caption: &str,
    ) -> Option<String> {
        if self.composer.is_logging_in() {
            Some(tr!("view-because-logging-in", "you are still logging in"))
        } else if !self.conversations.contains_key(&conv) {
            Some(tr!("view-because-closed", "its conversation was closed"))
        } else if options.lacks_recipients(conv, caption) {
            Some(tr!("view-because-no-mention", "an urgent message must mention someone with @"))
        } else if self.files.uploads.is_full() {
            Some(tr!("view-because-many-uploads", "too many uploads are unfinished"))
        } else {
            None
        }
    }

    /// Returns whether the text was accepted. If not, it shows an error.
    pub(super) fn reply_to_entry(&mut self, id: EntryId, text: &str) -> bool {
        self.send_reply(self.conversations.reply_to(id), text)
    }

    pub(super) fn send_reply(&mut self, to: Option<(ConversationId, Reply)>, text: &str) -> bool {
        let Some((conv, reply)) = to else {
            let text = tr!(
                "view-reply-target-gone",
                "The message that you replied to is gone. Not sent: {text}",
                text
            );
            self.show_in_active(EntryKind::Error, text);
            return false;
        };
        self.send(conv, text.trim_end(), Some(reply))
    }
}
