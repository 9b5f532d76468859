//! Tracks whose messages an outbox holds.
//!
//! The account's ID identifies the owner once a server has assigned one. Messages sent before that
//! belong to whoever looks up their account in the same way. The file format has no record for that
//! lookup key, so it is written as a message that was sent and completed at once, which every
//! version of chatty skips.

use chatty_protocol::client::{Journal, JournalRecord};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{Level, Target};

/// Messages are numbered from 1, so no real message has this number.
const OWNER_RECORD: u64 = 0;

/// The user who opens an outbox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    /// Their account, if they already have one.
    pub(crate) account: Option<AccountId>,
    /// The key by which their account is looked up. It is stable for this user and differs for
    /// anyone else.
    pub(crate) found_by: String,
}

/// What an outbox holds.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub(super) struct Contents {
    pub(super) journal: Journal,
    /// See [`Owner`]. `None` if an older version wrote the file.
    found_by: Option<String>,
}

impl Contents {
    pub(super) fn apply(&mut self, note: JournalRecord) {
        if let JournalRecord::Said { nth: OWNER_RECORD, to: Target::Nick(nick), text, .. } = &note
            && nick.is_empty()
        {
            self.found_by = Some(text.clone());
        }
        self.journal.apply(note);
    }

    /// The minimal equivalent records.
    pub(super) fn notes(&self) -> Vec<JournalRecord> {
        let mut notes = Vec::new();
        if let (None, Some(found_by)) = (self.journal.account(), &self.found_by) {
            let to = Target::Nick(String::new());
            let text = found_by.clone();
            notes.push(JournalRecord::Said { nth: OWNER_RECORD, to, text, level: Level::Stored });
            notes.push(JournalRecord::Done { nth: OWNER_RECORD });
        }
        notes.extend(self.journal.notes());
        notes
    }

    /// Assigns the contents to this owner.
    ///
    /// # Errors
    /// The number of pending messages that belong to someone else.
    pub(super) fn claim(self, owner: &Owner) -> Result<Self, usize> {
        // An empty outbox has no owner, whoever used it before.
        let mut taken = if self.journal.is_empty() {
            Self { journal: self.journal.into_unowned(), found_by: None }
        } else {
            self
        };
        let is_own = match (taken.journal.account(), &taken.found_by) {
            (Some(account), _) => owner.account == Some(account),
            (None, Some(found_by)) => *found_by == owner.found_by,
            (None, None) => true,
        };
        if !is_own {
            return Err(taken.journal.messages().len());
        }

        if let Some(account) = owner.account {
            taken.journal.apply(JournalRecord::Account(account));
        }
        taken.found_by = Some(owner.found_by.clone());
        Ok(taken)
    }
}
