//! Messages that a server has refused, even if another may have accepted them. The user learns of them wherever they are. With
//! [prompts](View::with_prompts), they survive a restart until they are retried or discarded.

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::message::MessageRef;

use super::View;
use crate::conversations::entry_text;
use crate::conversations::send_options::SendOptions;
use crate::model::{ConversationId, DeliveryState, EntryKind};
use crate::saved_state::RefusedMessage;
use crate::tr;
use crate::translation::translate;

/// The most refused messages that are saved. A user who was offline for days writes far fewer.
const SAVED_MAX: usize = 1000;

impl View {
    /// Stops showing a failed message as sent, if a server had stored it.
    pub(super) fn revert_stored(&mut self, conv: ConversationId, ticket: Ticket) {
        let reverted = self.conversations.revert_stored(
            conv,
            ticket,
            &mut self.files,
            &self.messages,
            &self.session,
        );

        // After a restart, a cached copy would pass for proof that it was sent, and its text would be dropped.
        if let Some(message) = reverted
            && let Some(cache) = &mut self.cache
        {
            cache.remove_message(conv, message, &self.session);
        }
    }

    /// Follows up on a failed message that is now in its conversation's timeline.
    pub(super) fn on_message_failed(&mut self, conv: ConversationId, failure: &Failure) {
        if *failure == Failure::Ended {
            return;
        }

        let is_elsewhere = self.conversations.active_id() != Some(conv);
        if self.prompts.is_wanted {
            if is_elsewhere || self.reading.is_covered {
                self.point_to_refusal(conv, translate(failure), failure.is_certain());
            }
            // It has just left the stored outbox.
            self.keep();
        } else if is_elsewhere && let Some(title) = self.refusal_title(conv, failure.is_certain()) {
            self.show_in_active(EntryKind::Error, format!("{title} ({})", translate(failure)));
        }
    }

    fn point_to_refusal(&mut self, conv: ConversationId, reason: String, is_certain: bool) {
        if let Some(title) = self.refusal_title(conv, is_certain) {
            self.prompts.fail_in(conv, title, reason);
        }
    }

    fn refusal_title(&self, conv: ConversationId, is_certain: bool) -> Option<String> {
        let mut name = self.conversations.get(&conv)?.name.clone();
        self.rooms.apply_title(conv, &mut name, &self.session);

        Some(if is_certain {
            tr!("failed-message", "Your message to {name} was not sent.", name)
        } else {
            tr!("failed-message-unsure", "Your message to {name} may not have been sent.", name)
        })
    }

    /// Of a message with a file, only the caption is saved.
    pub(super) fn refused_messages(&self) -> Vec<RefusedMessage> {
        let mut all = Vec::new();
        for (conv, conversation) in self.conversations.iter() {
            for entry in conversation.timeline.refused().filter(|entry| !entry.text.is_empty()) {
                let (reason, is_certain) = match &entry.state {
                    DeliveryState::Rejected(reason) => (reason, true),
                    DeliveryState::Unconfirmed(reason) => (reason, false),
                    _ => continue,
                };

                let options = SendOptions::of_entry(entry);
                all.push(RefusedMessage {
                    conversation: (*conv).into(),
                    name: conversation.name.clone(),
                    has_its_id: conversation.has_its_id,
                    author: entry.who.clone().unwrap_or_default(),
                    text: entry_text::as_typed(entry.kind, &entry.text),
                    is_text: options.kind == Kind::Text,
                    reply: options.reply,
                    is_thread_only: options.is_thread_only,
                    is_urgent: options.is_urgent,
                    time_ms: entry.time_ms,
                    reason: reason.clone(),
                    is_certain,
                    mid: entry.mid,
                });
            }
        }
        all.truncate(SAVED_MAX);
        all
    }

    pub(super) fn restore_refused(&mut self, message: RefusedMessage) {
        let conv = ConversationId::from(message.conversation);
        let options = SendOptions {
            reply: message.reply,
            is_thread_only: message.is_thread_only,
            is_urgent: message.is_urgent,
            kind: if message.is_text { Kind::Text } else { Kind::of_form(&message.text) },
        };

        let id = self.conversations.next_entry_id();
        let mut entry =
            entry_text::outgoing(id, message.author, &message.text, message.time_ms, options, None);
        let reason = message.reason.clone();
        entry.state = if message.is_certain {
            DeliveryState::Rejected(reason)
        } else {
            DeliveryState::Unconfirmed(reason)
        };
        entry.mid = message.mid;
        entry.has_unsaved_text = true;
        let conversation = self.conversations.get_or_insert(conv, &message.name);
        conversation.has_its_id |= message.has_its_id;

        // It may have turned out to be sent.
        if entry.who.as_ref().zip(entry.mid).is_some_and(|((author, _), mid)| {
            conversation.timeline.message(MessageRef::new(*author, mid)).is_some()
        }) {
            return;
        }

        conversation.timeline.note(entry);
        self.changed = true;
        if self.conversations.active_id() != Some(conv) {
            self.point_to_refusal(conv, message.reason, message.is_certain);
        }
    }
}
