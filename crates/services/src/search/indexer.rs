//! The *indexer*: the background thread that writes the search index.
//!
//! The indexer sleeps until there are new *durable* events, which are those synced to this server's
//! disk. It lets a batch of them accumulate, and waits longer while the server is busy. It then
//! adds the messages to the index, commits, and publishes a [`Snapshot`] for searches to use. The
//! index writer of the `tantivy` library, with its memory and threads, exists only during a commit.
//!
//! Each commit adds a *segment*, an immutable part of the index. The indexer merges small segments
//! after committing. If the index is missing or damaged, it builds a new one from the first event.
//!
//! A [`Command`] from another thread interrupts this work at any `await`.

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

/// The `nice` value of the thread and of those that it starts. This is the lowest priority.
const NICE: i32 = 19;
/// The maximum number of waiting commands.
const COMMANDS_MAX: usize = 1;

/// A batch is complete once it has this many events. That is far fewer than the number of unindexed
/// events at which searches stop using the index.
const BATCH_EVENTS: u64 = UNINDEXED_MAX / 8;
/// A smaller batch is complete once its first event has waited this long. Batches matter because
/// each commit costs about twenty fsyncs.
const BATCH_DELAY: Duration = Duration::from_secs(10);
/// Each commit records how far every log is indexed. To keep that cost in proportion, a batch waits
/// one more [`BATCH_DELAY`] for every this many logs. Searches find the waiting messages anyway.
const LOGS_PER_BATCH_DELAY: usize = 1024;
/// How often to count the waiting events, and to measure the load.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Roughly the maximum size of the events in one commit. This bounds the writer's queue.
const COMMIT_BYTES: usize = 8 * 1024 * 1024;
/// Segments with more documents are not merged, which bounds the time and the space that a merge
/// takes.
const MERGED_DOCUMENTS_MAX: usize = 200_000;
/// A segment is rewritten once more than this share of its documents is deleted.
const DELETED_SHARE_MAX: f32 = 0.5;

/// Above this many new events per second, the server is *busy*. Commits then wait, so that their
/// CPU time and about 20 MiB of memory stay available for handling messages.
const BUSY_RATE: f64 = 2000.0;
/// The longest time for which a commit waits because the server is busy.
const BUSY_WAIT_MAX: Duration = Duration::from_mins(2);
/// The server counts as busy for this long after the rate was last above [`BUSY_RATE`].
const BUSY_COOLDOWN: Duration = Duration::from_secs(3);
/// How long to wait before retrying a failed update.
const RETRY_DELAY: Duration = Duration::from_secs(30);

/// An instruction for the indexer.
pub(super) enum Command {
    /// Delete the index's files, send the result on this channel, and rebuild the index. Searches
    /// keep their snapshot in the meantime.
    Purge(std::sync::mpsc::Sender<io::Result<()>>),
    /// Stop searches from using the index because of this error, and rebuild the index.
    Rebuild(IndexError),
}

/// Starts the thread, which runs until the returned sender and its clones are dropped. It publishes
/// the index for searches through `snapshot`.
pub(super) fn spawn(
    settings: IndexSettings,
    store: FjallReader,
    snapshot: watch::Sender<Option<Arc<Snapshot>>>,
) -> io::Result<mpsc::Sender<Command>> {
    let (command_sender, commands) = mpsc::channel(COMMANDS_MAX);
    let durable = store.durable();
    let folder = settings.folder.clone();
    let load = Load::new(&durable.borrow());
    let (_, fields) = schema();
    let indexer = Indexer { settings, store, durable, snapshot, fields, load, open_index: None };

    std::thread::Builder::new().name("search-index".into()).spawn(move || {
        // If this fails, indexing just runs at normal priority.
        let _ = rustix::process::nice(NICE);

        // With `as_owner_of`, new files belong to the folder's owner even if the server runs as
        // root.
        match tokio::runtime::Builder::new_current_thread().enable_time().build() {
            Ok(runtime) => as_owner_of(&folder, || runtime.block_on(indexer.run(commands))),
            Err(error) => tracing::warn!("cannot start the search indexer: {error}"),
        }
    })?;
    Ok(command_sender)
}

/// The state of the indexer's thread.
struct Indexer {
    settings: IndexSettings,
    store: FjallReader,
    /// How many events of each log are durable.
    durable: watch::Receiver<Vector>,
    /// The snapshot that searches use, if any. After a purge, this is still the deleted index until
    /// the new one has caught up with it.
    snapshot: watch::Sender<Option<Arc<Snapshot>>>,
    fields: Fields,
    load: Load,
    /// The index that is being written. `None` until an index has been verified or committed, and
    /// after a purge or a failure.
    open_index: Option<OpenIndex>,
}

/// An index that is known to be valid.
#[derive(Clone)]
struct OpenIndex {
    index: Index,
    /// How far each log is indexed as of the last commit.
    cursor: Cursor,
}

impl Indexer {
    /// Keeps the index current and executes commands, until all senders of commands are dropped.
    async fn run(mut self, mut commands: mpsc::Receiver<Command>) {
        loop {
            // A command cancels `keep_current`, and the next iteration starts it again.
            let command = tokio::select! { biased;
                command = commands.recv() => command,
                () = self.keep_current() => None,
            };
            match command {
                None => return,
                Some(Command::Purge(result_sender)) => {
                    self.open_index = None;
                    let _ = result_sender.send(folder::delete(&self.settings.folder));
                }
                Some(Command::Rebuild(cause)) => {
                    // Several searches may report the same damage. Only the first report finds a
                    // snapshot to remove.
                    let had_snapshot = self.snapshot.send_replace(None).is_some();
                    if had_snapshot {
                        self.discard_index(&cause);
                    }
                }
            }
        }
    }

    /// Indexes new events as they arrive, or deletes the index if it is turned off. This never
    /// returns, and is safe to cancel.
    async fn keep_current(&mut self) {
        if !self.settings.is_enabled {
            if self.settings.folder.exists() {
                self.discard_index(&IndexError::Invalid("it is turned off"));
            }
            return std::future::pending().await;
        }

        // An error that keeps recurring is logged only once.
        let mut last_logged_error = String::new();
        loop {
            match self.update().await {
                Ok(()) => {
                    last_logged_error.clear();
                    self.wait_for_batch().await;
                }
                Err(error) => {
                    let error = error.to_string();
                    if error != last_logged_error {
                        tracing::warn!("cannot update the search index, will retry: {error}");
                        last_logged_error = error;
                    }

                    self.release_replaced_snapshot();
                    self.open_index = None;
                    sleep(RETRY_DELAY).await;
                }
            }
        }
    }

    /// Drops the searches' snapshot unless it is that of the open index's last commit. The snapshot
    /// of a deleted index still takes disk space, which a failed rebuild may need.
    fn release_replaced_snapshot(&self) {
        let committed = self.committed_cursor();
        self.snapshot.send_modify(|published| {
            if published.as_ref().is_some_and(|snapshot| snapshot.cursor != committed) {
                *published = None;
            }
        });
    }

    /// Opens the index if it is not open, and indexes the waiting events.
    async fn update(&mut self) -> Result<(), IndexError> {
        if self.open_index.is_none() && self.settings.folder.exists() {
            match folder::open(&self.settings.folder, &self.store) {
                Ok((index, cursor)) => {
                    self.adopt_commit(&index, &cursor)?;
                    self.wait_for_batch().await;
                }
                // The database has failed, so the index may well be intact.
                Err(error @ IndexError::Store(_)) => return Err(error),
                Err(cause) => self.discard_index(&cause),
            }
        }
        self.catch_up().await
    }

    /// Closes the index and deletes its files. `cause` is logged.
    fn discard_index(&mut self, cause: &IndexError) {
        tracing::warn!("discarding the search index: {cause}");
        self.open_index = None;
        if let Err(error) = folder::delete(&self.settings.folder) {
            tracing::warn!("cannot delete {}: {error}", self.settings.folder.display());
        }
    }

    /// How far the open index has indexed each log. The cursor is empty if no index is open.
    fn committed_cursor(&self) -> Cursor {
        self.open_index.as_ref().map(|open| open.cursor.clone()).unwrap_or_default()
    }

    /// Waits for the first unindexed event, and then until there are [`BATCH_EVENTS`] of them or
    /// [`BATCH_DELAY`] has passed.
    async fn wait_for_batch(&mut self) {
        let indexed = self.committed_cursor().vector();
        if self.durable.wait_for(|durable| !indexed.covers_all(durable)).await.is_err() {
            // The database is closed, so no more events will come.
            return std::future::pending().await;
        }

        // Comparing with an earlier copy of the same vector is cheap, however many logs it has.
        let at_start = self.durable.borrow().clone();
        let waiting_at_start = at_start.ahead_of(&indexed);
        let delays = 1 + at_start.len() / LOGS_PER_BATCH_DELAY;
        let until = Instant::now() + BATCH_DELAY * u32::try_from(delays).unwrap_or(u32::MAX);

        while waiting_at_start + self.durable.borrow().ahead_of(&at_start) < BATCH_EVENTS
            && Instant::now() < until
        {
            sleep(POLL_INTERVAL).await;
            self.load.update(&self.durable.borrow());
        }
    }

    /// Waits until the server is no longer busy, but at most for [`BUSY_WAIT_MAX`].
    async fn wait_while_busy(&mut self) {
        let since = Instant::now();
        while self.load.is_busy() && since.elapsed() < BUSY_WAIT_MAX {
            sleep(POLL_INTERVAL).await;
            self.load.update(&self.durable.borrow());
        }
    }

    /// Indexes the events that are durable now, in as many commits as that takes. Creates an index
    /// if none is open.
    async fn catch_up(&mut self) -> Result<(), IndexError> {
        let target = self.durable.borrow().clone();
        while !self.committed_cursor().vector().covers_all(&target) {
            self.wait_while_busy().await;
            self.check_space()?;

            let OpenIndex { index, cursor } = match &self.open_index {
                Some(open) => open.clone(),
                None => {
                    let index = folder::create(&self.settings.folder)?;
                    OpenIndex { index, cursor: Cursor::default() }
                }
            };
            let options = IndexWriterOptions::builder().num_merge_threads(1).build();
            let mut writer: IndexWriter = index.writer_with_options(options)?;

            // A merge in the background could write to the folder after a purge. So turn those off,
            // and merge explicitly below.
            writer.set_merge_policy(Box::new(NoMergePolicy));

            let new_cursor = self.add_events(&writer, cursor, &target).await?;
            folder::catch_index_panic(|| {
                let payload = Checkpoint::encode(&new_cursor, &self.store)?;
                let mut commit = writer.prepare_commit()?;
                commit.set_payload(&payload);
                commit.commit()?;
                merge_segments(&mut writer)?;
                self.adopt_commit(&index, &new_cursor)
            })?;
        }
        Ok(())
    }

    /// Adds the events for one commit: those after `start`, until `target` or [`COMMIT_BYTES`] is
    /// reached. Returns the position after the added events.
    async fn add_events(
        &mut self,
        writer: &IndexWriter,
        start: Cursor,
        target: &Vector,
    ) -> Result<Cursor, IndexError> {
        let mut follower = Follower::new(self.store.clone(), start, target);
        let mut bytes_read = 0;
        while bytes_read < COMMIT_BYTES {
            // `guarded` turns a panic of a damaged database into an error.
            let entries = store::guarded("indexing", || follower.read())?;
            if entries.is_empty() {
                break;
            }

            bytes_read += entries.iter().map(|entry| entry.event.cost()).sum::<usize>();
            self.add_messages(writer, &entries)?;
            self.delete_expired_and_erased(writer, &entries)?;
            self.load.update(&self.durable.borrow());

            // Let a waiting command interrupt the work.
            tokio::task::yield_now().await;
        }
        Ok(follower.cursor().clone())
    }

    /// Adds a document for each message that one of `entries` posts or edits.
    fn add_messages(&self, writer: &IndexWriter, entries: &[Entry]) -> Result<(), IndexError> {
        // Read all messages first, so that the database's view is not held while the writer blocks.
        let messages = store::guarded("indexing", || {
            self.store.with_view(|view| {
                let mut reader = CurrentMessages::new(view);
                let messages =
                    entries.iter().filter_map(|entry| reader.written_by(entry).transpose());
                messages.collect::<Result<Vec<_>, StoreError>>()
            })
        })?;

        for message in &messages {
            writer.add_document(self.fields.document(message))?;
        }
        Ok(())
    }

    /// Deletes the documents of the messages that `entries` remove in bulk, by advancing a room's
    /// retention cutoff or by erasing an account.
    ///
    /// A search checks a limited number of matches against the database, and these messages could
    /// take up all of them. The document of a single deleted message is harmless, and stays.
    fn delete_expired_and_erased(
        &self,
        writer: &IndexWriter,
        entries: &[Entry],
    ) -> Result<(), IndexError> {
        let register_writes = entries.iter().filter_map(|entry| write_of(entry.log, &entry.event));
        for key_and_value in register_writes {
            match key_and_value {
                // `Floor` is the retention cutoff.
                (RegisterKey::Floor(room), Register::Floor { ms: cutoff_ms, .. })
                    if cutoff_ms > 0 =>
                {
                    writer.delete_query(self.fields.expired_query(room, cutoff_ms))?;
                }
                (RegisterKey::Feature(ERASED_ACCOUNT, _room, account), _) => {
                    writer.delete_term(self.fields.author_term(AccountId::new(account)));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Makes `index`, whose last commit reaches `cursor`, the open index. Also publishes that
    /// commit for searches, unless their snapshot has events that it lacks, as during a rebuild.
    fn adopt_commit(&mut self, index: &Index, cursor: &Cursor) -> Result<(), IndexError> {
        let published = self.snapshot.borrow().as_ref().map(|snapshot| snapshot.events.clone());
        let has_caught_up =
            published.is_none_or(|published| cursor.vector().covers_all(&published));
        if has_caught_up {
            let snapshot = Snapshot::of(index, cursor.clone())?;
            self.snapshot.send_replace(Some(Arc::new(snapshot)));
        }

        self.open_index = Some(OpenIndex { index: index.clone(), cursor: cursor.clone() });
        Ok(())
    }

    /// Checks that the volume has space for a commit and a merge, in addition to the disk reserve.
    fn check_space(&self) -> io::Result<()> {
        let IndexSettings { folder, disk_reserve, .. } = &self.settings;

        // The index's folder may not exist yet, so ask about its parent.
        let volume = rustix::fs::statvfs(folder.parent().unwrap_or(folder))?;
        let free_bytes = volume.f_bavail.saturating_mul(volume.f_frsize);

        // At worst, a merge writes a copy of the whole index.
        let needed_bytes = disk_reserve.saturating_add(folder::size(folder) + COMMIT_BYTES as u64);
        if free_bytes < needed_bytes {
            return Err(io::Error::new(io::ErrorKind::StorageFull, "the disk is almost full"));
        }
        Ok(())
    }
}

/// Merges segments of similar size, and rewrites those that are mostly deleted.
fn merge_segments(writer: &mut IndexWriter) -> Result<(), IndexError> {
    let mut policy = LogMergePolicy::default();
    policy.set_max_docs_before_merge(MERGED_DOCUMENTS_MAX);
    policy.set_del_docs_ratio_before_merge(DELETED_SHARE_MAX);

    let merges = policy.compute_merge_candidates(&writer.index().searchable_segment_metas()?);
    for merge in merges {
        let segment_ids = merge.0;
        writer.merge(&segment_ids).wait()?;
    }
    Ok(())
}

/// Measures how fast events arrive, by sampling what is durable.
struct Load {
    /// When the last sample was taken.
    sampled_at: Instant,
    /// The durable events at that time.
    sample: Vector,
    /// When the rate was last above [`BUSY_RATE`], if ever.
    last_busy_at: Option<Instant>,
}

impl Load {
    fn new(durable: &Vector) -> Self {
        Self { sampled_at: Instant::now(), sample: durable.clone(), last_busy_at: None }
    }

    fn is_busy(&self) -> bool {
        self.last_busy_at.is_some_and(|at| at.elapsed() < BUSY_COOLDOWN)
    }

    /// Takes a new sample, unless the last one is less than [`POLL_INTERVAL`] old.
    fn update(&mut self, durable: &Vector) {
        let elapsed = self.sampled_at.elapsed();
        if elapsed < POLL_INTERVAL {
            return;
        }

        let now = Instant::now();
        let new_events = durable.ahead_of(&self.sample);
        let events_per_second = new_events as f64 / elapsed.as_secs_f64();
        if events_per_second > BUSY_RATE {
            self.last_busy_at = Some(now);
        }

        self.sampled_at = now;
        self.sample.clone_from(durable);
    }
}
