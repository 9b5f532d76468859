//! Sends messages and files, resends those that failed, and shows those left by an earlier run.
//!
//! `send_with` checks a text, and splits it into *parts* if it is too long for one message.
//! `send_part` then adds each part to its timeline as an *outgoing* entry, and gives it to the
//! client under a [`Ticket`], by which its acknowledgement or failure is recognised later.
//!
//! A file is sent as a message that describes it, with the text as its caption. The upload of its
//! bytes follows from that message, and is driven by `self.files`.
//!
//! The functions that return a `bool` say whether the text was accepted for sending. If it was not,
//! they have shown the user an error.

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
    /// Sends a text to a conversation, and returns whether it was accepted.
    pub(super) fn send_message(&mut self, conv: ConversationId, text: &str) -> bool {
        self.send(conv, text, None)
    }

    /// Like [`Self::send_message`], for a text that may be a reply.
    pub(super) fn send(&mut self, conv: ConversationId, text: &str, reply: Option<Reply>) -> bool {
        self.send_with(conv, text, self.send_options(conv, reply))
    }

    /// The options of a message from the composer that the user is acting in, which is either the
    /// conversation's or the open thread's.
    pub(super) fn send_options(&self, conv: ConversationId, reply: Option<Reply>) -> SendOptions {
        self.conversations.send_options(conv, reply, self.attention.is_in_thread, &self.session)
    }

    /// Sends a text, in several parts if it is long. Returns whether it was accepted.
    pub(super) fn send_with(
        &mut self,
        conv: ConversationId,
        text: &str,
        mut options: SendOptions,
    ) -> bool {
        // The conversation may be an imported one, whose other user hasn't joined yet.
        if let Some(reason) = self.waiting_reason(conv) {
            self.show_note(conv, EntryKind::Error, reason);
            return false;
        }
        // An urgent message to a room must mention who should acknowledge it.
        if options.lacks_recipients(conv, text) {
            self.show_note(conv, EntryKind::Error, needs_recipients());
            return false;
        }

        // A client that has ended, for example with a suspension, has no outbox any more.
        if self.session.client().is_ended() {
            let reason = tr!(
                "view-send-disconnected",
                "Not sent, because you are disconnected. It is saved as a draft."
            );
            self.show_note(conv, EntryKind::Error, reason);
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

        // Replace emoji shortcodes and full names, as the text will be stored.
        let prepared = self.prepare(conv, text);
        let Some(parts) = split_message(&prepared.text, PARTS_MAX) else {
            let reason = tr!(
                "view-message-too-long",
                "That message is too long (the limit is 1 MB). It is saved as a draft."
            );
            self.show_note(conv, EntryKind::Error, reason);
            return false;
        };

        // Turn off the composer's switches that apply to one message, such as "urgent".
        self.conversations.use_send_options(conv, options);

        for part in parts {
            // A part keeps the message's kind only if its own text has that form, and is otherwise
            // ordinary text. Of a long forward, only the last part has the link to the original.
            let kind = options.kind.mark_for(&part).unwrap_or_default();
            self.send_part(conv, &part, SendOptions { kind, ..options }, None);

            // Only the first part is urgent.
            options.is_urgent = false;
        }
        true
    }

    /// Sends one message without any checks, and shows it as outgoing. With a file, the text is its
    /// caption.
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

        // Scroll to where the message will appear. For a reply in the open thread, only the thread
        // scrolls, and the conversation's timeline stays where it is.
        let root = options.reply.map(|reply| reply.root);
        let is_in_open_thread =
            conversation.thread.as_ref().is_some_and(|thread| root == Some(thread.root));
        if let Some(root) = root {
            self.read_answered_thread(conv, root);
        }
        if is_in_open_thread {
            jump_to_latest_reply(conv, &mut self.conversations, &mut self.session);
        } else if !options.is_thread_only {
            self.navigation.jump_to_latest(conv, &mut self.conversations, &mut self.session);
        }

        let ticket = self.session.ticket();
        let id = self.conversations.next_entry_id();
        let me = (self.session.me(), self.session.my_name().to_owned());
        let extras = options.extras(file.as_deref().cloned());
        let entry = entry_text::outgoing(id, me, text, self.session.clock_ms(), options, file);

        // The text that is sent starts with the label of the file, if there is one.
        let full_text = entry.labelled(text);
        self.show_outgoing(conv, ticket, entry);
        self.session.send_with(ticket, to, full_text, extras);
    }

    /// Appends an outgoing message to its timeline, and tracks it and its file under `ticket`.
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

            // As after any urgent message, the composer's "urgent" switch goes off.
            if entry.is_urgent {
                conversation.is_draft_urgent = false;
            }
            self.send_part(active, &text, SendOptions::of_entry(&entry), entry.file);

            // Save the state now, so that a restart doesn't bring the failed entry back.
            self.keep();
        }
    }

    /// Shows a message that an earlier run had not sent yet as outgoing. The client already has the
    /// message under `ticket`, and sends it by itself.
    pub(super) fn restore(&mut self, ticket: Ticket, to: &Target, text: &str, extras: Extras) {
        let conv = match to {
            Target::Room(reference) => {
                // Without an ID in the reference, the room's ID is guessed from its name.
                let (room, name) = id_and_name(reference);
                let conv = match room {
                    Some(room) => ConversationId::Room(room),
                    None => self.conversations.room_named(name),
                };
                let conversation = self.conversations.get_or_insert(conv, name);
                conversation.has_its_id |= room.is_some();
                conv
            }
            Target::Account(account) => {
                let conv = ConversationId::Person(*account);
                // The recipient's name is not known here, and is filled in later.
                self.conversations.get_or_insert(conv, "");
                conv
            }
            // The earlier run did not know the recipient's account. The message is sent, and shown
            // when it is echoed.
            Target::Nick(_) => return,
        };

        let me = (self.session.me(), self.session.my_name().to_owned());
        let id = self.conversations.next_entry_id();

        // The stored text starts with the file's label, but an entry holds only the caption.
        let text = extras.file.as_ref().map_or(text, |file| file.caption(text));
        let options = SendOptions::of_extras(&extras, text);
        let unknown_time_ms = 0;
        let file: Option<Arc<Attachment>> = extras.file.map(Arc::from);
        let entry = entry_text::outgoing(id, me, text, unknown_time_ms, options, file);

        // If the message is a reply, the message that it answers may have to be fetched.
        self.messages.refresher.check(conv);
        self.show_outgoing(conv, ticket, entry);
    }

    /// Decides now where a file will go, for a front end that must read and hash the file before it
    /// can call [`Self::send_file`]. By then, the user may have switched conversations.
    ///
    /// The file goes to the active conversation. It answers the message that the composer is
    /// replying to, which ends that reply mode. Otherwise it goes into the open thread, if any.
    ///
    /// # Errors
    /// Why the user can't send a message now.
    pub fn take_destination(&mut self) -> Result<Destination, String> {
        let conv = self
            .conversations
            .active_id()
            .ok_or_else(|| tr!("view-no-conversation", "No conversation is open yet"))?;

        // The composer may be waiting for a user lookup or a login, the conversation may be
        // read-only, or its other user may not have joined yet.
        if let Some(reason) = self
            .composer
            .awaits()
            .or_else(|| self.conversations.read_only_reason(conv))
            .or_else(|| self.waiting_reason(conv))
        {
            return Err(reason);
        }

        self.changed = true;
        let composer_reply = self.conversations.take_reply(conv);
        let thread_reply = self.conversations.thread_root(conv);
        let reply = composer_reply.or(thread_reply);
        let is_in_thread = thread_reply.is_some();
        let options = self.conversations.send_options(conv, reply, is_in_thread, &self.session);
        Ok(Destination { conv, options })
    }

    /// Sends a file that the front end has already hashed. If that is not possible, `trouble` shows
    /// the user an error.
    pub(super) fn send_prepared(&mut self, message: &FileMessage) {
        let Some(file) = message.file.to_attachment() else {
            return self.trouble(tr!(
                "view-file-hash-invalid",
                "The file was not sent, because its hash is malformed."
            ));
        };

        // The caption was typed in the composer, so it is parsed like any other input.
        let caption = match self.parse(&message.caption) {
            // Ordinary text, or the text after `/say`.
            ParsedInput::Text(text) | ParsedInput::Marked(Manner::Said, text) => text,
            // These stay as typed. `Marked` is now `/me` or `/notice`.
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

    /// Sends the message for a file, which leads to its upload. If the user is sending a file again
    /// whose upload was interrupted, that upload resumes instead.
    pub(super) fn start_upload(&mut self, to: Destination, file: Attachment, caption: &str) {
        let Destination { conv, options } = to;
        let caption = &self.prepare(conv, caption.trim()).text;
        if let Some(problem) = self.upload_problem(conv, options, caption) {
            return self.trouble(tr!(
                "view-file-not-sent",
                "Not sent, because {problem}: {text}",
                problem,
                text = file.text_with(caption)
            ));
        }

        if let Some(interrupted) =
            self.files.unfinished_copy(conv, &file, caption, &self.conversations, &self.session)
        {
            return self.files.resume(conv, interrupted, file, &mut self.conversations);
        }

        let caption_fits = file.text_with(caption).len() <= TEXT_BYTES_MAX;
        let file = Some(Arc::new(file));
        self.conversations.use_send_options(conv, options);
        if caption_fits {
            self.send_part(conv, caption, options, file);
        } else {
            // The caption follows as a message of its own, and only that one may be urgent.
            self.send_part(conv, "", SendOptions { is_urgent: false, ..options }, file);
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

    /// Sends a text as a reply to an entry of the active conversation. Returns whether it was
    /// accepted.
    pub(super) fn reply_to_entry(&mut self, id: EntryId, text: &str) -> bool {
        self.send_reply(self.conversations.reply_to(id), text)
    }

    /// Sends a text as a reply, and returns whether it was accepted. `to` is the conversation and
    /// the message to answer, or `None` if that message is gone.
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
