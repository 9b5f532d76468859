//! The thread that writes the index.
//!
//! It sleeps until there are new events, lets more accumulate, and indexes them in one commit. The
//! index writer, with its memory and threads, exists only during that time.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chatty_core::id::AccountId;
use chatty_core::store::register::{Register, RegisterKey, write_of};
use chatty_core::store::search::CurrentMessages;
use chatty_core::store::{Entry, StoreError};
use chatty_core::types::annotation::ERASED_ACCOUNT;
use chatty_core::vector::Vector;
use chatty_runtime::store::{self, FjallReader};
use chatty_runtime::system::file_owner::as_owner_of;
use tantivy::indexer::{IndexWriterOptions, LogMergePolicy, MergePolicy as _, NoMergePolicy};
use tantivy::{Index, IndexWriter};
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

use super::candidates::{Snapshot, UNINDEXED_MAX};
use super::folder::{self, Checkpoint};
use super::schema::{Fields, schema};
use super::{IndexError, IndexSettings};
use crate::follower::{Cursor, Follower};

/// The `nice` value of the thread and of those that it starts.
const NICE: i32 = 19;
/// The maximum number of waiting commands.
const COMMANDS_MAX: usize = 1;

/// New events are indexed once there are this many,
const BATCH_EVENTS: u64 = UNINDEXED_MAX / 8;
/// or once the first has waited this long. Each commit costs about twenty fsyncs.
const BATCH_DELAY: Duration = Duration::from_secs(10);
/// How often to look at the number of waiting events and at the load.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A long run commits after this many bytes of events, which bounds the writer's queue.
const COMMIT_BYTES: usize = 8 * 1024 * 1024;
/// Larger segments are not merged, which bounds the time and the space that a merge takes.
const MERGED_DOCUMENTS_MAX: usize = 200_000;

/// Above this many new events per second, the next commit waits, which leaves its CPU time and its
/// 20 MiB to the peak.
const BUSY_RATE: f64 = 2000.0;
/// The longest such wait.
const BUSY_WAIT_MAX: Duration = Duration::from_mins(2);
/// How long the rate must have been lower.
const CALM_SPAN: Duration = Duration::from_secs(3);
/// The delay after a failure.
const RETRY_DELAY: Duration = Duration::from_secs(30);

/// An instruction for the indexer.
pub(super) enum Command {
    /// Delete the index, report whether that worked, and rebuild it.
    Purge(std::sync::mpsc::Sender<io::Result<()>>),
    /// Stop using the index because of this error, and rebuild it.
    Rebuild(IndexError),
}

/// Starts the thread, which runs until the returned sender and its clones are dropped.
pub(super) fn spawn(
    settings: IndexSettings,
    store: FjallReader,
    snapshot: watch::Sender<Option<Arc<Snapshot>>>,
) -> io::Result<mpsc::Sender<Command>> {
    let (commands, received) = mpsc::channel(COMMANDS_MAX);
    let durable = store.durable();
    let folder = settings.folder.clone();
    let load = Load::new(&durable.borrow());
    let fields = schema().1;
    let indexer = Indexer { settings, store, durable, snapshot, fields, load, open: None };
    std::thread::Builder::new().name("search-index".into()).spawn(move || {
        // If this fails, indexing just runs at normal priority.
        let _ = rustix::process::nice(NICE);
        match tokio::runtime::Builder::new_current_thread().enable_time().build() {
            Ok(runtime) => as_owner_of(&folder, || runtime.block_on(indexer.run(received))),
            Err(error) => tracing::warn!("cannot start the search indexer: {error}"),
        }
    })?;
    Ok(commands)
}

struct Indexer {
    settings: IndexSettings,
    store: FjallReader,
    durable: watch::Receiver<Vector>,
    snapshot: watch::Sender<Option<Arc<Snapshot>>>,
    fields: Fields,
    load: Load,
    /// The index and the events that it has committed, if it is known to be valid.
    open: Option<(Index, Cursor)>,
}

impl Indexer {
    async fn run(mut self, mut commands: mpsc::Receiver<Command>) {
        loop {
            let command = tokio::select! { biased;
                command = commands.recv() => command,
                () = self.follow() => None,
            };
            match command {
                None => return,
                Some(Command::Purge(done)) => {
                    self.open = None;
                    let _ = done.send(folder::delete(&self.settings.folder));
                }
                Some(Command::Rebuild(reason)) => {
                    if self.snapshot.send_replace(None).is_some() {
                        self.discard(&reason);
                    }
                }
            }
        }
    }

    /// Keeps the index current. It never returns, and can be cancelled.
    async fn follow(&mut self) {
        if !self.settings.is_enabled {
            if self.settings.folder.exists() {
                self.discard(&IndexError::Invalid("it is turned off"));
            }
            return std::future::pending().await;
        }

        let mut logged = String::new();
        loop {
            match self.update().await {
                Ok(()) => {
                    logged.clear();
                    self.wait_for_batch().await;
                }
                Err(error) => {
                    let error = error.to_string();
                    if error != logged {
                        tracing::warn!("cannot update the search index, will retry: {error}");
                        logged = error;
                    }

                    // If a rebuild fails, release the space of the index that it was to replace.
                    let committed = self.committed();
                    self.snapshot.send_modify(|used| {
                        drop(used.take_if(|snapshot| snapshot.cursor != committed))
                    });
                    self.open = None;
                    sleep(RETRY_DELAY).await;
                }
            }
        }
    }

    /// Opens the index if it is not open, and indexes the waiting events.
    async fn update(&mut self) -> Result<(), IndexError> {
        if self.open.is_none() && self.settings.folder.exists() {
            match folder::open(&self.settings.folder, &self.store) {
                Ok((index, cursor)) => {
                    self.publish(&index, &cursor)?;
                    self.wait_for_batch().await;
                }
                Err(error @ IndexError::Store(_)) => return Err(error),
                Err(cause) => self.discard(&cause),
            }
        }
        self.catch_up().await
    }

    fn discard(&mut self, cause: &IndexError) {
        tracing::warn!("discarding the search index: {cause}");
        self.open = None;
        if let Err(error) = folder::delete(&self.settings.folder) {
            tracing::warn!("cannot delete {}: {error}", self.settings.folder.display());
        }
    }

    fn committed(&self) -> Cursor {
        self.open.as_ref().map(|(_, cursor)| cursor.clone()).unwrap_or_default()
    }

    /// Waits until it is worth committing the new events.
    async fn wait_for_batch(&mut self) {
        let indexed = self.committed().vector();
        if self.durable.wait_for(|durable| !indexed.covers_all(durable)).await.is_err() {
            // The database is closed.
            return std::future::pending().await;
        }

        let since = Instant::now();
        while self.durable.borrow().ahead_of(&indexed) < BATCH_EVENTS
            && since.elapsed() < BATCH_DELAY
        {
            sleep(POLL_INTERVAL).await;
            self.load.update(&self.durable.borrow());
        }
    }

    async fn wait_for_calm(&mut self) {
        let since = Instant::now();
        while self.load.is_busy() && since.elapsed() < BUSY_WAIT_MAX {
            sleep(POLL_INTERVAL).await;
            self.load.update(&self.durable.borrow());
        }
    }

    /// Indexes the events that are durable now.
    async fn catch_up(&mut self) -> Result<(), IndexError> {
        let target = self.durable.borrow().clone();
        while !self.committed().vector().covers_all(&target) {
            self.wait_for_calm().await;
            self.check_space()?;
            let (index, cursor) = match &self.open {
                Some(open) => open.clone(),
                None => (folder::create(&self.settings.folder)?, Cursor::default()),
            };
            let options = IndexWriterOptions::builder().num_merge_threads(1).build();
            let mut writer: IndexWriter = index.writer_with_options(options)?;

            // A merge in the background could write to the folder after a purge.
            writer.set_merge_policy(Box::new(NoMergePolicy));
            let cursor = self.add_events(&writer, cursor, &target).await?;
            folder::guarded(|| {
                let payload = Checkpoint::encode(&cursor, &self.store)?;
                let mut commit = writer.prepare_commit()?;
                commit.set_payload(&payload);
                commit.commit()?;
                merge_segments(&mut writer)?;
                self.publish(&index, &cursor)
            })?;
        }
        Ok(())
    }

    /// Adds the events for one commit, and returns the position after them.
    async fn add_events(
        &mut self,
        writer: &IndexWriter,
        after: Cursor,
        target: &Vector,
    ) -> Result<Cursor, IndexError> {
        let mut follower = Follower::new(self.store.clone(), after);
        let mut bytes = 0;
        while bytes < COMMIT_BYTES {
            let entries = store::guarded("indexing", || follower.read(target))?;
            if entries.is_empty() {
                break;
            }
            bytes += entries.iter().map(|entry| entry.event.cost()).sum::<usize>();
            self.add(writer, &entries)?;
            self.load.update(&self.durable.borrow());
            tokio::task::yield_now().await;
        }
        Ok(follower.cursor().clone())
    }

    fn add(&self, writer: &IndexWriter, entries: &[Entry]) -> Result<(), IndexError> {
        // The database is not held while the writer blocks.
        let lines = store::guarded("indexing", || {
            self.store.with_view(|view| {
                let mut messages = CurrentMessages::new(view);
                let lines =
                    entries.iter().filter_map(|entry| messages.written_by(entry).transpose());
                lines.collect::<Result<Vec<_>, StoreError>>()
            })
        })?;
        for message in &lines {
            writer.add_document(self.fields.document(message))?;
        }

        // These can hide so many messages that searches would check nothing else.
        for register in entries.iter().filter_map(|entry| write_of(entry.log, &entry.event)) {
            match register {
                (RegisterKey::Floor(room), Register::Floor { ms: ms @ 1.., .. }) => {
                    writer.delete_query(self.fields.expired_query(room, ms))?;
                }
                (RegisterKey::Feature(ERASED_ACCOUNT, _, account), _) => {
                    writer.delete_term(self.fields.author_term(AccountId::new(account)));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Records a commit, and lets searches use it unless they have a more complete index.
    fn publish(&mut self, index: &Index, cursor: &Cursor) -> Result<(), IndexError> {
        let used = self.snapshot.borrow().as_ref().map(|used| used.cursor.vector());
        if used.is_none_or(|used| cursor.vector().covers_all(&used)) {
            self.snapshot.send_replace(Some(Arc::new(Snapshot::of(index, cursor.clone())?)));
        }
        self.open = Some((index.clone(), cursor.clone()));
        Ok(())
    }

    /// Checks that a commit and a merge leave the disk reserve alone.
    fn check_space(&self) -> io::Result<()> {
        let IndexSettings { folder, disk_reserve, .. } = &self.settings;
        let volume = rustix::fs::statvfs(folder.parent().unwrap_or(folder))?;
        let needed = disk_reserve.saturating_add(folder::size(folder) + COMMIT_BYTES as u64);
        if volume.f_bavail.saturating_mul(volume.f_frsize) < needed {
            return Err(io::Error::new(io::ErrorKind::StorageFull, "the disk is almost full"));
        }
        Ok(())
    }
}

/// Merges segments of similar size, and rewrites those that are mostly deleted.
fn merge_segments(writer: &mut IndexWriter) -> Result<(), IndexError> {
    let mut policy = LogMergePolicy::default();
    policy.set_max_docs_before_merge(MERGED_DOCUMENTS_MAX);
    policy.set_del_docs_ratio_before_merge(0.5);
    let merges = policy.compute_merge_candidates(&writer.index().searchable_segment_metas()?);
    for merge in merges {
        writer.merge(&merge.0).wait()?;
    }
    Ok(())
}

/// Measures how fast events arrive.
struct Load {
    since: Instant,
    /// The number of durable events at that time.
    events: u64,
    /// When the rate was last above [`BUSY_RATE`].
    busy_at: Option<Instant>,
}

impl Load {
    fn new(durable: &Vector) -> Self {
        Self { since: Instant::now(), events: durable.ahead_of(&Vector::new()), busy_at: None }
    }

    fn is_busy(&self) -> bool {
        self.busy_at.is_some_and(|at| at.elapsed() < CALM_SPAN)
    }

    fn update(&mut self, durable: &Vector) {
        let elapsed = self.since.elapsed();
        if elapsed >= POLL_INTERVAL {
            let now = Self::new(durable);
            let rate = now.events.saturating_sub(self.events) as f64 / elapsed.as_secs_f64();
            let busy_at = if rate > BUSY_RATE { Some(now.since) } else { self.busy_at };
            *self = Self { busy_at, ..now };
        }
    }
}
