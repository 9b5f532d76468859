//! Shows in the timeline how far an outgoing message has got.

use chatty_protocol::client::{Failure, MessageState, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::session::Level;
use chatty_protocol::types::message::MessageRef;

use crate::conversations::Conversations;
use crate::files::Files;
use crate::messages::Messages;
use crate::model::{ConversationId, DeliveryState, EntryKind};
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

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
        let Some(conversation) = self.get_mut(&conv) else { return };

        // Until it is replicated it can still fail, and a copy then turns it back into an outgoing message.
        let may_still_fail = message.level == Level::Stored;
        let mut copy = None;
        if is_deleted {
            conversation.timeline.take_outgoing(message.ticket);
        } else if let Some(stored) = conversation.timeline.message_mut(me, message.mid) {
            stored.state = state;
            copy = may_still_fail.then(|| stored.clone());
            // It is from an earlier run, and the echo arrived before the acknowledgement.
            conversation.timeline.take_outgoing(message.ticket);
        } else if let Some(key) = message.key
            && let Some(mut entry) = conversation.timeline.take_outgoing(message.ticket)
        {
            entry.mid = Some(message.mid);
            entry.state = state;
            entry.time_ms = key.hlc.ms();
            entry.who = Some((me, nick));
            copy = may_still_fail.then(|| entry.clone());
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

        if let Some(copy) = copy {
            self.outbox.keep_stored(message.ticket, copy);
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
        let conversation = self.get_mut(&conv)?;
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
        let Some(conversation) = self.get_mut(&conv) else { return };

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
