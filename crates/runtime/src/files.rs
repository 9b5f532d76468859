//! Attachments: storing them, serving them, and fetching them from other servers.
//!
//! The core decides who may transfer a file, and keeps the ledger of who holds what. This module
//! moves the bytes, on its own low-priority threads.
//!
//! - `folder`: the files on disk
//! - `stored_file`: verified reads and writes of one file
//! - `transfer`: what a ticket's holder can do
//! - `images`: profile photos and custom emoji
//! - `spool`: an upload whose hash is not known yet
//! - `fetcher`: fetching what this server lacks
//! - `scrub`: checking the stored files
//! - `cleanup`: deleting the files of deleted and expired messages

mod cleanup;
mod fetcher;
pub mod folder;
mod images;
mod scrub;
mod spool;
mod stored_file;
mod transfer;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::replica::Replica;
use chatty_core::store::StoreError;
use chatty_core::store::files::{FileLookup, look_up};
use chatty_core::token::TokenKey;
use chatty_core::types::file::Attachment;
use chatty_net::Endpoint;
use tokio::runtime::{Handle, Runtime};
use tokio::sync::{mpsc, watch};

use crate::inbox::InboxSender;
use crate::links::Gates;
use crate::store::FjallReader;
use folder::{Completeness, FileFolder};
use stored_file::{FileContext, StoredFile};

pub use spool::Spool;
pub use transfer::Transfer;

/// Threads for the connections of transfers, and for their disk I/O and hashing.
const NETWORK_THREADS: usize = 1;
const DISK_THREADS: usize = 8;
/// The `nice` value of those threads, so that they don't delay messages.
const THREADS_NICE: i32 = 10;
/// On shutdown, how long those threads have to finish.
const SHUTDOWN_LIMIT: Duration = Duration::from_secs(1);
/// How many recently used files stay open. Reopening a partial one reads all of it.
const OPEN_FILES_MAX: usize = 64;
/// How many readers' requests for missing files wait for the fetcher. Readers repeat them.
const DEMANDS_MAX: usize = 256;

/// The free bytes below which no files are stored: twice the database's reserve, so that chat goes on.
pub const fn reserve_for_files(disk_reserve: u64) -> u64 {
    disk_reserve.saturating_mul(2)
}

/// What the file service needs from the rest of the server.
pub struct FileServices {
    pub folder: FileFolder,
    /// The bytes that the database keeps free.
    pub disk_reserve: u64,
    pub token_key: TokenKey,
    pub store: FjallReader,
    pub inbox: InboxSender,
    pub cluster: crate::cluster_state::ClusterWatch,
    /// Changes with [`chatty_core::node::files::FileLedger::version`].
    pub ledger: watch::Receiver<u64>,
}

/// A handle to this server's files. Clones share them.
#[derive(Clone)]
pub struct Files(Arc<Inner>);

struct Inner {
    services: FileServices,
    runtime: Handle,
    context: Arc<FileContext>,
    open: Mutex<OpenFiles>,
    /// Files that a reader waits for.
    demands: mpsc::Sender<Identity>,
    /// Stored files whose messages are not known to be live.
    orphans: tokio::sync::Mutex<BTreeSet<Identity>>,
}

#[derive(Default)]
struct OpenFiles {
    all: BTreeMap<Identity, Weak<StoredFile>>,
    /// The least recently used first.
    recent: VecDeque<Arc<StoredFile>>,
}

/// The threads of the file service. Dropping this stops them.
pub struct FileThreads(Option<Runtime>);

impl Drop for FileThreads {
    fn drop(&mut self) {
        // A task must not block.
        let limit = if Handle::try_current().is_ok() { Duration::ZERO } else { SHUTDOWN_LIMIT };
        self.0.take().into_iter().for_each(|runtime| runtime.shutdown_timeout(limit));
    }
}

/// Why a file could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("the server's disk failed: {0}")]
    Io(#[from] io::Error),
}

impl Files {
    /// Tells a replica that has not run yet what is on disk, and starts the service.
    pub fn start(
        services: FileServices,
        replica: &mut Replica,
        endpoint: Endpoint,
        gates: Gates,
    ) -> io::Result<(Self, FileThreads)> {
        let mut orphans = BTreeSet::new();
        for (message, completeness) in services.folder.list()? {
            if completeness == Completeness::Whole {
                replica.set_file_whole(&message, true);
            }
            if !replica.files().is_live(&message) {
                orphans.insert(message);
            }
        }

        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(NETWORK_THREADS)
            .max_blocking_threads(DISK_THREADS)
            .thread_name("files")
            // Threads inherit the value, so it is set and not added to. Failure only costs latency.
            .on_thread_start(|| _ = rustix::process::setpriority_process(None, THREADS_NICE))
            .enable_all()
            .build()?;
        endpoint.run_transfers_on(runtime.handle().clone());

        let inbox = services.inbox.clone();
        let report = Box::new(move |message, is_whole| {
            inbox.submit(move |replica, _| replica.set_file_whole(&message, is_whole));
        });
        let (demands, demanded) = mpsc::channel(DEMANDS_MAX);
        let files = Self(Arc::new(Inner {
            context: Arc::new(FileContext { folder: services.folder.clone(), report }),
            services,
            runtime: runtime.handle().clone(),
            open: Mutex::default(),
            demands,
            orphans: tokio::sync::Mutex::new(orphans),
        }));

        runtime.spawn(fetcher::run(files.clone(), endpoint, gates, demanded));
        runtime.spawn(cleanup::run(files.clone()));
        Ok((files, FileThreads(Some(runtime))))
    }

    /// The runtime on which transfers should run.
    pub fn runtime(&self) -> &Handle {
        &self.0.runtime
    }

    /// Runs disk I/O on the service's threads.
    async fn blocking<T: Send + 'static, E: From<io::Error> + Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E> {
        let files = self.clone();
        let done = self.0.runtime.spawn_blocking(move || work(&files)).await;
        done.map_err(|_| io::Error::other("the server is stopping"))?
    }

    /// The one [`StoredFile`] of a message.
    fn stored(&self, message: Identity) -> Arc<StoredFile> {
        let mut open = self.0.open.lock().unwrap_or_else(PoisonError::into_inner);
        let file = open.all.get(&message).and_then(Weak::upgrade).unwrap_or_else(|| {
            let file = Arc::new(StoredFile::new(message, self.0.context.clone()));
            open.all.retain(|_, file| file.strong_count() > 0);
            open.all.insert(message, Arc::downgrade(&file));
            file
        });
        open.recent.retain(|recent| recent.message != message);
        if open.recent.len() >= OPEN_FILES_MAX {
            open.recent.pop_front();
        }
        open.recent.push_back(file.clone());
        file
    }

    /// Reads the database, and blocks.
    fn look_up(&self, message: &Identity) -> Result<FileLookup, StoreError> {
        self.0.services.store.with_view(|view| look_up(view, message))
    }

    /// Looks up a message, and returns its file, which is loaded if the message is live.
    async fn open(&self, message: Identity) -> Result<(FileLookup, Arc<StoredFile>), OpenError> {
        self.blocking(move |files| {
            // In this order, a concurrent deletion either marks this file or shows in the lookup.
            let file = files.stored(message);
            let lookup = files.look_up(&message)?;
            if let FileLookup::Live(_, attachment) = &lookup {
                file.load(&Arc::new(Attachment::clone(attachment)))?;
            }
            Ok((lookup, file))
        })
        .await
    }

    /// How many more bytes of files fit on the disk. It blocks.
    fn space(&self) -> u64 {
        let FileServices { folder, disk_reserve, .. } = &self.0.services;
        folder
            .free_bytes()
            .map_or(u64::MAX, |free| free.saturating_sub(reserve_for_files(*disk_reserve)))
    }
}
