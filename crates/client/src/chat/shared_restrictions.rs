//! The file in which an account's programs on one computer share their unreplicated restrictions.
//!
//! `chatty ban` at a cut-off server ends before its ban is replicated. The next `chatty send` may reach another server, and
//! must bring the ban there first. The file exists only while there is such a restriction.

use std::io;
use std::path::{Path, PathBuf};

use chatty_protocol::client::{Journal, Note};
use chatty_protocol::id::AccountId;

use crate::private_files;

/// The file is beside the account's file. It is named after the ID, because an account can have a file for each of its names,
/// and links to them.
pub(super) fn path_of(account: AccountId, account_file: &Path) -> PathBuf {
    let account_file = account_file.canonicalize().unwrap_or_else(|_| account_file.to_owned());
    account_file.with_file_name(format!("{account}.restrictions"))
}

#[derive(Debug)]
pub(super) struct SharedRestrictions {
    path: PathBuf,
    /// What this program has read from the file or last written to it.
    own: Journal,
}

impl SharedRestrictions {
    pub(super) fn of(account: AccountId, account_file: &Path) -> Self {
        Self { path: path_of(account, account_file), own: Journal::default() }
    }

    /// The restrictions that other programs have added, which this one must carry from now on.
    pub(super) fn take_new(&mut self) -> Option<Journal> {
        let new = read(&self.path).restrictions_beyond(&self.own);
        self.own.update_restrictions(&Journal::default(), &new);
        (new != Journal::default()).then_some(new)
    }

    /// Saves the restrictions that this program carries now, and keeps those that others have added.
    pub(super) fn save(&mut self, carried: Journal) -> io::Result<()> {
        if carried == self.own {
            return Ok(());
        }

        let mut shared = read(&self.path);
        shared.update_restrictions(&self.own, &carried);

        if shared != Journal::default() {
            private_files::write(&self.path, &Note::encode(&shared.notes()))?;
        } else if self.path.exists() {
            std::fs::remove_file(&self.path)?;
        }
        self.own = carried;
        Ok(())
    }
}

/// An unreadable file counts as empty. The restrictions are still on their server.
fn read(path: &Path) -> Journal {
    let notes = std::fs::read(path).ok().and_then(|bytes| Note::decode(&bytes));
    notes.into_iter().flatten().collect::<Journal>().into_unowned()
}
