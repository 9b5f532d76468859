//! Opens and checks a server's data folder. One process uses the folder at a time, and its data
//! belongs to one server ID. Opening compares that ID with the [`Identity`] in the server's
//! certificate, so that a server never starts on another server's data.
//!
//! The folder contains:
//!
//! - `lock`, which is held while a server runs.
//! - `identity.toml`, which records the cluster, the server and the folder's format number.
//! - `db`, the database. These first three are created at the first start.
//! - Two copies of the roster, the numbered list of the cluster's servers ([`roster_file`]). A
//!   server with a fixed list in `server.toml` has none.
//! - `files`, the attachments.
//! - `search`, the search index, which can be deleted.
//! - `read-positions`, a copy of the read positions that are not in the database yet.
//!
//! Root may run commands on a folder that belongs to the server's user. `as_owner_of` then accesses
//! the files as that user, so that the server can still use them afterwards.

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

/// The format of a folder without a roster, whose server uses the fixed list in `server.toml`.
/// Every folder that [`DataDir::open`] creates starts with this format.
const FIXED_LIST_FORMAT: u32 = 1;
/// The format of a folder with a roster, and the newest format. Versions that know no rosters
/// refuse it, which stops them from using the list in `server.toml` instead.
const ROSTER_FORMAT: u32 = 2;

/// Why a data folder cannot be used. Nothing in it was changed.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// Another process uses the folder.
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
    /// The folder holds the data of another server.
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
    /// The folder holds the data of another cluster.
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
    /// The folder has a format that this version does not know.
    #[error("{}: the data has format {held}, this version reads format {ROSTER_FORMAT}; upgrade chatty-server", dir.display())]
    Format {
        /// The folder.
        dir: PathBuf,
        /// The format that was found.
        held: u32,
    },
    /// A file in the folder cannot be used.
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
    /// The open `lock` file. Closing it releases the lock.
    _lock: File,
}

impl DataDir {
    /// Locks the folder for this process, and checks that its data belongs to `identity`. A folder
    /// that is missing or unused is set up for that identity.
    ///
    /// # Errors
    /// See [`DataDirError`].
    pub fn open(dir: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        as_owner_of(dir, || Self::lock_and_check(dir, identity))
    }

    /// The body of [`Self::open`].
    fn lock_and_check(dir: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        // Check before anything is created, so that another server's folder stays untouched.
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
            IdentityFile { format: FIXED_LIST_FORMAT, cluster, server }.write(dir)?;
        }
        Ok(Self { dir: dir.to_owned(), _lock: lock })
    }

    /// Like [`Self::open`], but first records that the folder's data belongs to `identity`,
    /// whichever server it belonged to before. From then on, the folder requires a roster.
    ///
    /// # Errors
    /// See [`DataDirError`].
    #[doc(hidden)]
    pub fn reassign(dir: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        check_free(dir)?;
        let Identity { cluster, server, .. } = *identity;
        IdentityFile { format: ROSTER_FORMAT, cluster, server }.write(dir)?;
        Self::open(dir, identity)
    }

    /// Where the database is.
    pub fn database(&self) -> PathBuf {
        database(&self.dir)
    }

    /// Reads the roster, and repairs a damaged or outdated copy of it. Returns `None` if the server
    /// uses a fixed list.
    ///
    /// # Errors
    /// The folder had a roster, but it is gone or unreadable.
    pub fn roster(&self) -> Result<Option<Arc<StoredRoster>>, DataDirError> {
        let Some(roster) = roster_file::read(&self.dir)? else {
            if IdentityFile::read(&self.dir)?.format == ROSTER_FORMAT {
                return Err(DataDirError::NoRoster { dir: self.dir.clone() });
            }
            return Ok(None);
        };

        // Saving the roster repairs its copies. A failure is only logged, because a full disk must
        // not keep the server from starting.
        if let Err(error) = self.save_roster(&roster) {
            tracing::warn!("{error}");
        }
        Ok(Some(Arc::new(roster)))
    }

    /// Stores a roster durably.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn save_roster(&self, roster: &StoredRoster) -> Result<(), DataDirError> {
        save_roster(&self.dir, roster)
    }

    /// Wraps the folder's database in a store that also loads and saves the roster.
    pub(crate) fn with_rosters<S>(&self, database: S) -> RosterStore<S> {
        RosterStore { dir: self.dir.clone(), database }
    }
}

/// Writes the roster, and then raises the folder to [`ROSTER_FORMAT`]. A crash between the two
/// steps does no harm: until both are done, the server neither uses nor announces the roster.
fn save_roster(dir: &Path, roster: &StoredRoster) -> Result<(), DataDirError> {
    as_owner_of(dir, || {
        roster_file::write(dir, roster)?;
        let recorded = IdentityFile::read(dir)?;
        if recorded.format != ROSTER_FORMAT {
            IdentityFile { format: ROSTER_FORMAT, ..recorded }.write(dir)?;
        }
        Ok(())
    })
}

/// A [`Store`] that adds the roster's files to a database. If a batch of writes has a new roster,
/// that is synced to its files first. The database then commits the batch.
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
        if let Some(roster) = &batch.roster {
            save_roster(&self.dir, roster).map_err(|error| StoreError::Io(error.to_string()))?;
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

/// The cluster and the server that a folder's data belongs to. `None` if the folder has no
/// `identity.toml`.
///
/// # Errors
/// `identity.toml` is unreadable.
#[doc(hidden)]
pub fn owner(dir: &Path) -> Result<Option<(ClusterId, ServerId)>, DataDirError> {
    if !files::exists(&dir.join("identity.toml"))? {
        return Ok(None);
    }
    IdentityFile::read(dir).map(|recorded| Some((recorded.cluster, recorded.server)))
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

/// Checks that this user can read and write every file in `folder` and below it.
///
/// Files that root has copied back from a backup may be inaccessible to the server. Without this
/// check, the database would report that as a failing disk.
fn check_permissions(folder: &Path) -> Result<(), FileError> {
    // Only missing permissions count here. The database reports all other errors itself.
    let is_denied = |error: &io::Error| error.kind() == io::ErrorKind::PermissionDenied;
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if is_denied(&error) => return Err(FileError::new(folder, "reading")(error)),
        Err(_) => return Ok(()),
    };

    for path in entries.flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            check_permissions(&path)?;
        } else if let Err(error) = File::options().read(true).write(true).open(&path)
            && is_denied(&error)
        {
            return Err(FileError::new(&path, "opening")(error));
        }
    }
    Ok(())
}

/// Checks that the folder is unused, or that its data belongs to `identity`. This works even while
/// a server is running there, and changes nothing.
///
/// # Errors
/// See [`DataDirError`].
pub(crate) fn check_owner(dir: &Path, identity: &Identity) -> Result<(), DataDirError> {
    check_identity(dir, identity).map(|_| ())
}

/// Whether the folder has a database that belongs to `identity`. Changes nothing.
pub(crate) fn has_data_of(dir: &Path, identity: &Identity) -> bool {
    database(dir).exists()
        && check_identity(dir, identity).is_ok_and(|contents| contents == Contents::Ours)
}

/// Checks that no process is using the folder. Changes nothing.
///
/// # Errors
/// [`DataDirError::InUse`], or an I/O error.
pub fn check_free(dir: &Path) -> Result<(), DataDirError> {
    let path = dir.join("lock");
    match File::options().write(true).open(&path) {
        // The lock is released again at once, when the file is dropped.
        Ok(lock) => try_lock(dir, &lock)?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(FileError::new(&path, "opening")(error).into()),
    }
    Ok(())
}

/// What a usable data folder holds.
#[derive(PartialEq, Eq)]
enum Contents {
    /// The folder has neither an identity file nor a database.
    Nothing,
    /// The folder's identity file matches this server.
    Ours,
}

/// Checks that the folder is unused, or belongs to this identity and has a known format.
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

    let recorded: IdentityFile = from_toml(&file, &text)?;
    let dir = dir.to_owned();
    if !(FIXED_LIST_FORMAT..=ROSTER_FORMAT).contains(&recorded.format) {
        return Err(DataDirError::Format { dir, held: recorded.format });
    }

    if recorded.cluster != identity.cluster {
        let certificate = identity.cluster;
        return Err(DataDirError::OtherCluster { dir, held: recorded.cluster, certificate });
    }
    if recorded.server != identity.server {
        let certificate = identity.clone();
        return Err(DataDirError::OtherServer { dir, held: recorded.server, certificate });
    }
    Ok(Contents::Ours)
}

/// Locks `lock`, the open lock file of the folder `dir`, without waiting. The lock lasts until the
/// file is closed.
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
        assert_eq!(
            (data.roster().unwrap(), format()),
            (None, 1),
            "older releases can still open it"
        );

        let name = identity.slot.clone();
        let first_address = "old:1".into();
        let member =
            Member { name, generation: 0, disk: server, stage: Stage::Full, first_address };
        let view = ClusterView::of(Roster::first(vec![member], None));
        let roster = StoredRoster::new(RosterKey::derive(b"key"), view);
        let copies = roster_file::paths(folder.path());
        data.save_roster(&roster).unwrap();
        fs::remove_file(&copies[0]).unwrap();
        assert_eq!((data.roster().unwrap(), format()), (Some(Arc::new(roster)), 2));

        // Reading has restored the deleted copy, so there are two to delete.
        copies.iter().for_each(|copy| fs::remove_file(copy).unwrap());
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
        let both_ids =
            format!("to server {}, but the certificate to {};", former.server, new.server);
        assert!(error.contains(location) && error.contains(&both_ids), "{error}");
    }
}
