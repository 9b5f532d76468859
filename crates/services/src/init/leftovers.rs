//! Checks a folder before a cluster is created in it. Unrelated files are left alone, but leftovers
//! of another cluster would be mistaken for the new one's.

use super::{InitError, Layout};

/// Checks that the folder has no such leftovers. An interrupted `init` never leaves these files
/// without the record.
///
/// # Errors
/// [`InitError::Foreign`]; nothing was changed.
pub(super) fn check(layout: &Layout) -> Result<(), InitError> {
    let files = [layout.client(), layout.token_key(), layout.servers()];
    match files.into_iter().find(|file| file.symlink_metadata().is_ok()) {
        Some(file) => Err(InitError::Foreign { file, record: layout.record() }),
        None => Ok(()),
    }
}
