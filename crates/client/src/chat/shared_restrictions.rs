//! The file in which an account's programs on one computer share their unreplicated restrictions.
//!
//! `chatty ban` at a cut-off server ends before its ban is replicated. The next `chatty send` may reach another server, and
//! must bring the ban there first. The file exists only while there is such a restriction.

use std::io;
use std::path::{Path, PathBuf};

use chatty_protocol::client::{Journal, JournalRecord};
use chatty_protocol::id::AccountId;

use crate::private_files;

#[derive(Debug)]
pub(super) struct SharedRestrictions {
    /// Usually one file. See [`Self::of`].
    paths: Vec<PathBuf>,
    /// What this program has read from the files or last written to them.
    own: Journal,
}

impl SharedRestrictions {
    /// The file is named after the ID, because an account can have a file for each of its names. Programs that use the same
    /// account file meet beside it, and those that use different ones meet in the cluster's state folder.
    pub(super) fn of(account: AccountId, account_file: &Path, state_folder: Option<&Path>) -> Self {
        let name = format!("{account}.restrictions");
        let account_file = account_file.canonicalize().unwrap_or_else(|_| account_file.to_owned());
        let state_folder = state_folder.and_then(|folder| folder.canonicalize().ok());

        let mut paths = vec![account_file.with_file_name(&name)];
        paths.extend(state_folder.map(|folder| folder.join(&name)));
        paths.dedup();
        Self { paths, own: Journal::default() }
    }

    pub(super) fn into_paths(self) -> Vec<PathBuf> {
        self.paths
    }

    /// The restrictions that other programs have added, which this one must carry from now on.
    pub(super) fn take_new(&mut self) -> Option<Journal> {
        let mut new = Journal::default();
        for path in &self.paths {
            new.update_restrictions(
                &Journal::default(),
                &read(path).restrictions_beyond(&self.own),
            );
        }

        self.own.update_restrictions(&Journal::default(), &new);
        (new != Journal::default()).then_some(new)
    }

    /// Saves the restrictions that this program carries now, and keeps those that others have added.
    pub(super) fn save(&mut self, carried: Journal) -> io::Result<()> {
        if carried == self.own {
            return Ok(());
        }

        // One of the folders may be read-only, which must not keep the other from being written.
        let results = self.paths.iter().map(|path| update(path, &self.own, &carried));
        results.reduce(Result::or).transpose()?;
        self.own = carried;
        Ok(())
    }
}

fn update(path: &Path, before: &Journal, after: &Journal) -> io::Result<()> {
    let mut shared = read(path);
    shared.update_restrictions(before, after);

    if shared != Journal::default() {
        private_files::write(path, &JournalRecord::encode(&shared.notes()))
    } else if path.exists() {
        std::fs::remove_file(path)
    } else {
        Ok(())
    }
}

/// An unreadable file counts as empty. The restrictions are still on their server.
fn read(path: &Path) -> Journal {
    let notes = std::fs::read(path).ok().and_then(|bytes| JournalRecord::decode(&bytes));
    notes.into_iter().flatten().collect::<Journal>().into_unowned()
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
        std::os::unix::fs::symlink(elsewhere.join("moved.id"), state.join("ann.id")).unwrap();
        let paths =
            |file: PathBuf, state| SharedRestrictions::of(AccountId::new(1), &file, state).paths;

        let of_link = paths(state.join("ann.id"), Some(&state));
        let of_new_name = paths(state.join("anna.id"), Some(&state));
        let of_target = paths(elsewhere.join("moved.id"), None);
        std::fs::remove_dir_all(&root).unwrap();

        assert_eq!(of_link, [of_target, of_new_name].concat());
    }
}
