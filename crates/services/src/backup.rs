//! Backups: one file with all of a server's logs and attachments, in an order and format that
//! are independent of the database.
//!
//! ```text
//! "chatty backup 4\n"
//! records: u32 length (big-endian), postcard of a Record:
//!   Head, Setup, Piece of a log, …, File, FilePart and its bytes, …, End with the BLAKE3 of all bytes before it
//! ```
//!
//! A restore rebuilds derived data (timelines, names, digests). A backup is a snapshot: it has
//! everything that was durable when it began, except deleted messages, and nothing later.

mod attachments;
mod destination;
#[doc(hidden)]
pub mod folder;
mod format;
mod restore;
mod free_space;
pub(crate) mod offsite;
mod series;
pub(crate) mod schedule;
#[doc(hidden)]
pub mod setup;

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use chatty_core::event::{Event, Identity};
use chatty_core::id::{ClusterId, Generation, Log, ServerId, ServerName};
use chatty_core::store::redact::Redactor;
use chatty_core::store::{ChainVerifier, Query, Reader, Rows, Store, StoreError};
use chatty_core::types::file::Attachment;
use chatty_runtime::files::folder::FileFolder;
use chatty_runtime::inbox::DiskSnapshot;
use chatty_runtime::store::{self, FjallReader};
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::FileError;
use chatty_runtime::system::wall_clock::unix_ms;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::check::CheckError;
use crate::config::Config;
use crate::control::{self, ControlError};
use crate::data_dir::{self, DataDir};
use crate::identity::credentials;
use crate::init::InitError;
use format::RecordWriter;
use free_space::ReserveGuard;
use setup::Setup;

pub use destination::Destination;
pub use format::{Summary, verify, verify_from};
pub use restore::restore;
#[doc(hidden)]
pub use restore::{read_back, write_database};

/// The first bytes of a backup.
const MAGIC: &[u8; 16] = b"chatty backup 4\n";
/// The first bytes in the earlier formats, which have fewer kinds of record.
const OLDER_MAGIC: [&[u8; 16]; 3] =
    [b"chatty backup 1\n", b"chatty backup 2\n", b"chatty backup 3\n"];
/// About how many bytes of events one [`Record::Piece`] holds.
const PIECE_BYTES: usize = 256 * 1024;
/// How many chunks of a streamed backup may wait for their receiver.
const READ_AHEAD: usize = 4;

/// The server that a backup was taken from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// The cluster.
    pub cluster: ClusterId,
    /// The server's name.
    pub slot: ServerName,
    /// The ID of the server's data.
    pub server: ServerId,
}

/// One record of a backup file.
#[derive(Serialize, Deserialize)]
enum Record {
    Head {
        source: Source,
        taken_ms: u64,
        holders: Vec<(ServerName, ServerId, Generation)>,
    },
    /// Consecutive events of a log from number `base` on, and the log's hash chain at the last one.
    Piece {
        log: Log,
        base: u64,
        events: Vec<Arc<Event>>,
        chain: u64,
    },
    /// The backup could not be completed.
    Failed(String),
    /// The hash is over everything before this record's length.
    End {
        events: u64,
        hash: [u8; 32],
    },
    /// An attachment, whose parts follow in the order of [`Attachment::parts`].
    File {
        message: Identity,
        attachment: Box<Attachment>,
    },
    /// The bytes of the attachment's next part follow this record.
    FilePart,
    /// Stands for the attachment's remaining parts, which the server could not read.
    FileMissing,
    /// The [`Setup`] in JSON.
    Setup(String),
}

/// Why a backup or restore failed. Nothing was changed, unless the error says so.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// A file cannot be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// It is a pipe or a device, and a restore reads its backup twice.
    #[error("{}: a backup is restored from a regular file; save it to one first", file.display())]
    NotAFile {
        /// The given path.
        file: PathBuf,
    },
    /// The file is not a backup.
    #[error("{}: this is not a chatty backup", file.display())]
    NotABackup {
        /// The file.
        file: PathBuf,
    },
    /// The file is truncated.
    #[error("{}: the backup is truncated after {at} bytes; take another one", file.display())]
    Truncated {
        /// The file.
        file: PathBuf,
        /// Its length.
        at: u64,
    },
    /// The file is corrupt.
    #[error("{}: the backup is damaged before byte {at} ({what}); take another one", file.display())]
    Damaged {
        /// The file.
        file: PathBuf,
        /// The offset at which the damage was detected.
        at: u64,
        /// The check that failed.
        what: &'static str,
    },
    /// The server could not complete the backup.
    #[error("the server could not read all of its data: {0}")]
    Unfinished(String),
    /// The backup belongs to another cluster.
    #[error(
        "the backup belongs to cluster {backup}, but the certificate to {certificate}; use a backup of this cluster"
    )]
    OtherCluster {
        /// The backup's cluster.
        backup: ClusterId,
        /// The certificate's cluster.
        certificate: ClusterId,
    },
    /// The server belongs to another cluster than the folder that would issue its identity.
    #[error(
        "{}: this server belongs to cluster {of}, but the folder {} to {cluster}; pass the folder of the \
         server's own cluster with --dir", file.display(), dir.display()
    )]
    OtherFolder {
        /// The server's certificate.
        file: PathBuf,
        /// Its cluster.
        of: ClusterId,
        /// The given folder.
        dir: PathBuf,
        /// The cluster in it.
        cluster: ClusterId,
    },
    /// The certificate's identity was already used in the cluster.
    #[error(
        "the certificate belongs to server {server}, which the cluster already knows with different data; give \
         it a new identity first: chatty-server reissue --dir DIR {slot} (or restore with --dir DIR)"
    )]
    IdentityNotNew {
        /// The server's ID.
        server: ServerId,
        /// The server's name.
        slot: ServerName,
    },
    /// The server is in a roster, whose members get their data from each other.
    #[error(
        "{name} gets its data from the other servers, so it needs no backup: replace it with `chatty-server join \
         --replace {name}`. If all servers are lost, run `chatty-server recover --new-keys --from \
         BACKUP`, or without --new-keys if the backup has the keys"
    )]
    HasRoster {
        /// The server's name.
        name: ServerName,
    },
    /// The server has a fixed list.
    #[error(
        "this server does not have the authority's key; run `chatty-server adopt` once, or keep a copy of the cluster's folder"
    )]
    NoKeys,
    /// The data folder is not empty.
    #[error("{}: the data folder is not empty ({what}); restore into an empty one", data.display())]
    NotEmpty {
        /// The folder.
        data: PathBuf,
        /// An entry in it.
        what: String,
    },
    /// The new certificate was written to where the server does not look for it.
    #[error("the new certificate is in {}; copy it and its key to {}, then restore without --dir", issued.display(), wanted.display())]
    CertificateElsewhere {
        /// The path of the new certificate.
        issued: PathBuf,
        /// The path in the server's configuration.
        wanted: PathBuf,
    },
    /// The authority could not issue a certificate.
    #[error(transparent)]
    Init(#[from] InitError),
    /// Configuration, certificate or data folder cannot be used.
    #[error(transparent)]
    Check(#[from] CheckError),
    /// The running server refused.
    #[error(transparent)]
    Control(#[from] ControlError),
    /// The database failed.
    #[error("{}: {source}", data.display())]
    Store {
        /// The data folder.
        data: PathBuf,
        /// The database error.
        source: StoreError,
    },
}

/// Produces a backup on a blocking thread and streams its bytes. Dropping the receiver cancels it.
pub(crate) fn read(
    reader: FjallReader,
    folder: FileFolder,
    source: Source,
    setup: Setup,
    held: DiskSnapshot,
) -> mpsc::Receiver<Vec<u8>> {
    let (to, pieces) = mpsc::channel(READ_AHEAD);
    tokio::task::spawn_blocking(move || {
        produce(&reader, &folder, source, setup, &held, |bytes| to.blocking_send(bytes).is_ok());
    });
    pieces
}

/// Produces a backup. `take` receives its bytes and returns whether to continue.
fn produce(
    reader: &FjallReader,
    folder: &FileFolder,
    source: Source,
    setup: Setup,
    held: &DiskSnapshot,
    take: impl FnMut(Vec<u8>) -> bool,
) {
    let files = reader.files_within(&held.vector).map_err(|error| error.to_string());

    let mut to = RecordWriter::new(take, MAGIC);
    let holders = held
        .holders
        .iter()
        .map(|holder| (holder.slot.clone(), holder.server, holder.generation))
        .collect();
    to.put(&Record::Head { source, taken_ms: unix_ms(SystemTime::now()), holders });
    let setup_record = match serde_json::to_string(&setup) {
        Ok(json) => Record::Setup(json),
        Err(error) => Record::Failed(error.to_string()),
    };
    to.put(&setup_record);

    let written = files.and_then(|files| contents(reader, folder, held, files, &mut to));
    if let Err(cause) = written {
        tracing::error!("backup failed: {cause}");
        to.put(&Record::Failed(cause));
    }
}

/// Writes the logs, the attachments of the messages in `files`, and the last record. It stops early
/// without an error if the consumer wants no more.
fn contents<T: FnMut(Vec<u8>) -> bool>(
    reader: &FjallReader,
    folder: &FileFolder,
    held: &DiskSnapshot,
    files: Vec<Identity>,
    to: &mut RecordWriter<T>,
) -> Result<(), String> {
    let redactor = reader
        .with_view(|view| Redactor::new(view, &held.vector))
        .map_err(|error| error.to_string())?;

    let mut event_count = 0;
    for (log, upto) in held.vector.iter() {
        let mut walk = ChainVerifier::START;
        while walk.next <= upto {
            let base = walk.next;
            let query = Query::Events { log, from: base, to: upto, bytes_max: PIECE_BYTES };
            let entries = match reader.read(&query).map_err(|error| error.to_string())? {
                Rows::Events(entries) if !entries.is_empty() => entries,
                Rows::Failed(reason) => return Err(reason),
                _ => return Err(format!("event {base} of log {log} is missing")),
            };
            if !entries.iter().all(|entry| walk.verify(entry)) {
                return Err(format!(
                    "event {} of log {log} does not match its hash chain",
                    walk.next
                ));
            }

            let events = reader
                .with_view(|view| {
                    entries.into_iter().map(|entry| redactor.redact(view, entry)).collect()
                })
                .map_err(|error| error.to_string())?;
            if !to.put(&Record::Piece { log, base, events, chain: walk.chain }) {
                return Ok(());
            }
            event_count += walk.next - base;
        }
    }

    for message in files {
        if !attachments::back_up(reader, folder, message, to)? {
            return Ok(());
        }
    }
    to.end(event_count);
    Ok(())
}

/// Writes a backup of a server, running or not, to a file or a stream. An existing file is replaced
/// only by a complete backup.
///
/// # Errors
/// See [`BackupError`].
pub fn backup(config: &Config, out: &Destination, with_keys: bool) -> Result<Summary, BackupError> {
    out.spare_files_of(config)?;
    match control::backup(config, with_keys) {
        Ok(mut bytes) => out.save(|to| {
            let mut to = ReserveGuard::new(config, out, to);
            io::copy(&mut bytes, &mut to).map(drop)
        }),
        Err(ControlError::NotRunning { .. }) => backup_stopped(config, out, with_keys),
        Err(error) => Err(error.into()),
    }
}

/// Backs up a server that is not running, by opening its database directly.
fn backup_stopped(
    config: &Config,
    out: &Destination,
    with_keys: bool,
) -> Result<Summary, BackupError> {
    let credentials = credentials::load(config).map_err(CheckError::from)?;
    let broken = |source| BackupError::Store { data: config.data.clone(), source };

    // Check first, because opening would create the folder, and a restore would then find it not
    // empty.
    store::check_readable(&data_dir::database(&config.data)).map_err(broken)?;

    let data = DataDir::open(&config.data, &credentials.identity).map_err(CheckError::from)?;
    let opened = as_owner_of(&config.data, || store::open_to_read(&data.database()));
    let mut store = opened.map_err(broken)?;
    let loaded = store.load().map_err(broken)?;
    let held = DiskSnapshot {
        vector: Arc::new(loaded.logs.iter().map(|log| (log.log, log.upto)).collect()),
        holders: loaded.slots,
    };
    let setup = Setup::of(config, with_keys)?;

    let source = Source {
        cluster: credentials.identity.cluster,
        slot: credentials.identity.slot,
        server: credentials.identity.server,
    };

    out.save(|to| {
        let mut to = ReserveGuard::new(config, out, to);
        let mut written = Ok(());
        let folder = FileFolder::in_data_folder(&config.data);
        produce(&store.reader(), &folder, source, setup, &held, |bytes| {
            written = to.write_all(&bytes);
            written.is_ok()
        });
        written
    })
}

#[cfg(test)]
mod tests;
