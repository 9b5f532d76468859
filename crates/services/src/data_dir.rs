//! A server's data folder. One process uses it at a time, and it permanently belongs to one server
//! ID.
//!
//! The folder contains:
//!
//! - `lock`, which is held while a server runs.
//! - `identity.toml`, which records the cluster, the server and the layout version.
//! - `db`, the database. These first three are created at the first start.
//! - Two copies of the roster, the numbered list of the cluster's servers ([`roster_file`]). A
//!   server with a fixed list in `server.toml` has none.
//! - `files`, the attachments.
//! - `search`, the search index, which can be deleted.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use chatty_core::id::{ClusterId, ServerId};
use chatty_core::store::{Batch, Committed, LoadedState, Store, StoreError};
use chatty_core::types::roster::StoredRoster;
use chatty_net::Identity;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use serde::{Deserialize, Serialize};

use crate::config::{ConfigError, from_toml};

/// The layout of a folder whose server has a fixed list.
const FIXED_FORMAT: u32 = 1;
/// The layout of a folder with a roster. Older versions refuse it, since they would go by the list
/// in `server.toml`.
const FORMAT: u32 = 2;

/// Why a data folder cannot be used. Nothing in it was changed.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// Another process uses it.
    #[error("{}: another process uses this data folder; is the server running already?", dir.display())]
    InUse {
        /// The folder.
        dir: PathBuf,
    },
    /// It holds the data of another server.
    #[error(
        "{}: the data belongs to server {held}, but the certificate to {}; restore the previous certificate and key \
         (`reissue` keeps them in the cluster's folder, as servers/{}/server.N.pem and server.N.key, where N \
         is 0 for the first), or empty the folder and let the server fetch its data from the others",
        dir.display(), certificate.server, certificate.slot
    )]
    OtherServer {
        /// The folder.
        dir: PathBuf,
        /// The server that the data belongs to.
        held: ServerId,
        /// The identity in the certificate.
        certificate: Identity,
    },
    /// It holds the data of another cluster.
    #[error(
        "{}: the data belongs to cluster {held}, but the certificate to {certificate}; restore that cluster's \
         certificate, or set `data` to another folder", dir.display()
    )]
    OtherCluster {
        /// The folder.
        dir: PathBuf,
        /// The cluster that the data belongs to.
        held: ClusterId,
        /// The cluster in the certificate.
        certificate: ClusterId,
    },
    /// There is a database but no identity file.
    #[error("{}: there is data but no identity.toml; restore it from the backup", dir.display())]
    NoIdentity {
        /// The folder.
        dir: PathBuf,
    },
    /// The folder had a roster, and both copies are gone.
    #[error(
        "{}: the server list (roster.1 and roster.2) is missing; add this server again with `chatty-server join`",
        dir.display()
    )]
    NoRoster {
        /// The folder.
        dir: PathBuf,
    },
    /// The folder has a layout that this version does not know.
    #[error("{}: the data has format {held}, this version reads format {FORMAT}; upgrade chatty-server", dir.display())]
    Format {
        /// The folder.
        dir: PathBuf,
        /// The format that was found.
        held: u32,
    },
    /// A file in it cannot be used.
    #[error(transparent)]
    File(#[from] FileError),
    /// `identity.toml` does not parse.
    #[error(transparent)]
    Content(#[from] ConfigError),
}

/// The content of `identity.toml`.
#[derive(Serialize, Deserialize)]
struct IdentityFile {
    format: u32,
    cluster: ClusterId,
    server: ServerId,
}

impl IdentityFile {
    fn read(dir: &Path) -> Result<Self, DataDirError> {
        let file = dir.join("identity.toml");
        Ok(from_toml(&file, &files::read(&file)?)?)
    }

    fn write(&self, dir: &Path) -> Result<(), FileError> {
        let text = toml::to_string(self).unwrap_or_default();
        files::write(&dir.join("identity.toml"), &text, Readable::ByAll)
    }
}

/// A data folder in use by this process, until dropped.
#[derive(Debug)]
pub struct DataDir {
    dir: PathBuf,
    _lock: File,
}

impl DataDir {
    /// Locks the folder for this process, creating it if needed.
    ///
    /// # Errors
    /// See [`DataDirError`].
    pub fn open(dir: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        as_owner_of(dir, || Self::take(dir, identity))
    }

    fn take(dir: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        check_identity(dir, identity)?;
        files::create_folder(dir, Readable::ByOwner)?;
        let path = dir.join("lock");
        let opened = File::options().create(true).truncate(false).write(true).open(&path);
        let lock = opened.map_err(FileError::new(&path, "opening"))?;
        try_lock(dir, &lock)?;
        check_permissions(&database(dir))?;

        // Check again under the lock, since the folder may have changed.
        if check_identity(dir, identity)? == Contents::Nothing {
            let Identity { cluster, server, .. } = *identity;
            IdentityFile { format: FIXED_FORMAT, cluster, server }.write(dir)?;
        }
        Ok(Self { dir: dir.to_owned(), _lock: lock })
    }

    /// Like [`Self::open`], but first makes this identity the owner of the folder, whoever its
    /// data belonged to.
    ///
    /// # Errors
    /// See [`DataDirError`].
    #[doc(hidden)]
    pub fn reassign(dir: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        check_free(dir)?;
        let Identity { cluster, server, .. } = *identity;
        IdentityFile { format: FORMAT, cluster, server }.write(dir)?;
        Self::open(dir, identity)
    }

    /// Where the database is.
    pub fn database(&self) -> PathBuf {
        database(&self.dir)
    }

    /// Reads the roster, if there is one, and repairs a damaged or outdated copy.
    ///
    /// # Errors
    /// The folder had a roster, but it is gone or unreadable.
    pub fn roster(&self) -> Result<Option<Arc<StoredRoster>>, DataDirError> {
        let state = roster_file::read(&self.dir)?;
        match &state {
            // A full disk must not keep the server from starting.
            Some(state) => {
                self.save_roster(state).unwrap_or_else(|error| tracing::warn!("{error}"))
            }
            None if IdentityFile::read(&self.dir)?.format == FORMAT => {
                return Err(DataDirError::NoRoster { dir: self.dir.clone() });
            }
            None => {}
        }
        Ok(state.map(Arc::new))
    }

    /// Stores a roster durably.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn save_roster(&self, state: &StoredRoster) -> Result<(), DataDirError> {
        save_roster(&self.dir, state)
    }

    /// Wraps the folder's database, so that it also stores the rosters in its batches.
    pub(crate) fn with_rosters<S>(&self, database: S) -> RosterStore<S> {
        RosterStore { dir: self.dir.clone(), database }
    }
}

/// Writes the roster, and then raises the folder's format to the one that requires a roster. Until
/// that last step, the server has neither used nor announced the roster.
fn save_roster(dir: &Path, state: &StoredRoster) -> Result<(), DataDirError> {
    as_owner_of(dir, || {
        roster_file::write(dir, state)?;
        let held = IdentityFile::read(dir)?;
        if held.format != FORMAT {
            IdentityFile { format: FORMAT, ..held }.write(dir)?;
        }
        Ok(())
    })
}

/// A database that syncs a batch's roster before the rest of it.
pub(crate) struct RosterStore<S> {
    dir: PathBuf,
    database: S,
}

impl<S: Store> Store for RosterStore<S> {
    type Reader = S::Reader;

    fn load(&mut self) -> Result<LoadedState, StoreError> {
        let roster =
            roster_file::read(&self.dir).map_err(|error| StoreError::Io(error.to_string()))?;
        Ok(LoadedState { roster: roster.map(Arc::new), ..self.database.load()? })
    }

    fn commit(&mut self, batch: &Batch) -> Result<Committed, StoreError> {
        if let Some(state) = &batch.roster {
            save_roster(&self.dir, state).map_err(|error| StoreError::Io(error.to_string()))?;
        }
        self.database.commit(batch)
    }

    fn check_space(&self) -> Result<(), String> {
        self.database.check_space()
    }

    fn release_memory(&self) {
        self.database.release_memory();
    }

    fn reader(&self) -> Self::Reader {
        self.database.reader()
    }
}

/// The cluster and server that a folder's data belongs to, if it has any.
///
/// # Errors
/// `identity.toml` is unreadable.
#[doc(hidden)]
pub fn owner(dir: &Path) -> Result<Option<(ClusterId, ServerId)>, DataDirError> {
    if !files::exists(&dir.join("identity.toml"))? {
        return Ok(None);
    }
    IdentityFile::read(dir).map(|held| Some((held.cluster, held.server)))
}

/// Where the database is in a data folder.
pub fn database(dir: &Path) -> PathBuf {
    dir.join("db")
}

/// Where the search index is in a data folder.
pub fn search_index(dir: &Path) -> PathBuf {
    dir.join("search")
}

/// Checks that a server with this identity could open the folder now. Changes nothing.
///
/// # Errors
/// See [`DataDirError`].
pub fn check(dir: &Path, identity: &Identity) -> Result<(), DataDirError> {
    check_free(dir)?;
    check_owner(dir, identity)?;
    Ok(as_owner_of(dir, || check_permissions(&database(dir)))?)
}

/// Checks that this user can write every file. Otherwise a backup that root copied back would lock
/// the service out, and the database would report a failing disk.
fn check_permissions(folder: &Path) -> Result<(), FileError> {
    let forbidden = |error: &io::Error| error.kind() == io::ErrorKind::PermissionDenied;
    let entries = match fs::read_dir(folder) {
        Err(error) if forbidden(&error) => return Err(FileError::new(folder, "reading")(error)),
        // The database reports other errors.
        entries => entries.into_iter().flatten().flatten(),
    };

    for path in entries.map(|entry| entry.path()) {
        if path.is_dir() {
            check_permissions(&path)?;
        } else if let Err(error) = File::options().read(true).write(true).open(&path)
            && forbidden(&error)
        {
            return Err(FileError::new(&path, "opening")(error));
        }
    }
    Ok(())
}

/// Checks that the data belongs to this identity, even if it is in use. Changes nothing.
///
/// # Errors
/// See [`DataDirError`].
pub(crate) fn check_owner(dir: &Path, identity: &Identity) -> Result<(), DataDirError> {
    check_identity(dir, identity).map(|_| ())
}

/// Whether data exists and belongs to this identity. Changes nothing.
pub(crate) fn has_data_of(dir: &Path, identity: &Identity) -> bool {
    database(dir).exists() && check_identity(dir, identity).is_ok_and(|held| held == Contents::Ours)
}

/// Checks that no process is using the folder. Changes nothing.
///
/// # Errors
/// [`DataDirError::InUse`], or an I/O error.
pub fn check_free(dir: &Path) -> Result<(), DataDirError> {
    let path = dir.join("lock");
    match File::options().write(true).open(&path) {
        Ok(lock) => try_lock(dir, &lock)?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(FileError::new(&path, "opening")(error).into()),
    }
    Ok(())
}

/// What a usable data folder holds.
#[derive(PartialEq, Eq)]
enum Contents {
    /// It has neither an identity file nor a database.
    Nothing,
    /// Its identity file matches this server.
    Ours,
}

/// Checks that the folder is unused, or belongs to this identity and has a known layout.
fn check_identity(dir: &Path, identity: &Identity) -> Result<Contents, DataDirError> {
    let file = dir.join("identity.toml");
    let text = match fs::read_to_string(&file) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            if database(dir).exists() {
                return Err(DataDirError::NoIdentity { dir: dir.to_owned() });
            }
            return Ok(Contents::Nothing);
        }
        Err(error) => return Err(FileError::new(&file, "reading")(error).into()),
    };

    let held: IdentityFile = from_toml(&file, &text)?;
    let dir = dir.to_owned();
    if !(FIXED_FORMAT..=FORMAT).contains(&held.format) {
        return Err(DataDirError::Format { dir, held: held.format });
    }

    if held.cluster != identity.cluster {
        let certificate = identity.cluster;
        return Err(DataDirError::OtherCluster { dir, held: held.cluster, certificate });
    }
    if held.server != identity.server {
        let certificate = identity.clone();
        return Err(DataDirError::OtherServer { dir, held: held.server, certificate });
    }
    Ok(Contents::Ours)
}

fn try_lock(dir: &Path, lock: &File) -> Result<(), DataDirError> {
    lock.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => DataDirError::InUse { dir: dir.to_owned() },
        TryLockError::Error(error) => FileError::new(&dir.join("lock"), "locking")(error).into(),
    })
}

#[cfg(test)]
mod tests {
    use chatty_core::id::ServerName;
    use chatty_core::types::roster::{ClusterView, Member, Roster, RosterKey, Stage};
    use tempfile::TempDir;

    use super::*;

    #[test]
    fn a_roster_raises_the_format_and_must_then_be_there() {
        let cluster = ClusterId::new(1);
        let server = ServerId::new(5);
        let identity =
            Identity { cluster, slot: ServerName::new("s1").unwrap(), generation: 0, server };
        let folder = TempDir::new().unwrap();
        let format = || IdentityFile::read(folder.path()).unwrap().format;
        let data = DataDir::open(folder.path(), &identity).unwrap();
        assert_eq!((data.roster().unwrap(), format()), (None, 1), "releases still open it");

        let name = identity.slot.clone();
        let first_address = "old:1".into();
        let member =
            Member { name, generation: 0, disk: server, stage: Stage::Full, first_address };
        let view = ClusterView::of(Roster::first(vec![member], None));
        let state = StoredRoster::new(RosterKey::derive(b"key"), view);
        let copies = roster_file::paths(folder.path());
        data.save_roster(&state).unwrap();
        fs::remove_file(&copies[0]).unwrap();
        assert_eq!((data.roster().unwrap(), format()), (Some(Arc::new(state)), 2));

        copies.iter().for_each(|restored| fs::remove_file(restored).unwrap());
        assert!(matches!(data.roster(), Err(DataDirError::NoRoster { .. })));
    }

    #[test]
    fn identity_mismatch_says_where_the_old_certificate_is() {
        let identity = |generation, server| Identity {
            cluster: ClusterId::new(1),
            slot: ServerName::new("s2").unwrap(),
            generation,
            server: ServerId::new(server),
        };
        let former = identity(0, 5);
        let new = identity(1, 6);
        let folder = TempDir::new().unwrap();
        drop(DataDir::open(folder.path(), &former).unwrap());

        let error = check(folder.path(), &new).unwrap_err().to_string();

        let location = "as servers/s2/server.N.pem and server.N.key, where N is 0 for the first";
        let both = format!("to server {}, but the certificate to {};", former.server, new.server);
        assert!(error.contains(location) && error.contains(&both), "{error}");
    }
}
