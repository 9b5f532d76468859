//! The search index. It only proposes candidates, which `chatty_core::store::search` checks against
//! the database, so it can be deleted at any time.
//!
//! A search reads the events that the index lacks from the logs. A message is therefore searchable
//! as soon as it is durable, and the index is written rarely. If there is no index or it is far
//! behind, the core's bounded scan answers.
//!
//! - `schema`: the index's documents and terms
//! - `folder`: its files: opening, verifying and deleting them
//! - `indexer`: the thread that writes it
//! - `candidates`: querying it

mod candidates;
mod folder;
mod indexer;
mod schema;

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, mpsc};

use chatty_core::store::search::{self, Found, SearchQuery};
use chatty_core::store::{Query, Reader, Rows, StoreError};
use chatty_runtime::store::FjallReader;
use tokio::sync::watch;

use candidates::{CANDIDATES_MAX, Snapshot};
use indexer::Command;

pub(crate) use candidates::UNINDEXED_MAX;

/// Why the index could not be read or written.
#[derive(Debug, thiserror::Error)]
enum IndexError {
    /// The database could not be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The index could not be read or written.
    #[error(transparent)]
    Index(#[from] tantivy::TantivyError),
    /// A file operation failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The index has to be rebuilt, for this reason.
    #[error("{0}")]
    Invalid(&'static str),
}

/// Where the index is, and whether it is used.
pub(crate) struct IndexSettings {
    pub(crate) folder: PathBuf,
    pub(crate) is_enabled: bool,
    /// The bytes that must stay free on the volume.
    pub(crate) disk_reserve: u64,
}

/// A handle to the index. Its thread ends with the last clone.
#[derive(Clone)]
pub(crate) struct SearchIndex {
    store: FjallReader,
    is_enabled: bool,
    /// What searches use, if there is an index.
    snapshot: watch::Receiver<Option<Arc<Snapshot>>>,
    commands: tokio::sync::mpsc::Sender<Command>,
}

impl SearchIndex {
    /// Starts the indexer. An index that is turned off is deleted.
    pub(crate) fn start(settings: IndexSettings, store: FjallReader) -> io::Result<Self> {
        let is_enabled = settings.is_enabled;
        let (publisher, snapshot) = watch::channel(None);
        let commands = indexer::spawn(settings, store.clone(), publisher)?;
        Ok(Self { store, is_enabled, snapshot, commands })
    }

    /// The number of durable events that the index lacks, or `None` if it is turned off.
    pub(crate) fn lag(&self) -> Option<u64> {
        let indexed = self.snapshot.borrow().as_ref().map(|snapshot| snapshot.cursor.vector());
        let durable = self.store.durable();
        self.is_enabled.then(|| durable.borrow().ahead_of(&indexed.unwrap_or_default()))
    }

    /// Durably deletes the index's files, so that none holds a term of a text that was deleted,
    /// expired or replaced before the call. Searches use the old index until it has been rebuilt.
    ///
    /// It blocks, so async code must use `spawn_blocking`.
    ///
    /// # Errors
    /// The files could not be deleted.
    pub(crate) fn purge(&self) -> io::Result<()> {
        let stopped = || io::Error::other("the search indexer has stopped");
        let (done, result) = mpsc::channel();
        self.commands.blocking_send(Command::Purge(done)).map_err(|_| stopped())?;
        result.recv().map_err(|_| stopped())?
    }

    fn search(&self, query: &SearchQuery) -> Result<Found, StoreError> {
        let snapshot = self.snapshot.borrow().clone();
        let proposed = snapshot.as_ref().map(|snapshot| snapshot.candidates(&self.store, query));
        let candidates = match proposed {
            None => None,
            Some(Ok(candidates)) => candidates,
            Some(Err(IndexError::Store(error))) => return Err(error),
            // The index is unusable, so it is rebuilt, and this search scans the database instead.
            Some(Err(error)) => {
                // If the queue is full, the index is about to be rebuilt anyway.
                let _ = self.commands.try_send(Command::Rebuild(error));
                None
            }
        };

        self.store.with_view(|view| match candidates {
            Some(keys) => search::check(view, query, keys.newest_first().map(Ok), CANDIDATES_MAX),
            None => search::scan(view, query),
        })
    }
}

impl Reader for SearchIndex {
    fn read(&self, query: &Query) -> Result<Rows, StoreError> {
        match query {
            Query::Search(query) => self.search(query).map(Rows::Searched),
            query => self.store.read(query),
        }
    }
}

#[cfg(test)]
mod tests;
