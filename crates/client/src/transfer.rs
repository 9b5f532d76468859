//! Uploads and downloads the bytes of a message's file, and continues on another server if one
//! fails.
//!
//! A transfer is a method call on [`FileServers`], which a session provides. It needs a *file
//! ticket*: a signed string that permits access to one message's file on every server.
//! [`Chat::upload`](crate::Chat::upload) and [`Chat::download`](crate::Chat::download) also take
//! care of the message and the ticket.
//!
//! A file travels in *pieces* of 512 KiB, and a transfer holds only a few of them in memory. Each
//! transfer has its own connection. To cancel a transfer, drop its future.

mod connection;
mod download;
mod failover;
mod source;
mod upload;

use std::io;
use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::id::ServerName;
use chatty_protocol::wire::transfer::TransferRefusal;

use crate::driver::dial::DialTarget;
pub use source::Source;

/// How long a transfer keeps trying without progress, unless another limit is set.
const DEFAULT_PATIENCE: Duration = Duration::from_mins(1);

/// The servers that a session knows, starting with its current one. Transfers don't borrow the
/// session, so they can run in their own tasks.
#[derive(Clone)]
pub struct FileServers {
    /// Each server's name and how to dial it, in the order in which they are tried.
    targets: Vec<(ServerName, DialTarget)>,
    /// How long to wait for QUIC before also trying TCP.
    head_start: Duration,
    /// How long a transfer keeps trying without progress. `Duration::MAX` means forever.
    patience: Duration,
}

impl FileServers {
    pub(crate) const fn new(targets: Vec<(ServerName, DialTarget)>, head_start: Duration) -> Self {
        Self { targets, head_start, patience: DEFAULT_PATIENCE }
    }

    /// Sets how long a transfer keeps trying without progress. It always tries each server once.
    /// With [`Duration::MAX`], it waits for servers indefinitely.
    #[must_use]
    pub fn with_patience(self, timeout: Duration) -> Self {
        Self { patience: timeout, ..self }
    }

    fn waits_indefinitely(&self) -> bool {
        self.patience == Duration::MAX
    }
}

/// How far a transfer has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// How many bytes have arrived. An upload counts the bytes on its current server, so the number
    /// can fall after a failover. Once it equals `total`, the upload waits for replication.
    pub bytes: u64,
    /// The file's size in bytes.
    pub total: u64,
}

/// The result of an upload.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Uploaded {
    /// The server on which the upload finished.
    pub server: ServerName,
    /// How many servers are known to have the whole file on disk.
    pub replicas: u16,
    /// How many bytes were sent, including those that were repeated after a failover.
    pub sent_bytes: u64,
    /// Whether the file is replicated. This is `false` only if the server is at a site (a location)
    /// that has no voters. That server has stored the file, and passes it on when it can.
    pub is_replicated: bool,
}

/// Why a transfer failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TransferFailure {
    /// A request about the file's message failed.
    #[error(transparent)]
    Request(#[from] Failure),
    /// The servers refused the transfer.
    #[error("{0}")]
    Refused(TransferRefusal),
    /// No server made progress in time. The text lists each server's problem.
    #[error("no server can transfer the file: {0}")]
    NoServer(String),
    /// A server has stored the whole file, but a majority did not in time. The servers keep trying
    /// to replicate it. The text lists each server's problem.
    #[error("the file is stored, but not on a majority of the servers yet: {0}")]
    NotReplicated(String),
    /// The local file can't be read.
    #[error("can't read the file: {0}")]
    Read(io::Error),
    /// The destination can't be written.
    #[error("can't write the file: {0}")]
    Write(io::Error),
}

/// Runs blocking work, such as disk access, on a thread where it doesn't hold up async tasks. A
/// panic in `work` becomes an I/O error.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await?
}
