//! Shares an account's unreplicated restrictions, such as bans, among its programs on one computer.
//!
//! A client *carries* a restriction until that is replicated: it takes it along to its next server.
//! But a program may exit sooner. For example, `chatty ban` at a cut-off server exits before its
//! ban is replicated. The next `chatty send` may reach another server, and must bring the ban there
//! first, or the banned user would see the message.
//!
//! So each program saves the restrictions that it carries in a file, and adopts those that other
//! programs have saved there. The file exists only while it holds a restriction.
//!
//! A set of restrictions is represented as a [`Journal`], the type that also holds the contents of
//! an outbox. The journals in this module contain no messages.

use std::io;
use std::path::{Path, PathBuf};

use chatty_protocol::client::{Journal, JournalRecord};
use chatty_protocol::id::AccountId;

use crate::private_files;

/// One program's access to the shared restrictions of an account.
#[derive(Debug)]
pub(super) struct SharedRestrictions {
    /// The files in which the restrictions are shared: usually one, at most two. See [`Self::of`].
    paths: Vec<PathBuf>,
    /// The restrictions that this program has read from the files or last written to them.
    known: Journal,
}

impl SharedRestrictions {
    /// Determines the files in which an account's restrictions are shared, without reading them.
    ///
    /// One is beside the account's file, for programs that use that same file. The other is in the
    /// cluster's state folder, for programs that use different account files. Both are named after
    /// the account's ID, because an account can have a file for each of its nicknames.
    pub(super) fn of(account: AccountId, account_file: &Path, state_folder: Option<&Path>) -> Self {
        let name = format!("{account}.restrictions");

        // Symbolic links are resolved, so that all programs arrive at the same paths.
        let account_file = account_file.canonicalize().unwrap_or_else(|_| account_file.to_owned());
        let state_folder = state_folder.and_then(|folder| folder.canonicalize().ok());

        let mut paths = vec![account_file.with_file_name(&name)];
        paths.extend(state_folder.map(|folder| folder.join(&name)));
        // Usually the account's file is in the state folder, which makes the two paths equal.
        paths.dedup();
        Self { paths, known: Journal::default() }
    }

    pub(super) fn into_paths(self) -> Vec<PathBuf> {
        self.paths
    }

    /// Returns the restrictions that other programs have added, or `None` if there are no new ones.
    /// This program must carry them from now on.
    pub(super) fn take_new(&mut self) -> Option<Journal> {
        let mut new = Journal::default();
        for path in &self.paths {
            let unknown = read(path).restrictions_beyond(&self.known);
            add_restrictions(&mut new, &unknown);
        }

        add_restrictions(&mut self.known, &new);
        (!is_empty(&new)).then_some(new)
    }

    /// Saves the restrictions that this program carries now. Those that it no longer carries are
    /// removed from the files, and those that other programs have added meanwhile remain.
    pub(super) fn save(&mut self, carried: Journal) -> io::Result<()> {
        if carried == self.known {
            return Ok(());
        }

        // One of the folders may be read-only. So every file is tried, and it is an error only if
        // none could be written.
        let results = self.paths.iter().map(|path| update_file(path, &self.known, &carried));
        if let Some(Err(error)) = results.reduce(Result::or) {
            return Err(error);
        }

        self.known = carried;
        Ok(())
    }
}

fn is_empty(journal: &Journal) -> bool {
    *journal == Journal::default()
}

fn add_restrictions(journal: &mut Journal, added: &Journal) {
    let removed = Journal::default();
    journal.update_restrictions(&removed, added);
}

/// Replaces the restrictions `before` with those of `after` in a file, and leaves any others in it.
/// A file that would be empty is removed.
fn update_file(path: &Path, before: &Journal, after: &Journal) -> io::Result<()> {
    let mut shared = read(path);
    shared.update_restrictions(before, after);

    if !is_empty(&shared) {
        let records = shared.notes();
        private_files::write(path, &JournalRecord::encode(&records))
    } else if path.exists() {
        std::fs::remove_file(path)
    } else {
        Ok(())
    }
}

/// Reads the restrictions in a file. An unreadable file counts as empty, because its restrictions
/// are still on the server that accepted them.
fn read(path: &Path) -> Journal {
    let records = std::fs::read(path).ok().and_then(|bytes| JournalRecord::decode(&bytes));
    let journal: Journal = records.into_iter().flatten().collect();
    // This drops everything but the restrictions.
    journal.into_unowned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn linked_account_file_shares_with_its_target_and_with_the_state_folder() {
        let root = std::env::temp_dir().join(format!("chatty-shared-{}", std::process::id()));
        let [state, elsewhere] = ["state", "elsewhere"].map(|name| root.join(name));
        for (folder, name) in [(&state, "anna.id"), (&elsewhere, "moved.id")] {
            std::fs::create_dir_all(folder).unwrap();
            std::fs::write(folder.join(name), "").unwrap();
        }
        // `ann.id` is a link out of the state folder. `anna.id` is a regular file in that folder.
        std::os::unix::fs::symlink(elsewhere.join("moved.id"), state.join("ann.id")).unwrap();
        let paths =
            |file: PathBuf, state| SharedRestrictions::of(AccountId::new(1), &file, state).paths;

        let paths_of_link = paths(state.join("ann.id"), Some(&state));
        let paths_of_regular_file = paths(state.join("anna.id"), Some(&state));
        let paths_of_target = paths(elsewhere.join("moved.id"), None);
        std::fs::remove_dir_all(&root).unwrap();

        assert_eq!(paths_of_link, [paths_of_target, paths_of_regular_file].concat());
    }
}
