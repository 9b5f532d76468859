//! Outgoing messages: splitting a long text, and showing their delivery in the timeline.

use chatty_protocol::client::{Failure, MessageState, Ticket};
use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::session::Level;
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::message_style::Manner;

use crate::conversations::Conversations;
use crate::files::Files;
use crate::messages::Messages;
use crate::model::{ConversationId, DeliveryState, EntryKind};
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

/// The maximum number of messages that one text is split into: 1 MB.
pub(crate) const PARTS_MAX: usize = 64;

impl Conversations {
    /// Handles progress in the delivery of an outgoing message.
    pub(crate) fn on_delivery_state(
        &mut self,
        message: &MessageState,
        files: &mut Files,
        messages: &mut Messages,
        session: &Session,
    ) {
        let Some(conv) = self.outbox.acknowledge(message) else { return };
        let state = match message.level {
            Level::Stored => DeliveryState::Stored,
            Level::Replicated => DeliveryState::Replicated,
        };

        let (me, nick) = (session.me(), session.client().called().to_owned());
        let sent = MessageRef::new(me, message.mid);
        files.uploads.on_message_stored(message.ticket, session.identity(conv, sent));
        let is_deleted = messages.deleted().contains(&session.identity(conv, sent));
        let has_annotations = session.has_annotations();
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        if is_deleted {
            conversation.timeline.take_outgoing(message.ticket);
        } else if let Some(stored) = conversation.timeline.message_mut(me, message.mid) {
            stored.state = state;
            // It is from an earlier run, and the echo arrived before the acknowledgement.
            conversation.timeline.take_outgoing(message.ticket);
        } else if let Some(key) = message.key
            && let Some(mut entry) = conversation.timeline.take_outgoing(message.ticket)
        {
            (entry.mid, entry.state, entry.time_ms) = (Some(message.mid), state, key.hlc.ms());
            entry.who = Some((me, nick));
            if conversation.timelines().all(|timeline| timeline.message(sent).is_none()) {
                conversation.add_to_thread(key, &entry);
            }
            // A message from an earlier run gets no echo, and may have been edited or deleted since.
            if has_annotations {
                conversation.staleness.insert(sent);
                messages.refresher.check_later(session.now(), conv);
            }
            // It may have been accepted before an outage, and belong far before the loaded entries.
            conversation.timeline.insert_live(key, entry);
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
        files: &mut Files,
        session: &Session,
    ) {
        files.uploads.on_message_failed(ticket, failure);
        if let Some(left) = self.outbox.take_orphaned(ticket) {
            return self.show_in_active(
                EntryKind::Error,
                if failure.is_certain() {
                    tr!(
                        "view-send-failed",
                        "{failure}. This message was not sent to {name}",
                        failure,
                        name = left
                    )
                } else {
                    tr!(
                        "view-send-unsure",
                        "{failure}. This message may not have been sent to {name}",
                        failure,
                        name = left
                    )
                },
                session,
            );
        }
        let (me, mid) = (session.me(), session.client().given_up(ticket));
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        if let Some(mut entry) = conversation.timeline.take_outgoing(ticket) {
            entry.state = match failure {
                Failure::Refused(_, reason) => DeliveryState::Rejected(reason.clone()),
                failure => DeliveryState::Unconfirmed(translate(&failure)),
            };
            // Its correction is urgent too.
            conversation.is_draft_urgent |=
                entry.is_urgent && matches!(failure, Failure::Refused(..));
            entry.mid = mid;
            entry.who = entry.who.map(|(_, nick)| (me, nick));
            let open = conversation.thread.as_ref().map(|thread| thread.root);
            let is_hidden = entry.only_in_thread().is_some_and(|root| Some(root) != open);
            conversation.timeline.note(entry);
            if is_hidden && session.has_activity() {
                let text = if failure.is_certain() {
                    tr!(
                        "view-reply-failed",
                        "Your reply was not sent: {failure}. Open its thread to retry.",
                        failure
                    )
                } else {
                    tr!(
                        "view-reply-unsure",
                        "Your reply may not have been sent: {failure}. Open its thread to retry.",
                        failure
                    )
                };
                self.show_note(conv, EntryKind::Error, text, session);
            }
        }
    }
}

/// The number of messages that a text becomes; `None` if it is too long to send.
pub(crate) fn message_count(text: &str) -> Option<usize> {
    split_message(text, PARTS_MAX).map(|pieces| pieces.len())
}

/// Splits a text into messages, at line breaks or between words if possible. Returns `None` if that
/// needs too many.
pub(crate) fn split_message(text: &str, limit: usize) -> Option<Vec<String>> {
    let (manner, mut rest) = Manner::of(text);
    let mark = manner.mark();
    let room = TEXT_BYTES_MAX - mark.len();
    let mut pieces = Vec::new();
    while rest.len() > room {
        if pieces.len() >= limit {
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
    (pieces.len() <= limit).then_some(pieces)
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
