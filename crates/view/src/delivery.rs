//! Shows in the timeline how far each of the user's messages has got: stored, replicated or failed.
//!
//! A message starts as an *outgoing* entry at the end of the timeline, where the [`Ticket`] of its
//! request identifies it. Once a server has stored the message, the entry moves to the key that the
//! server gave it. The server reports this in an *acknowledgement*. It also sends the message as an
//! ordinary event, the *echo*, which may arrive first.
//!
//! A stored message can still fail until it is replicated, so the outbox keeps a copy of its entry.
//! A failed message stays in the timeline without a key, and the user can retry it.
//!
//! A message *from an earlier run* is one that the client has restored from its journal, the saved
//! form of its outbox.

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
    /// Handles an acknowledgement, which says that one of the user's messages is stored or
    /// replicated.
    pub(crate) fn on_delivery_state(
        &mut self,
        ack: &MessageState,
        files: &mut Files,
        messages: &mut Messages,
        session: &Session,
    ) {
        let Some(conv) = self.outbox.acknowledge(ack) else { return };
        let state = match ack.level {
            Level::Stored => DeliveryState::Stored,
            Level::Replicated => DeliveryState::Replicated,
        };

        let me = session.me();
        let nick = session.client().called().to_owned();
        let message = MessageRef::new(me, ack.mid);
        let identity = session.identity(conv, message);
        files.uploads.on_message_stored(ack.ticket, identity);

        let is_deleted = messages.deleted().contains(&identity);
        let has_annotations = session.has_annotations();
        let Some(conversation) = self.get_mut(&conv) else { return };

        // If the message fails before it is replicated, `revert_stored` needs a copy of its entry.
        let may_still_fail = ack.level == Level::Stored;
        let mut outbox_copy = None;
        if is_deleted {
            conversation.timeline.take_outgoing(ack.ticket);
        } else if let Some(entry) = conversation.timeline.message_mut(me, ack.mid) {
            // The echo or an earlier acknowledgement has already placed the message.
            entry.state = state;
            outbox_copy = may_still_fail.then(|| entry.clone());

            // The echo of a message from an earlier run leaves the outgoing entry behind.
            conversation.timeline.take_outgoing(ack.ticket);
        } else if let Some(key) = ack.key
            && let Some(mut entry) = conversation.timeline.take_outgoing(ack.ticket)
        {
            // The message is still outgoing, so move it to its key.
            entry.mid = Some(ack.mid);
            entry.state = state;
            entry.time_ms = key.hlc.ms();
            entry.who = Some((me, nick));
            outbox_copy = may_still_fail.then(|| entry.clone());

            let is_loaded =
                conversation.timelines().any(|timeline| timeline.message(message).is_some());
            if !is_loaded {
                conversation.add_to_thread(key, &entry);
            }

            // A message from an earlier run may get no echo, and may have been edited or deleted
            // since. Read it again, unless the echo arrives soon.
            if has_annotations {
                conversation.staleness.insert(message);
                messages.refresher.check_later(session.now(), conv);
            }

            // The message may have been accepted before an outage, and belong far before the loaded
            // entries. `insert_live` then leaves it out, to be loaded with its page.
            conversation.timeline.insert_live(key, entry);
        }

        if let Some(copy) = outbox_copy {
            self.outbox.keep_stored(ack.ticket, copy);
        }
    }

    /// Turns a stored message that has failed back into an outgoing one, so that
    /// [`Self::on_send_failed`] can handle it. An earlier server had stored the message, but the
    /// current server lacks it.
    ///
    /// Returns the message's identity, or `None` if there is nothing to revert, as when the message
    /// was never stored or has been deleted.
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

        // Prefer the loaded entry to the outbox's copy, because the user may have edited it since.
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

    /// Handles a message that was not sent, or may not have been. Its entry stays in the timeline
    /// until the user retries it, or until a server that did accept it returns. If its conversation
    /// is closed, the error appears in the active conversation.
    pub(crate) fn on_send_failed(
        &mut self,
        conv: ConversationId,
        ticket: Ticket,
        failure: &Failure,
        files: &mut Files,
        session: &Session,
    ) {
        files.uploads.on_message_failed(ticket, failure);
        if let Some(name_and_text) = self.outbox.take_orphaned(ticket) {
            let error = error_for_closed_conversation(failure, name_and_text);
            return self.show_in_active(EntryKind::Error, error, session);
        }

        let me = session.me();
        // If a server may have accepted the message after all, its echo will have this ID.
        let possible_mid = session.client().given_up(ticket);
        let Some(conversation) = self.get_mut(&conv) else { return };
        let Some(mut entry) = conversation.timeline.take_outgoing(ticket) else { return };

        entry.state = match failure {
            Failure::Refused(_, reason) => DeliveryState::Rejected(reason.clone()),
            failure => DeliveryState::Unconfirmed(translate(&failure)),
        };
        entry.mid = possible_mid.or(entry.mid);
        entry.who = entry.who.map(|(_, nick)| (me, nick));

        // If the user corrects a refused urgent message, the new one is urgent too.
        if entry.is_urgent && matches!(failure, Failure::Refused(..)) {
            conversation.is_draft_urgent = true;
        }

        // After a session has ended, the journal usually still has its messages for the next run.
        // Otherwise this entry is the only copy of what the user wrote.
        let is_in_journal = *failure == Failure::Ended
            || (session.client().is_ended() && !session.has_given_up_journal());
        entry.has_unsaved_text = !is_in_journal;

        // If Activity is on, a reply can be shown only in its thread. The user would then miss the
        // failure while that thread is closed.
        let open_root = conversation.thread.as_ref().map(|thread| thread.root);
        let is_in_closed_thread =
            entry.only_in_thread().is_some_and(|root| Some(root) != open_root);
        conversation.timeline.note(entry);
        if is_in_closed_thread && session.has_activity() {
            self.show_note(conv, EntryKind::Error, error_for_closed_thread(failure), session);
        }
    }
}

/// The error text for a failed message whose conversation is closed. `name_and_text` is the
/// conversation's name, a colon and the message's text.
fn error_for_closed_conversation(failure: &Failure, name_and_text: String) -> String {
    if failure.is_certain() {
        tr!(
            "view-send-failed",
            "{failure}. This message was not sent to {name}",
            failure,
            name = name_and_text
        )
    } else {
        tr!(
            "view-send-unsure",
            "{failure}. This message may not have been sent to {name}",
            failure,
            name = name_and_text
        )
    }
}

/// The error text for a failed reply whose thread is not open.
fn error_for_closed_thread(failure: &Failure) -> String {
    if failure.is_certain() {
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
    }
}
