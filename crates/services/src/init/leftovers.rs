//! Checks that a folder has no leftovers of another cluster, before a new cluster is created in it.
//!
//! `init` keeps the files that it finds, so it would mistake such leftovers for the new cluster's.
//! Unrelated files in the folder do no harm.

use super::{InitError, Layout};

/// Checks that the folder has no `client.toml`, `token.key` or `servers` folder.
///
/// Call this only if the folder has no record (`cluster.toml`). `init` writes the record before
/// those three, so they can't be from an interrupted run.
///
/// # Errors
/// [`InitError::Foreign`]; nothing was changed.
pub(super) fn check(layout: &Layout) -> Result<(), InitError> {
    let paths = [layout.client(), layout.token_key(), layout.servers()];

    // Unlike `exists`, `symlink_metadata` also finds a symbolic link whose target is missing.
    match paths.into_iter().find(|path| path.symlink_metadata().is_ok()) {
        Some(file) => Err(InitError::Foreign { file, record: layout.record() }),
        None => Ok(()),
    }
}
