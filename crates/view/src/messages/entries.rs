//! Turns the events that a server sends into entries, unless they are known to be deleted.

use std::collections::{BTreeSet, VecDeque};

use chatty_protocol::event::Identity;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::time::Key;

use crate::conversations::timeline::RawEntry;
use crate::conversations::{Conversations, entry_text};
use crate::file_tickets::Tickets;
use crate::messages::Messages;
use crate::model::{ConversationId, EntryKind};
use crate::session::Session;

/// How many deleted messages are remembered, and how many erased accounts.
const DELETED_MAX: usize = 16_384;

/// The messages that are known to be deleted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deleted {
    messages: BTreeSet<Identity>,
    order: VecDeque<Identity>,
    /// Accounts whose messages were all deleted.
    accounts: BTreeSet<AccountId>,
}

impl Deleted {
    pub(crate) fn contains(&self, message: &Identity) -> bool {
        self.messages.contains(message) || self.accounts.contains(&message.account)
    }

    pub(crate) fn insert(&mut self, message: Identity) {
        if self.messages.insert(message) {
            self.order.push_back(message);
        }
        if self.order.len() > DELETED_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.messages.remove(&oldest);
        }
    }

    pub(crate) fn insert_account(&mut self, account: AccountId) {
        if self.accounts.len() >= DELETED_MAX {
            self.accounts.pop_first();
        }
        self.accounts.insert(account);
    }
}

impl Messages {
    /// The entry for an event, unless users do not see it or it is known to be deleted.
    pub(crate) fn entry_of(
        &self,
        conv: ConversationId,
        line: &Line,
        tickets: &mut Tickets,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Option<RawEntry> {
        if line.identity().is_some_and(|message| self.deleted.contains(&message)) {
            return None;
        }

        let mut entry = entry_text::entry(conversations.next_entry_id(), line, session.account())?;
        if entry.file.is_some() {
            tickets.check();
        }

        let conversation = conversations.get(&conv);
        if let Some(held) = entry.message().and_then(|message| conversation?.message(message)) {
            entry.keep_later_edit(held);
        }
        Some(entry)
    }

    /// The entries of a page, whose quotes are then looked up.
    pub(crate) fn entries_of(
        &mut self,
        conv: ConversationId,
        lines: &[Line],
        tickets: &mut Tickets,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Vec<(Key, RawEntry)> {
        self.refresher.check(conv);
        lines
            .iter()
            .filter_map(|line| {
                Some((line.key(), self.entry_of(conv, line, tickets, conversations, session)?))
            })
            .collect()
    }

    /// Shows the pinned messages in a note that follows their edits and deletions. It replaces the previous one.
    pub(crate) fn show_pins(
        &mut self,
        conv: ConversationId,
        lines: &[Line],
        tickets: &mut Tickets,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let entries = self.entries_of(conv, lines, tickets, conversations, session);
        let note = entry_text::note(
            conversations.next_entry_id(),
            EntryKind::Info,
            String::new(),
            session.clock_ms(),
        );

        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let mut pinned = Vec::new();
        for (_, entry) in entries {
            if let Some(message) = entry.message() {
                pinned.push(message);
                conversation.referenced.insert(message, Some(entry));
            }
        }

        if let Some((previous, _)) = conversation.pins_note.replace((note.id, pinned)) {
            conversation.timeline.remove(previous);
        }
        conversation.timeline.note(note);
    }
}
