//! Turns the events that a server sends into timeline entries, and leaves out deleted messages.
//!
//! A lagging server or a late page can still have a message whose deletion this client has already
//! seen. So [`Deleted`] remembers the recent deletions, and each event is checked against them.
//! This module also builds the list of pinned messages, from the page that a server sends for it.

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

/// How many deleted messages are remembered. The same limit applies to accounts.
const DELETED_MAX: usize = 16_384;

/// The messages that are known to be deleted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deleted {
    messages: BTreeSet<Identity>,
    /// The same messages in the order of insertion, so that the oldest can be forgotten.
    order: VecDeque<Identity>,
    /// Accounts whose messages were all deleted.
    accounts: BTreeSet<AccountId>,
}

impl Deleted {
    pub(crate) fn contains(&self, message: &Identity) -> bool {
        self.messages.contains(message) || self.accounts.contains(&message.account)
    }

    /// Records that a message is deleted.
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

    /// Forgets all deletions, because a restore may have lost them. Returns the deleted messages.
    pub(crate) fn forget(&mut self) -> BTreeSet<Identity> {
        std::mem::take(self).messages
    }

    /// Records that all messages of an account are deleted.
    pub(crate) fn insert_account(&mut self, account: AccountId) {
        if self.accounts.len() >= DELETED_MAX {
            self.accounts.pop_first();
        }
        self.accounts.insert(account);
    }
}

impl Messages {
    /// Makes the entry for an event. Returns `None` if users don't see such events, or if it is a
    /// message that is known to be deleted. If the message has a file, `tickets` is told to fetch
    /// the ticket for downloading it.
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

        // A lagging server may send an older text than the copy that is already loaded.
        if let Some(message) = entry.message()
            && let Some(conversation) = conversations.get(&conv)
            && let Some(loaded) = conversation.message(message)
        {
            entry.keep_later_edit(loaded);
        }
        Some(entry)
    }

    /// Makes the entries for a page of events, each with its key. The refresher will then read the
    /// messages that they quote, if those are not loaded.
    pub(crate) fn entries_of(
        &mut self,
        conv: ConversationId,
        lines: &[Line],
        tickets: &mut Tickets,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Vec<(Key, RawEntry)> {
        self.refresher.check(conv);

        let mut entries = Vec::new();
        for line in lines {
            if let Some(entry) = self.entry_of(conv, line, tickets, conversations, session) {
                entries.push((line.key(), entry));
            }
        }
        entries
    }

    /// Shows the pinned messages in `lines` as a note, which is a timeline entry that only this
    /// client has. The note replaces the previous list of pins.
    pub(crate) fn show_pins(
        &mut self,
        conv: ConversationId,
        lines: &[Line],
        tickets: &mut Tickets,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let entries = self.entries_of(conv, lines, tickets, conversations, session);

        // The note has no text of its own. It is rendered from the copies in `referenced`, so it
        // follows the messages' edits and deletions.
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

        let previous = conversation.pins_note.replace((note.id, pinned));
        if let Some((previous_note_id, _)) = previous {
            conversation.timeline.remove(previous_note_id);
        }
        conversation.timeline.note(note);
    }
}
