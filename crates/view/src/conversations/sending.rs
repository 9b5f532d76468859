//! Outgoing messages: splitting a long text, and showing their delivery in the timeline.

use chatty_protocol::client::{Failure, MessageState, Ticket};
use chatty_protocol::event::{Identity, TEXT_BYTES_MAX};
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
/// The most backticks that are repeated to continue a code block in the next message.
const FENCE_BYTES_MAX: usize = 16;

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

        let me = session.me();
        let nick = session.client().called().to_owned();
        let sent = MessageRef::new(me, message.mid);
        files.uploads.on_message_stored(message.ticket, session.identity(conv, sent));
        let is_deleted = messages.deleted().contains(&session.identity(conv, sent));
        let has_annotations = session.has_annotations();
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        let may_still_fail = message.level == Level::Stored;
        if is_deleted {
            conversation.timeline.take_outgoing(message.ticket);
        } else if let Some(stored) = conversation.timeline.message_mut(me, message.mid) {
            stored.state = state;
            if may_still_fail {
                self.outbox.keep_stored(message.ticket, stored.clone());
            }
            // It is from an earlier run, and the echo arrived before the acknowledgement.
            conversation.timeline.take_outgoing(message.ticket);
        } else if let Some(key) = message.key
            && let Some(mut entry) = conversation.timeline.take_outgoing(message.ticket)
        {
            entry.mid = Some(message.mid);
            entry.state = state;
            entry.time_ms = key.hlc.ms();
            entry.who = Some((me, nick));
            if may_still_fail {
                self.outbox.keep_stored(message.ticket, entry.clone());
            }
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

    /// Turns a message that has failed after one server had stored it back into an outgoing one, for
    /// [`Self::on_send_failed`]. The current server lacks it. Returns its identity, if it was such a message.
    pub(crate) fn revert_stored(
        &mut self,
        conv: ConversationId,
        ticket: Ticket,
        files: &mut Files,
        messages: &Messages,
        session: &Session,
    ) -> Option<Identity> {
        let copy = self.outbox.take_stored(ticket)?;
        let message = MessageRef::new(session.me(), copy.mid?);
        let identity = session.identity(conv, message);
        if messages.deleted().contains(&identity) {
            return None;
        }

        // The user may have edited the loaded one since.
        let conversation = self.listed.get_mut(&conv)?;
        let mut entry = conversation.message(message).cloned().unwrap_or(copy);
        for timeline in conversation.timelines_mut() {
            timeline.delete(message);
        }

        entry.key = None;
        files.uploads.revert_stored(identity, ticket, &mut entry);
        conversation.timeline.push_outgoing(ticket, entry);
        Some(identity)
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
        let me = session.me();
        let mid = session.client().given_up(ticket);
        let Some(conversation) = self.listed.get_mut(&conv) else { return };
        if let Some(mut entry) = conversation.timeline.take_outgoing(ticket) {
            entry.state = match failure {
                Failure::Refused(_, reason) => DeliveryState::Rejected(reason.clone()),
                failure => DeliveryState::Unconfirmed(translate(&failure)),
            };
            // Its correction is urgent too.
            conversation.is_draft_urgent |=
                entry.is_urgent && matches!(failure, Failure::Refused(..));
            entry.mid = mid.or(entry.mid);
            // The journal still has the messages of a session that has ended.
            entry.has_unsaved_text = *failure != Failure::Ended
                && (!session.client().is_ended() || session.has_given_up_journal());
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
    let mut pieces = Vec::new();
    // Continues the code block that the previous piece had to close.
    let mut opening = String::new();
    while mark.len() + opening.len() + rest.len() > TEXT_BYTES_MAX {
        if pieces.len() >= limit {
            return None;
        }
        let closing_bytes = if text.contains("```") { FENCE_BYTES_MAX + 1 } else { 0 };
        let room = TEXT_BYTES_MAX - mark.len() - opening.len() - closing_bytes;
        let head = &rest[..rest.floor_char_boundary(room)];
        let at = head.rfind('\n').or_else(|| head.rfind(' ')).filter(|at| *at > room / 2);
        let (piece, more) = match at {
            Some(at) => (&rest[..at], &rest[at + 1..]),
            None => rest.split_at(head.len()),
        };
        let piece = format!("{opening}{piece}");
        let fence = open_fence(&piece);
        opening = fence.map(|fence| format!("{fence}\n")).unwrap_or_default();
        let closing = fence.map(|fence| format!("\n{fence}")).unwrap_or_default();
        pieces.push(format!("{mark}{piece}{closing}"));
        rest = more;
    }
    if !rest.trim().is_empty() && rest.trim() != opening.trim() {
        pieces.push(format!("{mark}{opening}{rest}"));
    }
    (pieces.len() <= limit).then_some(pieces)
}

/// The backticks of the code block in which a text ends.
fn open_fence(text: &str) -> Option<&str> {
    let mut rest = text;
    while let Some(at) = rest.find("```") {
        let code = rest[at..].trim_start_matches('`');
        let fence = &rest[at..rest.len() - code.len()];
        match code.find(fence) {
            Some(end) => rest = &code[end + fence.len()..],
            None => return (fence.len() <= FENCE_BYTES_MAX).then_some(fence),
        }
    }
    None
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
    fn each_part_of_a_long_code_block_is_a_code_block() {
        let code = vec!["@channel".repeat(100); 50].join("\n");
        let pieces = split_message(&format!("```\n{code}\n```"), 64).unwrap();
        assert!(pieces.len() == 3 && pieces.iter().all(|piece| piece.len() <= TEXT_BYTES_MAX));
        let inside = |piece: &'_ String| {
            piece.strip_prefix("```\n").unwrap().strip_suffix("\n```").unwrap().to_owned()
        };
        assert_eq!(pieces.iter().map(inside).collect::<Vec<_>>().join("\n"), code);
    }

    #[test]
    fn unbroken_text_is_split_between_characters_up_to_the_limit() {
        let text = "ä".repeat(TEXT_BYTES_MAX);
        let pieces = split_message(&text, 2).unwrap();
        assert_eq!(pieces.concat(), text);
        assert_eq!(super::split_message(&text, 1), None);
    }
}
