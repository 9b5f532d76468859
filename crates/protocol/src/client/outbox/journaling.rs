//! Journals the outbox and tracks the messages that wait for a journal write.
//!
//! With a journal, a message is sent once its text and id are persisted. The driver acknowledges
//! batches by number. Without a journal nothing is recorded and nothing waits. A client that
//! restarts from the same records sends the same messages.

use std::collections::BTreeMap;

use super::{Outbox, OutboxMessage};
use crate::client::io::Ticket;
use crate::client::journal::{Journal, JournalRecord, journal_target};
use crate::types::id::{AccountId, Mid};
use crate::types::time::Time;

/// Records to be written, and the messages that wait for them.
#[derive(Clone, Debug, Default)]
pub(super) struct JournalQueue {
    pub(super) wanted: Journaling,
    pub(super) open: Vec<JournalRecord>,
    /// The messages that wait for the records in `open`.
    pub(super) waits: AwaitingFlush,
    /// The messages that wait for batches given to the driver, by batch number.
    pub(super) flushing: BTreeMap<u64, AwaitingFlush>,
    last_batch: u64,
}

/// Whether journaling is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(super) enum Journaling {
    #[default]
    No,
    Yes,
}

#[derive(Clone, Debug, Default)]
pub(super) struct AwaitingFlush {
    /// Messages that can be sent after the write.
    pub(super) named: Vec<Mid>,
    /// Messages that survive this process after the write.
    pub(super) submitted: Vec<Ticket>,
}

impl JournalQueue {
    pub(super) fn add(&mut self, note: impl FnOnce() -> JournalRecord) {
        if self.wanted == Journaling::Yes {
            self.open.push(note());
        }
    }
}

impl Outbox {
    /// Restores the messages of an earlier client and enables journaling. Returns the newest
    /// restored id.
    pub(in crate::client) fn restore(&mut self, at: Time, journal: &Journal) -> Option<Mid> {
        self.notes.wanted = Journaling::Yes;
        for nth in journal.messages().keys() {
            self.last_nth = self.last_nth.max(*nth);
            self.insert(at, *nth, journal, *nth);
        }
        self.retained.last_key_value().map(|(mid, _)| *mid)
    }

    /// Adds the messages of another client's journal to this one's, and returns their tickets. They keep their IDs.
    pub(in crate::client) fn adopt(&mut self, at: Time, journal: &Journal) -> Vec<Ticket> {
        let mut tickets = Vec::new();
        for (theirs, message) in journal.messages() {
            self.last_nth += 1;
            let nth = self.last_nth;
            self.notes.add(|| JournalRecord::Said {
                nth,
                to: journal_target(&message.to, journal.room(*theirs), &journal.extras(*theirs)),
                text: message.text.clone(),
                level: message.level,
            });
            if let Some(mid) = message.mid {
                self.notes.add(|| JournalRecord::Named { nth, mid });
            }
            self.insert(at, nth, journal, *theirs);
            tickets.push(Ticket::restored(nth));
        }
        tickets
    }

    /// Queues the journal's message with the number `theirs` under the number `nth`.
    fn insert(&mut self, at: Time, nth: u64, journal: &Journal, theirs: u64) {
        let Some(message) = journal.messages().get(&theirs) else { return };
        let mut queued = OutboxMessage {
            to: message.to.clone(),
            room: journal.room(theirs),
            text: message.text.clone(),
            extras: journal.extras(theirs),
            ..OutboxMessage::new(nth, Ticket::restored(nth), at, message.level)
        };

        match message.mid {
            Some(mid) => {
                queued.maybe_accepted = true;
                self.unanswered += 1;
                self.unsent.insert(mid);
                self.retained.insert(mid, queued);
            }
            None => self.drafts.push_back(queued),
        }
    }

    pub(in crate::client) fn note_account(&mut self, account: AccountId) {
        self.notes.add(|| JournalRecord::Account(account));
    }

    /// Adds records that no message waits for.
    pub(in crate::client) fn add_notes(&mut self, notes: impl IntoIterator<Item = JournalRecord>) {
        for note in notes {
            self.notes.add(|| note);
        }
    }

    /// Takes the next batch of records, with its number.
    pub(in crate::client) fn take_notes(&mut self) -> Option<(u64, Vec<JournalRecord>)> {
        let notes = &mut self.notes;
        if notes.open.is_empty() {
            return None;
        }
        notes.last_batch += 1;
        notes.flushing.insert(notes.last_batch, std::mem::take(&mut notes.waits));
        Some((notes.last_batch, std::mem::take(&mut notes.open)))
    }

    /// Releases the messages that waited for batches up to `batch`. Returns the tickets whose text
    /// is now persisted.
    pub(in crate::client) fn on_persisted(&mut self, batch: u64) -> Vec<Ticket> {
        let rest = self.notes.flushing.split_off(&batch.saturating_add(1));
        let mut safe = Vec::new();
        for waits in std::mem::replace(&mut self.notes.flushing, rest).into_values() {
            self.release(waits.named);
            safe.extend(waits.submitted);
        }
        safe
    }

    /// Disables journaling after a failure and releases all waiting messages.
    pub(in crate::client) fn on_journal_failed(&mut self) {
        let notes = std::mem::take(&mut self.notes);
        for waits in notes.flushing.into_values().chain([notes.waits]) {
            self.release(waits.named);
        }
    }

    fn release(&mut self, named: Vec<Mid>) {
        self.unsent.extend(named.into_iter().filter(|mid| self.retained.contains_key(mid)));
    }

    /// How many messages have an id that is not persisted yet.
    pub(super) fn awaiting_flush(&self) -> usize {
        let handed = self.notes.flushing.values().chain([&self.notes.waits]);
        handed.map(|waits| waits.named.len()).sum()
    }
}
