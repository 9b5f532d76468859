//! Tracks the user's messages from when they are sent until they are replicated or have failed.
//!
//! The client state machine has the queue that actually sends them, and reports each message's
//! progress by its [`Ticket`]. The [`Outbox`] here is the view's side of that queue: it says which
//! conversation a ticket belongs to.
//!
//! A message can fail when its timeline no longer has it. The outbox therefore keeps what is needed
//! to tell the user: a copy of each stored message, and the text of each *orphaned* one, whose
//! conversation was removed from the list.

use std::collections::BTreeMap;

use chatty_protocol::client::{Failure, MessageState, Ticket};
use chatty_protocol::session::Level;

use crate::conversations::entry_text;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::ConversationId;

/// The messages that are not replicated yet, by the ticket in the client's events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outbox {
    /// The conversation of each message.
    pending: BTreeMap<Ticket, ConversationId>,
    /// Copies of the messages that are stored but not replicated. Such a message can still fail,
    /// possibly after its timeline has evicted it.
    stored: BTreeMap<Ticket, RawEntry>,
    /// The orphaned messages, each as `"conversation name: text"` for an error message.
    orphaned: Vec<(Ticket, String)>,
    /// The number of messages that failed because the session ended.
    abandoned: usize,
}

impl Outbox {
    /// The ticket and the conversation of each message, oldest first.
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

    /// Forgets a message that the user has cancelled before it was sent.
    pub(crate) fn withdraw(&mut self, ticket: Ticket) {
        self.pending.remove(&ticket);
    }

    /// Records that a message is stored or replicated, and forgets it in the latter case. Returns
    /// its conversation, or `None` if the ticket is unknown.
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

    /// Removes and returns the copy that [`Self::keep_stored`] kept.
    pub(crate) fn take_stored(&mut self, ticket: Ticket) -> Option<RawEntry> {
        self.stored.remove(&ticket)
    }

    /// Records that a request has failed. Returns the message's conversation, or `None` if the
    /// ticket is not that of a message.
    pub(crate) fn fail(&mut self, ticket: Ticket, failure: &Failure) -> Option<ConversationId> {
        let conv = self.pending.remove(&ticket)?;
        if *failure == Failure::Ended {
            self.abandoned += 1;
        }
        Some(conv)
    }

    /// Moves a conversation's messages to another, and returns their tickets.
    pub(super) fn redirect(&mut self, from: ConversationId, to: ConversationId) -> Vec<Ticket> {
        let moved: Vec<Ticket> =
            self.iter().filter(|(_, conv)| *conv == from).map(|(ticket, _)| ticket).collect();
        self.pending.extend(moved.iter().map(|ticket| (*ticket, to)));
        moved
    }

    /// Keeps the text of each pending message of a conversation that was removed from the list.
    pub(super) fn orphan(&mut self, conv: ConversationId, mut conversation: Conversation) {
        for (ticket, _) in self.pending.iter().filter(|(_, sent_to)| **sent_to == conv) {
            let stored = self.stored.remove(ticket);
            let outgoing = conversation.timeline.take_outgoing(*ticket);
            let Some(entry) = outgoing.or(stored) else { continue };

            let typed = entry_text::as_typed(entry.kind, &entry.text);
            let text = entry.labelled(&typed);
            self.orphaned.push((*ticket, format!("{}: {text}", conversation.name)));
        }
    }

    /// Removes an orphaned message, and returns its conversation's name and its text, joined by a
    /// colon.
    pub(crate) fn take_orphaned(&mut self, ticket: Ticket) -> Option<String> {
        let index = self.orphaned.iter().position(|(orphan, _)| *orphan == ticket)?;
        let (_, name_and_text) = self.orphaned.swap_remove(index);
        Some(name_and_text)
    }

    pub(super) fn clear(&mut self) {
        self.pending.clear();
        self.stored.clear();
        self.orphaned.clear();
    }
}
