//! The web app's storage of unreplicated messages, rewritten in full on every change.
//!
//! Browser storage replaces a value atomically and few messages are ever pending, so nothing is
//! appended. A new tab takes over the messages of closed tabs.

use std::collections::BTreeMap;

use chatty_protocol::client::{Journal, JournalRecord};

/// How far a saved outbox goes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Versions {
    /// The client's last batch of journal records.
    pub(crate) messages: u64,
    /// The version of the view's queued changes.
    pub(crate) changes: u64,
}

/// The outbox as it is given to storage. The queued changes are saved with the journal, but apart from it, because
/// version 0.2.0 would send anything in a journal as a message.
#[derive(Debug)]
pub(crate) struct StoredOutbox {
    pub(crate) journal: Journal,
    latest: Versions,
    last_save: u32,
    /// The saves that storage has yet to confirm, by number.
    saving: BTreeMap<u32, Versions>,
}

impl StoredOutbox {
    pub(crate) fn new(journal: Journal) -> Self {
        Self { journal, latest: Versions::default(), last_save: 0, saving: BTreeMap::new() }
    }

    pub(crate) fn apply(&mut self, batch: u64, notes: Vec<JournalRecord>) {
        notes.into_iter().for_each(|note| self.journal.apply(note));
        self.latest.messages = batch;
    }

    /// Whether this version of the queued changes has yet to be given to storage.
    pub(crate) const fn lacks(&self, changes: u64) -> bool {
        self.latest.changes < changes
    }

    /// Returns the number of a new save.
    pub(crate) fn start_saving(&mut self, changes: u64) -> u32 {
        self.latest.changes = changes;
        self.last_save += 1;
        self.saving.insert(self.last_save, self.latest);
        self.last_save
    }

    /// Handles a completed save, which supersedes the earlier ones.
    pub(crate) fn on_saved(&mut self, number: u32) -> Option<Versions> {
        self.saving.retain(|save, _| *save >= number);
        self.saving.remove(&number)
    }
}

/// Merges the journals of several tabs. Unreadable ones are skipped, as are the messages of a different
/// account than the first.
pub(crate) fn merge_journals(left: &[Vec<u8>]) -> Journal {
    let mut all = Journal::default();
    let mut nth = 0;
    for notes in left.iter().filter_map(|bytes| JournalRecord::decode(bytes)) {
        let mut one: Journal = notes.into_iter().collect();
        if one.is_empty() || (all.account().is_some() && all.account() != one.account()) {
            one = one.into_unowned();
        }

        one.account().into_iter().for_each(|account| all.apply(JournalRecord::Account(account)));
        for note in one.notes() {
            match note {
                JournalRecord::Said { to, text, level, .. } => {
                    nth += 1;
                    all.apply(JournalRecord::Said { nth, to, text, level });
                }
                JournalRecord::Named { mid, .. } => all.apply(JournalRecord::Named { nth, mid }),
                JournalRecord::Account(_)
                | JournalRecord::Meant { .. }
                | JournalRecord::Done { .. } => {}
            }
        }
    }
    all
}

/// Encodes a journal for storage.
pub(crate) fn encode(journal: &Journal) -> Vec<u8> {
    JournalRecord::encode(&journal.notes())
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::{AccountId, Mid};
    use chatty_protocol::session::{Level, Target};

    use super::*;

    fn left(account: u128, texts: &[&str]) -> Vec<u8> {
        let said = texts.iter().zip(1..).flat_map(|(text, nth)| {
            let to = Target::Room("deck".into());
            let level = Level::Stored;
            let said = JournalRecord::Said { nth, to, text: (*text).to_owned(), level };
            [said, JournalRecord::Named { nth, mid: Mid::new(nth.into()) }]
        });
        let account = JournalRecord::Account(AccountId::new(account));
        JournalRecord::encode(&std::iter::once(account).chain(said).collect())
    }

    fn texts(journal: &Journal) -> Vec<&str> {
        journal.messages().values().map(|message| message.text.as_str()).collect()
    }

    #[test]
    fn journals_of_two_tabs_merge_without_loss() {
        let all = merge_journals(&[left(1, &["a", "b"]), left(1, &["c"])]);
        assert_eq!(texts(&all), ["a", "b", "c"]);
        assert_eq!(merge_journals(&[encode(&all)]), all);
    }

    #[test]
    fn invalid_or_foreign_journals_are_skipped() {
        let all = merge_journals(&[b"\xff".to_vec(), left(1, &["a"]), left(2, &["b"]), vec![]]);
        assert_eq!(texts(&all), ["a"]);
    }
}
