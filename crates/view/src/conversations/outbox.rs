//! Which conversation each outgoing message belongs to, until it is replicated or has failed.

use std::collections::BTreeMap;

use chatty_protocol::client::{Failure, MessageState, Ticket};
use chatty_protocol::session::Level;

use crate::conversations::entry_text;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::ConversationId;

/// The outgoing messages, by the ticket in the client's events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outbox {
    pending: BTreeMap<Ticket, ConversationId>,
    /// Copies of the messages that only one server has. They can still fail, after their timeline has evicted them.
    stored: BTreeMap<Ticket, RawEntry>,
    /// Messages whose conversation was closed, as its name, a colon and the text.
    orphaned: Vec<(Ticket, String)>,
    abandoned: usize,
}

impl Outbox {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Ticket, ConversationId)> {
        self.pending.iter().map(|(ticket, conv)| (*ticket, *conv))
    }

    pub(crate) fn contains(&self, ticket: Ticket) -> bool {
        self.pending.contains_key(&ticket)
    }

    /// The number of messages that were unacknowledged when the session ended.
    pub(crate) const fn abandoned(&self) -> usize {
        self.abandoned
    }

    pub(crate) fn insert(&mut self, ticket: Ticket, conv: ConversationId) {
        self.pending.insert(ticket, conv);
    }

    pub(crate) fn withdraw(&mut self, ticket: Ticket) {
        self.pending.remove(&ticket);
    }

    /// Records a message's progress, and returns its conversation.
    pub(crate) fn acknowledge(&mut self, message: &MessageState) -> Option<ConversationId> {
        if message.level == Level::Stored {
            return self.pending.get(&message.ticket).copied();
        }

        self.take_orphaned(message.ticket);
        self.stored.remove(&message.ticket);
        self.pending.remove(&message.ticket)
    }

    /// Keeps a copy of a stored message until it is replicated or has failed.
    pub(crate) fn keep_stored(&mut self, ticket: Ticket, entry: RawEntry) {
        self.stored.insert(ticket, entry);
    }

    pub(crate) fn take_stored(&mut self, ticket: Ticket) -> Option<RawEntry> {
        self.stored.remove(&ticket)
    }

    /// Records a failure, and returns the conversation if the ticket is a message's.
    pub(crate) fn fail(&mut self, ticket: Ticket, failure: &Failure) -> Option<ConversationId> {
        let conv = self.pending.remove(&ticket)?;
        self.abandoned += usize::from(*failure == Failure::Ended);
        Some(conv)
    }

    /// Moves a conversation's messages to another, and returns their tickets.
    pub(super) fn redirect(&mut self, from: ConversationId, to: ConversationId) -> Vec<Ticket> {
        let moved: Vec<Ticket> =
            self.iter().filter(|(_, conv)| *conv == from).map(|(ticket, _)| ticket).collect();
        self.pending.extend(moved.iter().map(|ticket| (*ticket, to)));
        moved
    }

    /// Remembers the messages of a conversation that was closed.
    pub(super) fn orphan(&mut self, conv: ConversationId, mut conversation: Conversation) {
        for (ticket, _) in self.pending.iter().filter(|(_, of)| **of == conv) {
            let stored = self.stored.remove(ticket);
            if let Some(entry) = conversation.timeline.take_outgoing(*ticket).or(stored) {
                let text = entry.labelled(&entry_text::as_typed(entry.kind, &entry.text));
                self.orphaned.push((*ticket, format!("{}: {text}", conversation.name)));
            }
        }
    }

    pub(crate) fn take_orphaned(&mut self, ticket: Ticket) -> Option<String> {
        let at = self.orphaned.iter().position(|(of, _)| *of == ticket)?;
        Some(self.orphaned.swap_remove(at).1)
    }

    pub(super) fn clear(&mut self) {
        self.pending.clear();
        self.stored.clear();
        self.orphaned.clear();
    }
}
