//! Keeps the outbox in the browser's storage, so that unreplicated messages survive a closed tab.
//!
//! The saved outbox has two parts:
//! - The client's [`Journal`], which holds the messages. The client changes it by emitting
//!   numbered *batches* of [`JournalRecord`]s.
//! - The view's *queued changes*: edits, deletions and reactions that no server has confirmed.
//!   They are kept out of the journal, because version 0.2.0 would send anything in a journal as a
//!   message.
//!
//! Every *save* rewrites both parts in full, because browser storage replaces a value atomically
//! and few messages are ever pending. Storage confirms a save later. The client and the view wait
//! for that before they send, so [`StoredOutbox`] remembers what each save has covered.
//!
//! Each tab saves its own outbox. A new tab takes over those of closed tabs with
//! [`merge_journals`].

use std::collections::BTreeMap;

use chatty_protocol::client::{Journal, JournalRecord};

/// The versions of the two parts of the outbox.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Versions {
    /// The number of the client's last batch of journal records.
    pub(crate) messages: u64,
    /// The version of the view's queued changes.
    pub(crate) changes: u64,
}

/// The journal that is to be saved, and the progress of the saves. The view holds the queued
/// changes, so only their version is here.
#[derive(Debug)]
pub(crate) struct StoredOutbox {
    pub(crate) journal: Journal,
    /// The last batch that was applied to `journal`, and the version of the queued changes in the
    /// last save that was started.
    latest: Versions,
    /// The number of the last save that was started. The first has the number 1.
    last_save: u32,
    /// The saves that storage has yet to confirm, by number, each with what it covers.
    saving: BTreeMap<u32, Versions>,
}

impl StoredOutbox {
    pub(crate) fn new(journal: Journal) -> Self {
        Self { journal, latest: Versions::default(), last_save: 0, saving: BTreeMap::new() }
    }

    /// Applies the client's batch of records with this number to the journal.
    pub(crate) fn apply(&mut self, batch: u64, records: Vec<JournalRecord>) {
        for record in records {
            self.journal.apply(record);
        }
        self.latest.messages = batch;
    }

    /// Whether this version of the queued changes has yet to be given to storage.
    pub(crate) const fn needs_save(&self, changes_version: u64) -> bool {
        self.latest.changes < changes_version
    }

    /// Records the start of a save, which covers the current journal and this version of the queued
    /// changes. Returns the save's number.
    pub(crate) fn start_saving(&mut self, changes_version: u64) -> u32 {
        self.latest.changes = changes_version;
        self.last_save += 1;
        self.saving.insert(self.last_save, self.latest);
        self.last_save
    }

    /// Handles a completed save, which supersedes the earlier ones. Returns what it has covered, or
    /// `None` if that save is no longer awaited.
    pub(crate) fn on_saved(&mut self, number: u32) -> Option<Versions> {
        self.saving.retain(|save, _| *save >= number);
        self.saving.remove(&number)
    }
}

/// Merges the saved journals of several tabs into one, and numbers their messages anew.
///
/// Unreadable journals are skipped. The result belongs to the first account that has any messages,
/// and the messages of other accounts are dropped.
pub(crate) fn merge_journals(saved: &[Vec<u8>]) -> Journal {
    let mut merged = Journal::default();

    // The new number of the last message that was copied.
    let mut nth = 0;
    for records in saved.iter().filter_map(|bytes| JournalRecord::decode(bytes)) {
        let mut journal: Journal = records.into_iter().collect();

        // An empty or foreign journal contributes neither messages nor its account. It may still
        // hold restrictions, such as unreplicated bans, which any account can carry.
        let is_foreign = merged.account().is_some() && merged.account() != journal.account();
        if journal.is_empty() || is_foreign {
            journal = journal.into_unowned();
        }

        if let Some(account) = journal.account() {
            merged.apply(JournalRecord::Account(account));
        }

        // `notes` turns the journal back into the shortest list of records that reproduces it.
        for record in journal.notes() {
            match record {
                // A message, or a restriction, which is recorded in the same form.
                JournalRecord::Said { to, text, level, .. } => {
                    nth += 1;
                    merged.apply(JournalRecord::Said { nth, to, text, level });
                }
                // The ID of the message in the previous record.
                JournalRecord::Named { mid, .. } => merged.apply(JournalRecord::Named { nth, mid }),
                // The account is copied above, and the others add nothing in such a list.
                JournalRecord::Account(_)
                | JournalRecord::Meant { .. }
                | JournalRecord::Done { .. } => {}
            }
        }
    }
    merged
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

    /// A saved journal of this account, with a message for each text.
    fn saved_journal(account: u128, texts: &[&str]) -> Vec<u8> {
        let records = texts.iter().zip(1..).flat_map(|(text, nth)| {
            let to = Target::Room("deck".into());
            let level = Level::Stored;
            let said = JournalRecord::Said { nth, to, text: (*text).to_owned(), level };
            [said, JournalRecord::Named { nth, mid: Mid::new(nth.into()) }]
        });
        let account = JournalRecord::Account(AccountId::new(account));
        JournalRecord::encode(&std::iter::once(account).chain(records).collect())
    }

    fn texts(journal: &Journal) -> Vec<&str> {
        journal.messages().values().map(|message| message.text.as_str()).collect()
    }

    #[test]
    fn journals_of_two_tabs_merge_without_loss() {
        let merged = merge_journals(&[saved_journal(1, &["a", "b"]), saved_journal(1, &["c"])]);
        assert_eq!(texts(&merged), ["a", "b", "c"]);
        assert_eq!(merge_journals(&[encode(&merged)]), merged);
    }

    #[test]
    fn invalid_or_foreign_journals_are_skipped() {
        let merged = merge_journals(&[
            b"\xff".to_vec(),
            saved_journal(1, &["a"]),
            saved_journal(2, &["b"]),
            vec![],
        ]);
        assert_eq!(texts(&merged), ["a"]);
    }
}
