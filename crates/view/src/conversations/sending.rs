//! Outgoing messages: sending them, tracking their delivery, and retrying failed ones.

use std::sync::Arc;

use chatty_core::client::{Failure, MessageState, Ticket};
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::session::{Level, Target, id_and_name};
use chatty_core::types::file::Attachment;
use chatty_core::types::message::{Extras, MessageRef, Reply};
use chatty_core::types::message_style::Manner;

use crate::conversations::entry_text;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, DeliveryState, EntryId, EntryKind};
use crate::view::View;

/// The maximum number of messages that one text is split into: 1 MB.
const PARTS_MAX: usize = 64;

impl View {
    /// Sends a text to a conversation, and returns whether that was possible.
    pub(crate) fn send_message(&mut self, conv: ConversationId, text: &str) -> bool {
        self.send(conv, text, None)
    }

    /// Like [`Self::send_message`], for a text that may be a reply.
    pub(crate) fn send(&mut self, conv: ConversationId, text: &str, reply: Option<Reply>) -> bool {
        if self.is_logging_in() {
            let why = "Not sent, because you are still logging in. Try again in a moment.";
            self.show_note(conv, EntryKind::Error, why.into());
            return false;
        }
        let Some(pieces) = split_message(text, PARTS_MAX) else {
            let why = "That message is too long (the limit is 1 MB). It is saved as a draft.";
            self.show_note(conv, EntryKind::Error, why.into());
            return false;
        };
        for text in pieces {
            self.send_part(conv, &text, reply, None);
        }
        true
    }

    /// Sends one message. With a file, the text is its caption.
    pub(crate) fn send_part(
        &mut self,
        conv: ConversationId,
        text: &str,
        reply: Option<Reply>,
        file: Option<Arc<Attachment>>,
    ) {
        let Some(conversation) = self.conversations.get(&conv) else { return };
        let to = match conv {
            ConversationId::Room(room) => Target::Room(conversation.room_reference(room)),
            ConversationId::Person(account) => Target::Account(account),
        };
        // A reply in a thread appears there, so the timeline stays where it is.
        if conversation.thread.as_ref().is_none_or(|open| reply.is_none_or(|r| r.root != open.root))
        {
            self.jump_to_latest(conv);
        }
        let (ticket, id) = (self.ticket(), self.next_entry_id());
        let me = (self.me(), self.my_name().to_owned());
        let extras = Extras::new(reply, file.as_deref().cloned());
        let entry = entry_text::outgoing(id, me, text, self.clock_ms(), reply, file);
        let message = (to, entry.labelled(text), Level::Stored);
        self.show_outgoing(conv, ticket, entry);
        self.client.send_with(self.now, ticket, message, extras);
    }

    fn show_outgoing(&mut self, conv: ConversationId, ticket: Ticket, entry: RawEntry) {
        self.uploads.on_outgoing(conv, ticket, &entry);
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.lines.push_outgoing(ticket, entry);
        }
        self.saying.insert(ticket, conv);
    }

    /// The user's nickname, or the one from the last run until a server sends it.
    pub(crate) fn my_name(&self) -> &str {
        let name = self.client.called();
        if name.is_empty() { &self.previous_nick } else { name }
    }

    pub(crate) fn resend(&mut self, id: EntryId) {
        let Some(front) = self.active.filter(|_| !self.is_logging_in()) else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        let is_unsaid = |state: &DeliveryState| {
            matches!(state, DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_))
        };
        if !conversation.lines.get(id).is_some_and(|entry| is_unsaid(&entry.state)) {
            return;
        }
        if let Some(entry) = conversation.lines.remove(id) {
            let text = entry_text::as_typed(entry.kind, &entry.text);
            self.send_part(front, &text, entry.reply, entry.file);
        }
    }

    /// Restores a message that an earlier run had not sent yet. It shows in its conversation until
    /// it is sent.
    pub(crate) fn restore(&mut self, ticket: Ticket, to: &Target, text: &str, extras: Extras) {
        let conv = match to {
            Target::Room(said) => {
                let (room, name) = id_and_name(said);
                let conv = room.map_or_else(|| self.room_named(name), ConversationId::Room);
                self.conversation(conv, name).has_its_id |= room.is_some();
                conv
            }
            Target::Account(account) => {
                let conv = ConversationId::Person(*account);
                self.conversation(conv, "");
                conv
            }
            // The earlier run did not know the recipient's account. The message is sent, and shown
            // when it is echoed.
            Target::Nick(_) => return,
        };
        let (me, id) = ((self.me(), self.my_name().to_owned()), self.next_entry_id());
        let text = extras.file.as_ref().map_or(text, |file| file.caption(text));
        let entry = entry_text::outgoing(id, me, text, 0, extras.reply, extras.file.map(Arc::from));
        self.refresher.check(conv);
        self.show_outgoing(conv, ticket, entry);
    }

    /// Removes a conversation. Its pending messages are remembered until answered, because a
    /// refusal would otherwise be invisible.
    pub(crate) fn forget(&mut self, conv: ConversationId) {
        let Some(mut conversation) = self.conversations.remove(&conv) else { return };
        for (ticket, _) in self.saying.iter().filter(|(_, of)| **of == conv) {
            if let Some(entry) = conversation.lines.take_outgoing(*ticket) {
                let text = entry.labelled(&entry_text::as_typed(entry.kind, &entry.text));
                self.orphaned.push((*ticket, format!("{}: {text}", conversation.name)));
            }
        }
    }

    fn take_orphaned(&mut self, ticket: Ticket) -> Option<String> {
        let at = self.orphaned.iter().position(|(of, _)| *of == ticket)?;
        Some(self.orphaned.swap_remove(at).1)
    }

    /// Handles progress in the delivery of an outgoing message.
    pub(crate) fn on_delivery_state(&mut self, message: &MessageState) {
        self.take_orphaned(message.ticket);
        let Some(conv) = self.saying.get(&message.ticket).copied() else { return };
        let state = match message.level {
            Level::Stored => DeliveryState::Stored,
            Level::Replicated => DeliveryState::Replicated,
        };
        if message.level == Level::Replicated {
            self.saying.remove(&message.ticket);
        }
        let (me, nick) = (self.me(), self.client.called().to_owned());
        let sent = MessageRef::new(me, message.mid);
        self.uploads.on_message_stored(message.ticket, self.identity(conv, sent));
        let is_deleted = self.deleted.contains(&self.identity(conv, sent));
        let has_annotations = self.has_annotations();
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if is_deleted {
            conversation.lines.take_outgoing(message.ticket);
        } else if let Some(said) = conversation.lines.message_mut(me, message.mid) {
            said.state = state;
            // It is from an earlier run, and the echo arrived before the acknowledgement.
            conversation.lines.take_outgoing(message.ticket);
        } else if let Some(key) = message.key
            && let Some(mut entry) = conversation.lines.take_outgoing(message.ticket)
        {
            (entry.mid, entry.state, entry.time_ms) = (Some(message.mid), state, key.hlc.ms());
            entry.who = Some((me, nick));
            if conversation.timelines().all(|lines| lines.message(sent).is_none()) {
                conversation.add_to_thread(key, &entry);
            }
            // A message from an earlier run gets no echo, and may have been edited or deleted since.
            if has_annotations {
                conversation.staleness.insert(sent);
                self.refresher.check_later(self.now, conv);
            }
            // It may have been accepted before an outage, and belong far before the loaded entries.
            conversation.lines.insert_live(key, entry);
        }
    }

    /// Handles a message that was not sent, or may not have been. It stays in place until it is
    /// retried or a server that accepted it returns. If its conversation is closed, the error
    /// appears in the active one.
    pub(crate) fn on_send_failed(
        &mut self,
        conv: ConversationId,
        ticket: Ticket,
        failure: &Failure,
    ) {
        self.uploads.on_message_failed(ticket, failure);
        if let Some(left) = self.take_orphaned(ticket) {
            let not = if failure.is_certain() { "was not sent" } else { "may not have been sent" };
            return self.show_in_active(
                EntryKind::Error,
                format!("{failure}. This message {not} to {left}"),
            );
        }
        let (me, mid) = (self.me(), self.client.given_up(ticket));
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if let Some(mut entry) = conversation.lines.take_outgoing(ticket) {
            entry.state = match failure {
                Failure::Refused(_, why) => DeliveryState::Rejected(why.clone()),
                failure => DeliveryState::Unconfirmed(failure.to_string()),
            };
            entry.mid = mid;
            entry.who = entry.who.map(|(_, nick)| (me, nick));
            conversation.lines.note(entry);
        }
    }
}

/// The number of messages that a text becomes; `None` if it is too long to send.
pub(crate) fn message_count(text: &str) -> Option<usize> {
    split_message(text, PARTS_MAX).map(|pieces| pieces.len())
}

/// Splits a text into messages, at line breaks or between words if possible. Returns `None` if that
/// needs too many.
fn split_message(text: &str, most: usize) -> Option<Vec<String>> {
    let (manner, mut rest) = Manner::of(text);
    let mark = manner.mark();
    let room = TEXT_BYTES_MAX - mark.len();
    let mut pieces = Vec::new();
    while rest.len() > room {
        if pieces.len() >= most {
            return None;
        }
        let head = &rest[..rest.floor_char_boundary(room)];
        let at = head.rfind('\n').or_else(|| head.rfind(' ')).filter(|at| *at > room / 2);
        let (piece, more) = match at {
            Some(at) => (&rest[..at], &rest[at + 1..]),
            None => rest.split_at(head.len()),
        };
        pieces.push(format!("{mark}{piece}"));
        rest = more;
    }
    if !rest.trim().is_empty() {
        pieces.push(format!("{mark}{rest}"));
    }
    (pieces.len() <= most).then_some(pieces)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_split_losslessly_at_line_breaks() {
        let line = "x".repeat(999);
        let text = vec![line.as_str(); 40].join("\n");
        let pieces = split_message(&text, 64).unwrap();
        assert_eq!(pieces.len(), 3);
        assert!(pieces.iter().all(|piece| piece.len() <= TEXT_BYTES_MAX));
        assert_eq!(pieces.join("\n"), text);
    }

    #[test]
    fn unbroken_text_is_split_between_characters_up_to_the_limit() {
        let text = "ä".repeat(TEXT_BYTES_MAX);
        let pieces = split_message(&text, 2).unwrap();
        assert_eq!(pieces.concat(), text);
        assert_eq!(super::split_message(&text, 1), None);
    }
}
