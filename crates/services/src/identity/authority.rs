//! Loads and deletes a server's copy of the authority's key.
//!
//! The authority is the cluster's own certificate authority, which signs the servers' certificates.
//! In a cluster with a roster (a list of servers that the servers manage themselves), every server
//! stores that key in its data folder.

use std::fs;
use std::path::{Path, PathBuf};

use chatty_core::types::roster::{RosterKey, StoredRoster};
use chatty_net::Authority;
use chatty_net::pki::PkiError;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::files::{self, FileError};

use crate::config::Config;
use crate::data_dir;

/// Why the authority could not be loaded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AuthorityError {
    #[error(transparent)]
    File(#[from] FileError),
    #[error("{}: {source}", file.display())]
    Invalid { file: PathBuf, source: PkiError },
}

/// Where the key is in a data folder.
pub fn key_file(data: &Path) -> PathBuf {
    data.join("authority.key")
}

/// Where the certificate is in a data folder that has the authority's key.
pub fn certificate_file(data: &Path) -> PathBuf {
    data.join("server.pem")
}

/// Loads the authority, or returns `None` if this server does not hold its key.
pub(crate) fn load(config: &Config) -> Result<Option<Authority>, AuthorityError> {
    let file = key_file(&config.data);
    if !files::exists(&file)? {
        return Ok(None);
    }

    let cert_pem = files::read(&config.authority)?;
    let key_pem = files::read(&file)?;
    let authority = Authority::load(&cert_pem, &key_pem);
    authority.map(Some).map_err(|source| AuthorityError::Invalid { file, source })
}

/// Whether this server was removed from its cluster and has begun to delete its keys.
pub fn was_removed(config: &Config) -> bool {
    let (Ok(Some(stored)), Ok(Some((_, disk)))) =
        (roster_file::read(&config.data), data_dir::owner(&config.data))
    else {
        return false;
    };
    stored.view.roster.member(disk).is_none() && !key_file(&config.data).exists()
}

/// Deletes every key of a removed server, and keeps its messages. It can be repeated.
pub(crate) fn delete_keys(config: &Config) -> Result<(), FileError> {
    let delete = |file: &Path| files::remove(file).map_err(FileError::new(file, "deleting"));

    // The authority's key goes first, so that `was_removed` finishes the job after a crash.
    delete(&key_file(&config.data))?;
    if let Some(stored) = roster_file::read(&config.data)? {
        // The roster's key signs join links, which are worth as much as the authority's key.
        // Overwrite it with a key that is derived from no secret.
        let key = RosterKey::derive(&[]);
        roster_file::write(&config.data, &StoredRoster { key, ..stored })?;
    }

    let entries = fs::read_dir(&config.data).map_err(FileError::new(&config.data, "reading"))?;
    for entry in entries.flatten() {
        let file = entry.path();
        if file.extension().is_some_and(|extension| extension == "key") {
            delete(&file)?;
        }
    }

    delete(&config.key)?;
    delete(&config.token_key)
}
