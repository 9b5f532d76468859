//! Loads a server's copy of the authority's key, and deletes all the keys of a removed server.
//!
//! The authority is the cluster's own certificate authority, which signs the servers' certificates.
//! In a cluster with a roster (a list of servers that the servers manage themselves), every server
//! stores the authority's key in its data folder, so that any of them can admit a new server. A
//! server that has been removed from the roster must not keep that power.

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
    /// The authority's key or certificate can't be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The key in `file` and the authority's certificate don't make a valid authority.
    #[error("{}: {source}", file.display())]
    Invalid { file: PathBuf, source: PkiError },
}

/// The path of the authority's key in the data folder `data`.
pub fn key_file(data: &Path) -> PathBuf {
    data.join("authority.key")
}

/// The path of the server's own certificate in the data folder `data`. Only a server that holds the
/// authority's key keeps its certificate there. Any other uses the path in its configuration.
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

/// Whether this server was removed from its cluster and has begun to delete its keys. Returns
/// `false` if the data folder has no readable roster or identity.
pub fn was_removed(config: &Config) -> bool {
    let stored_roster = roster_file::read(&config.data);
    // These are the IDs of the cluster and of the server that the data folder belongs to.
    let folder_ids = data_dir::owner(&config.data);
    let Ok(Some(stored)) = stored_roster else { return false };
    let Ok(Some((_, own_id))) = folder_ids else { return false };

    let is_member = stored.view.roster.member(own_id).is_some();
    !is_member && !key_file(&config.data).exists()
}

/// Deletes every key of a removed server, and keeps its messages. Calling this again does no harm.
pub(crate) fn delete_keys(config: &Config) -> Result<(), FileError> {
    let delete = |file: &Path| files::remove(file).map_err(FileError::new(file, "deleting"));

    // The authority's key goes first, because that makes `was_removed` true. After a crash, the
    // next start then calls this function again.
    delete(&key_file(&config.data))?;

    if let Some(stored) = roster_file::read(&config.data)? {
        // The roster's file holds the key that signs join links, and so can admit servers too. The
        // roster must stay, so replace only that key, with one that is derived from no secret.
        let key = RosterKey::derive(&[]);
        roster_file::write(&config.data, &StoredRoster { key, ..stored })?;
    }

    // Delete the other keys in the data folder, such as those of the web app's certificates.
    let entries = fs::read_dir(&config.data).map_err(FileError::new(&config.data, "reading"))?;
    for entry in entries.flatten() {
        let file = entry.path();
        if file.extension().is_some_and(|extension| extension == "key") {
            delete(&file)?;
        }
    }

    // The server's own key and the key of the session tokens may be outside the data folder.
    delete(&config.key)?;
    delete(&config.token_key)
}
