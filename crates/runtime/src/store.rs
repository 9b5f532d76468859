//! A server's storage: [`FjallStore`] stores what `chatty_core::store` plans in a fjall database.
//!
//! The core decides what a batch writes and how a query is answered. This module only decides where
//! rows are stored and makes them durable. There is one writer and any number of concurrent
//! readers. A commit is one atomic journal record and one `fdatasync`.
//!
//! - `encoding`, `tables`, `snapshot_reader`, `writes`: reading and writing the keyspaces
//! - `backpressure`: bounding the memtables while the database compacts
//! - `decode_row`: decoding an arbitrary row
//! - `recent_ids`: skipping lookups for new messages
//! - `roster_file`: the roster, which is outside the database
//! - `purge`, `change_log`: rewriting the database, to remove erased text from the disk
//! - `startup`: opening the database, with a repair if needed
//! - `integrity`: detecting damage and torn writes before opening
//! - `repair`: quarantining, rebuilding and salvaging a damaged database

pub(crate) mod repair;
#[doc(hidden)]
pub mod purge;
mod activity_lists;
mod activity_rows;
mod backpressure;
mod change_log;
pub mod roster_file;
mod startup;
pub(crate) mod integrity;
mod recent_ids;
mod decode_row;
mod encoding;
mod tables;
mod snapshot_reader;
mod writes;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::SystemTime;

use chatty_core::event::Identity;
use chatty_core::id::{Log, Origin};
use chatty_core::store::scrub::ScrubPosition;
use chatty_core::store::{
    Batch, Committed, Entry, LoadedLog, LoadedState, NameHolder, Query, Reader, Row, Rows, Store,
    StoreError, answer, plan,
};
use chatty_core::vector::Vector;
use chatty_core::wire::frame::SERVER_MINOR;
use fjall::{PersistMode, Readable};
use tokio::sync::watch;

pub use decode_row::{DecodedRow, Table, read_row};
pub use repair::quarantine::{mark_recovered, unrecovered};
pub use repair::rebuild::note_damage;
pub use repair::salvage::salvage_events;
pub use startup::{OpenedStore, check_readable, open_for_run, open_to_read};

use crate::system::files;
use crate::system::wall_clock::unix_ms;

use crate::store::snapshot_reader::SnapshotReader;
use encoding::{
    FORMAT, name_holder_key, name_holder_value, read_disk, read_health, read_log, read_name_holder,
    read_register, read_register_key, read_sum, read_time, tag,
};
use integrity::high_water::HighWaterMark;
use purge::Purger;
use recent_ids::RecentIds;
use tables::{Tables, store_error};
use writes::Writes;

/// The open database, or nothing while it cannot be opened again after a failed write.
type Shared = Arc<RwLock<Option<Tables>>>;

/// Replicated events are still written until the free space falls to the reserve divided by this.
const RESERVE_DIVISOR: u64 = 4;

/// The first minor version whose programs record that a purge is needed.
const PURGES_SINCE: u16 = 4;

/// Once a compaction has failed, another failure with more free space than this is taken for damage.
const COMPACTION_BYTES: u64 = 64 * 1024 * 1024;

/// A store in a folder.
pub struct FjallStore {
    folder: PathBuf,
    /// See [`Self::open_staggered`].
    stagger: usize,
    shared: Shared,
    /// The *head* of each log: its length, and the chain and timestamp of its last event.
    heads: BTreeMap<Log, LoadedLog>,
    /// The length of each log, for followers.
    durable: watch::Sender<Vector>,
    write_state: WriteState,
    /// The number of events, recorded outside the database so that a loss of events is noticed.
    high_water: HighWaterMark,
    recent_ids: RefCell<RecentIds>,
    /// The bytes to keep free on the volume.
    reserve: u64,
    /// Whether the database was reopened after a failed compaction, with no write since.
    reopened: bool,
}

/// Whether the database takes writes.
enum WriteState {
    Healthy,
    /// A write ran out of space, so the database must be reopened. The write may still be there in
    /// full, because the rest of it is written when the database closes.
    Full(Option<PendingWrite>),
    /// The disk did not confirm a write. The kernel may have dropped what it could not write, so
    /// that another attempt would succeed without it.
    Unconfirmed(String),
}

/// A write that may or may not have reached the disk.
#[derive(Clone)]
struct PendingWrite {
    /// The heads of the logs after this write.
    heads: BTreeMap<Log, LoadedLog>,
    /// What it writes.
    rows: Vec<Row>,
    /// The results to report once it is stored.
    done: Committed,
}

impl PendingWrite {
    /// Whether this write stores exactly the batch's events.
    fn is_of(&self, batch: &Batch) -> bool {
        !batch.entries.is_empty()
            && batch.entries.len() == self.done.outcomes.len()
            && batch.entries.iter().all(|entry| self.covers(entry))
    }

    /// Whether an event is before the new head of its log, or is that head.
    fn covers(&self, entry: &Entry) -> bool {
        let Some(head) = self.heads.get(&entry.log) else { return false };
        entry.event.seq < head.upto || entry.chain == head.chain
    }
}

/// The error for every write once the store is in [`WriteState::Unconfirmed`].
fn unconfirmed(reason: &str) -> StoreError {
    StoreError::Unusable(format!(
        "the disk did not confirm a write ({reason}); check the disk, then start the server again"
    ))
}

impl FjallStore {
    /// Opens or creates the database in the given folder.
    ///
    /// # Errors
    /// If the folder is unusable, or its contents are corrupt or in another format.
    pub fn open(folder: &Path) -> Result<Self, StoreError> {
        Self::open_staggered(folder, 0)
    }

    /// Like [`Self::open`], for one of several replicas. Each `stagger` compacts at different times.
    ///
    /// # Errors
    /// As for [`Self::open`].
    pub fn open_staggered(folder: &Path, stagger: usize) -> Result<Self, StoreError> {
        integrity::manifest::check(folder)?;
        integrity::journal::check(folder)?;
        let (store, events_before) = Self::open_unchecked(folder, stagger)?;

        let events = event_count(&store.heads);
        if let Some(before) = events_before
            && before > events
        {
            let reason = format!("it has {events} events, but had {before} before");
            return Err(StoreError::Corrupt(reason));
        }
        Ok(store)
    }

    /// Opens the database without checking for lost events. Also returns the previous event count,
    /// if known.
    fn open_unchecked(folder: &Path, stagger: usize) -> Result<(Self, Option<u64>), StoreError> {
        let tables = Tables::open(folder, stagger)?;
        let heads = read_heads(&tables)?;
        check_heads(&tables, &heads)?;
        let recent_ids = RecentIds::after(SnapshotReader::now(&tables).newest_mid_ms()?).into();
        let (high_water, events_before) = HighWaterMark::open(folder)?;

        // New entries in a folder are durable only once the folder is synced, and the database does
        // not do that for its keyspaces.
        let keyspaces = folder.join(integrity::manifest::KEYSPACES);
        let folders = [Some(keyspaces.as_path()), Some(folder), folder.parent()];
        for path in folders.into_iter().flatten() {
            files::sync_folder(path).map_err(|error| StoreError::Io(error.to_string()))?;
        }

        let store = Self {
            folder: folder.to_owned(),
            stagger,
            shared: Arc::new(RwLock::new(Some(tables))),
            durable: watch::Sender::new(heads.values().map(|head| (head.log, head.upto)).collect()),
            heads,
            write_state: WriteState::Healthy,
            high_water,
            recent_ids,
            reserve: 0,
            reopened: false,
        };
        Ok((store, events_before))
    }

    /// Keeps this much of the volume free. Below it, client writes are refused, and below a
    /// fraction of it, all writes. The database recovers badly from running out of space, and needs
    /// some for compaction.
    #[must_use]
    pub const fn with_reserve(mut self, bytes: u64) -> Self {
        self.reserve = bytes;
        self
    }

    /// Returns a handle that purges this database while it is in use.
    #[doc(hidden)]
    pub fn purger(&self) -> Purger {
        let shared = self.shared.clone();
        let folder = self.folder.clone();
        Purger { shared, folder, stagger: self.stagger, reserve: self.reserve }
    }

    /// Checks that at least this many bytes are free on the volume. It passes if the free space can't be determined.
    fn check_free(&self, least: u64) -> Result<(), String> {
        const MIB: u64 = 1024 * 1024;
        match free_bytes(&self.folder).filter(|free| *free < least) {
            None => Ok(()),
            Some(free) => Err(format!(
                "the disk is full: {} MiB are free, {} MiB are kept in reserve; free up space on the volume of {}",
                free / MIB,
                self.reserve / MIB,
                self.folder.display()
            )),
        }
    }

    /// Checks that there is space for any write at all.
    fn check_minimum_space(&self) -> Result<(), StoreError> {
        self.check_free(self.reserve / RESERVE_DIVISOR).map_err(StoreError::Io)
    }

    /// Durably records the start of a run. Returns the latest earlier run that wrote events here
    /// and their count, which the new run's Boot event names as its predecessor.
    ///
    /// # Errors
    /// The disk failed or is damaged. The run must not start.
    pub fn begin_run(&mut self, run: Origin) -> Result<Option<(Origin, u64)>, StoreError> {
        let heads = &self.heads;
        with_tables(&self.shared, |tables| {
            let last_row = tables.meta.get(tag::RUN).map_err(store_error)?;
            let last_run = last_row.as_deref().map(read_run).transpose()?;
            catch_up_after_run(tables, last_row.as_deref())?;

            // A run that wrote nothing is not a predecessor, because no other server knows of it.
            let prev =
                last_run.and_then(|(origin, its_predecessor)| match heads.get(&Log::of(origin)) {
                    Some(head) => Some((origin, head.upto)),
                    None => its_predecessor,
                });
            let row = chatty_core::types::to_bytes(&(run, prev, SERVER_MINOR));
            put_run(tables, &row)?;
            Ok(prev)
        })
    }

    /// Stores the latest-run row copied from another database.
    fn put_run(&self, row: &[u8]) -> Result<(), StoreError> {
        with_tables(&self.shared, |tables| put_run(tables, row))
    }

    /// Reopens the database after a write ran out of space. Returns the write if it turns out to be
    /// stored.
    fn reopen(
        &mut self,
        pending: Option<PendingWrite>,
    ) -> Result<Option<PendingWrite>, StoreError> {
        let mut shared = self.shared.write().unwrap_or_else(PoisonError::into_inner);
        *shared = None;
        integrity::journal::check(&self.folder)?;
        let tables = Tables::open(&self.folder, self.stagger)?;

        // The data just read came from the page cache, so sync it.
        tables.db.persist(PersistMode::SyncAll).map_err(store_error)?;

        // A commit is atomic, so the database has either all of the pending write or none of it.
        let stored_heads = read_heads(&tables)?;
        let mut heads_if_stored = self.heads.clone();
        if let Some(pending) = &pending {
            heads_if_stored.extend(pending.heads.clone());
        }
        let arrived = if stored_heads == self.heads {
            None
        } else if stored_heads == heads_if_stored {
            pending
        } else {
            let reason = "the logs differ from what was written";
            return Err(StoreError::Corrupt(reason.into()));
        };

        self.heads = stored_heads;
        *shared = Some(tables);
        self.write_state = WriteState::Healthy;
        Ok(arrived)
    }

    /// Whether so much is free that a lack of space doesn't explain a failed compaction.
    fn has_space_to_compact(&self) -> bool {
        free_bytes(&self.folder).is_some_and(|free| free > self.reserve.max(COMPACTION_BYTES))
    }

    /// Records what a failed commit means for the next one, and returns the error to report.
    fn failed(&mut self, error: fjall::Error, pending: PendingWrite) -> StoreError {
        use std::io::ErrorKind::{QuotaExceeded, StorageFull};
        self.write_state = match &error {
            fjall::Error::Io(error) if matches!(error.kind(), StorageFull | QuotaExceeded) => {
                WriteState::Full(Some(pending))
            }
            // A thread in the background failed, perhaps long ago, and this write was not begun. If it fails again at
            // once although there is room, the reason was damage and not a lack of room.
            fjall::Error::Poisoned if self.reopened && self.has_space_to_compact() => {
                return StoreError::Corrupt("database compaction keeps failing".into());
            }
            fjall::Error::Poisoned => {
                self.reopened = true;
                WriteState::Full(None)
            }
            error => WriteState::Unconfirmed(error.to_string()),
        };

        match &self.write_state {
            WriteState::Unconfirmed(reason) => unconfirmed(reason),
            WriteState::Healthy | WriteState::Full(_) => store_error(error),
        }
    }

    /// Commits a write's rows and heads, and publishes the new lengths of the logs.
    fn write(&mut self, pending: PendingWrite) -> Result<Committed, StoreError> {
        let written = with_tables(&self.shared, |tables| {
            let mut writes = Writes::new(tables, pending.rows.len() + pending.heads.len());
            for row in &pending.rows {
                writes.row(row)?;
            }
            for head in pending.heads.values() {
                writes.head(head);
            }
            Ok(writes.commit())
        })?;
        if let Err(error) = written {
            return Err(self.failed(error, pending));
        }

        self.durable.send_if_modified(|durable| {
            for head in pending.heads.values() {
                durable.raise(head.log, head.upto);
            }
            !pending.heads.is_empty()
        });
        self.heads.extend(pending.heads);
        self.reopened = false;

        // The high-water mark is only a cross-check, so a failure to record it can be ignored.
        let _ = self.high_water.set(event_count(&self.heads));
        Ok(pending.done)
    }

    /// The new heads of the logs that a batch extends. Fails unless each event directly follows the last one of its log.
    fn heads_after(&self, batch: &Batch) -> Result<BTreeMap<Log, LoadedLog>, StoreError> {
        let mut heads = BTreeMap::new();
        for entry in &batch.entries {
            let log = entry.log;
            let event = &entry.event;
            let previous = heads.get(&log).or_else(|| self.heads.get(&log));
            let next = previous.map_or(1, |head: &LoadedLog| head.upto + 1);
            if event.seq != next {
                return Err(StoreError::Corrupt(format!(
                    "cannot write event {} of log {log}: expected event {next}",
                    event.seq
                )));
            }

            let head = LoadedLog { log, upto: next, chain: entry.chain, hlc: event.hlc };
            heads.insert(log, head);
        }
        Ok(heads)
    }
}

/// The latest run, and the latest one before it that wrote events. The minor version of the run's
/// program follows, unless that program does not record the versions of other servers.
type RunRow = (Origin, Option<(Origin, u64)>);

/// The minor version of the latest run's program, if it recorded the versions of other servers.
fn version_of_run(row: &[u8]) -> Option<u16> {
    postcard::from_bytes::<(RunRow, u16)>(row).ok().map(|(_, minor)| minor)
}

/// Makes up for what the program of the latest run didn't maintain, if it was an older release. `run_row` is that run's
/// row, or `None` if there was no run.
fn catch_up_after_run(tables: &Tables, run_row: Option<&[u8]>) -> Result<(), StoreError> {
    let version = run_row.and_then(version_of_run);
    if version.is_none() {
        forget_versions(tables)?;
    }
    if run_row.is_some() && version < Some(PURGES_SINCE) {
        assume_unpurged(tables)?;
    }

    // A program that maintains the lists of Activity leaves a copy of its run's row.
    let are_lists_current = run_row.is_some()
        && run_row == tables.meta.get(tag::LISTED_BY).map_err(store_error)?.as_deref();
    if !are_lists_current {
        activity_lists::rebuild(tables)?;
    }
    Ok(())
}

/// Schedules a purge after a run of a program that did not record whether it erased anything.
fn assume_unpurged(tables: &Tables) -> Result<(), StoreError> {
    if tables.meta.contains_key(tag::UNPURGED).map_err(store_error)? {
        return Ok(());
    }
    let mut batch = tables.db.batch();
    batch.insert(&tables.meta, tag::UNPURGED, unix_ms(SystemTime::now()).to_be_bytes());
    batch.commit().map_err(store_error)
}

/// Bytes that are free for this process on the database's volume.
pub(crate) fn free_bytes(folder: &Path) -> Option<u64> {
    // The database's own folder is briefly missing during a purge.
    let stat =
        rustix::fs::statvfs(folder).or_else(|_| rustix::fs::statvfs(folder.with_file_name(".")));
    stat.ok().map(|stat| stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// Forgets the other servers' versions. While an older program ran here, they may have been
/// downgraded too.
fn forget_versions(tables: &Tables) -> Result<(), StoreError> {
    let mut batch = tables.db.batch();
    for holder in meta_rows(tables, tag::NAME_HOLDER, read_name_holder) {
        let holder = NameHolder { minor: None, ..holder? };
        batch.insert(&tables.meta, name_holder_key(&holder.slot), name_holder_value(&holder));
    }
    batch.commit().map_err(store_error)
}

fn read_run(row: &[u8]) -> Result<RunRow, StoreError> {
    postcard::from_bytes(row)
        .map_err(|_| StoreError::Corrupt("the row of the newest run does not parse".into()))
}

impl Store for FjallStore {
    type Reader = FjallReader;

    fn load(&mut self) -> Result<LoadedState, StoreError> {
        with_tables(&self.shared, |tables| {
            let mut loaded = LoadedState {
                logs: self.heads.values().copied().collect(),
                ..LoadedState::default()
            };
            for row in tables.db.snapshot().iter(&tables.reg) {
                let (key, value) = row.into_inner().map_err(store_error)?;
                let key = read_register_key(&key)?;
                loaded.registers.push((key, read_register(&key, &value)?));
            }
            loaded.registers.sort_by_key(|(key, _)| *key);

            loaded.sums = meta_rows(tables, tag::SUM, read_sum).collect::<Result<_, _>>()?;
            loaded.files =
                meta_rows(tables, tag::FILE, encoding::read_file).collect::<Result<_, _>>()?;
            loaded.disks = meta_rows(tables, tag::DISK, read_disk).collect::<Result<_, _>>()?;
            loaded.slots =
                meta_rows(tables, tag::NAME_HOLDER, read_name_holder).collect::<Result<_, _>>()?;

            if let Some(row) = tables.meta.get(tag::HEALTH).map_err(store_error)? {
                loaded.disk_health = read_health(&row)?;
            }
            let time = tables.meta.get(tag::TIME).map_err(store_error)?;
            loaded.time = time.as_deref().map(read_time).transpose()?;
            Ok(loaded)
        })
    }

    fn commit(&mut self, batch: &Batch) -> Result<Committed, StoreError> {
        match &self.write_state {
            WriteState::Healthy => {}
            WriteState::Unconfirmed(reason) => return Err(unconfirmed(reason)),
            WriteState::Full(pending) => {
                self.check_minimum_space()?;
                if let Some(arrived) = self.reopen(pending.clone())?
                    && arrived.is_of(batch)
                {
                    // It was read back, but perhaps from the page cache, so write it again.
                    return self.write(arrived);
                }
            }
        }

        self.check_minimum_space()?;
        let heads = self.heads_after(batch)?;
        let (rows, done) = with_tables(&self.shared, |tables| {
            plan(&SnapshotReader::for_writing(tables, &self.recent_ids), batch)
        })?;
        self.write(PendingWrite { heads, rows, done })
    }

    fn check_space(&self) -> Result<(), String> {
        self.check_free(self.reserve)
    }

    fn release_memory(&self) {
        if matches!(self.write_state, WriteState::Healthy) && self.check_space().is_ok() {
            // The next write meets the same failure, and reports it.
            let _ = with_tables(&self.shared, |tables| tables.flush_large().map_err(store_error));
        }
    }

    fn reader(&self) -> FjallReader {
        FjallReader { shared: self.shared.clone(), durable: self.durable.subscribe() }
    }
}

impl Drop for FjallStore {
    /// Closes the database, even if readers still exist.
    fn drop(&mut self) {
        *self.shared.write().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

/// Reads concurrently with the writer.
#[derive(Clone)]
pub struct FjallReader {
    shared: Shared,
    durable: watch::Receiver<Vector>,
}

impl FjallReader {
    /// Watches the durable events. Borrow the value only briefly, because the writer waits for it.
    #[doc(hidden)]
    pub fn durable(&self) -> watch::Receiver<Vector> {
        self.durable.clone()
    }

    /// The last event of each log.
    #[doc(hidden)]
    pub fn heads(&self) -> Result<BTreeMap<Log, LoadedLog>, StoreError> {
        with_tables(&self.shared, read_heads)
    }

    /// The messages among these events that have a file.
    #[doc(hidden)]
    pub fn files_within(&self, events: &Vector) -> Result<Vec<Identity>, StoreError> {
        with_tables(&self.shared, |tables| {
            let mut messages = Vec::new();
            for row in meta_rows(tables, tag::FILE, encoding::read_file) {
                let (message, row) = row?;
                if row.event.seq <= events.upto(row.event.log) {
                    messages.push(message);
                }
            }
            Ok(messages)
        })
    }

    /// Runs lookups on one snapshot of the database.
    #[doc(hidden)]
    pub fn with_view<T>(
        &self,
        run: impl FnOnce(&SnapshotReader<'_>) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        with_tables(&self.shared, |tables| run(&SnapshotReader::now(tables)))
    }
}

impl Reader for FjallReader {
    fn read(&self, query: &Query) -> Result<Rows, StoreError> {
        if let Query::Scrub { at: ScrubPosition::Table(keyspace, table), .. } = query {
            let step = |tables: &Tables| integrity::table_files::step(tables, (*keyspace, *table));
            return with_tables(&self.shared, step).map(Rows::Scrubbed);
        }

        let mut rows = self.with_view(|snapshot| answer(snapshot, query))?;
        if let Rows::Scrubbed(step) = &mut rows {
            // Once the rows have been scrubbed, the database's table files are next.
            step.next.get_or_insert(ScrubPosition::Table(0, 0));
        }
        Ok(rows)
    }
}

/// Runs an operation on a database that may be damaged. The database may panic on damaged files,
/// which becomes an error that says what it was `doing`.
#[doc(hidden)]
pub fn guarded<T>(
    doing: &str,
    run: impl FnOnce() -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|_| {
        Err(StoreError::Corrupt(format!("the database panicked while {doing}")))
    })
}

/// Runs an operation on the database, which stays open meanwhile. Fails if it is closed.
fn with_tables<T>(
    shared: &Shared,
    run: impl FnOnce(&Tables) -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    match &*shared.read().unwrap_or_else(PoisonError::into_inner) {
        Some(tables) => run(tables),
        None => Err(StoreError::Io("the database is closed".into())),
    }
}

/// Durably stores the row of the latest run, and raises the recorded data format to that of this program.
fn put_run(tables: &Tables, row: &[u8]) -> Result<(), StoreError> {
    let format = tables.meta.get(tag::FORMAT).map_err(store_error)?;
    let mut batch = tables.db.batch().durability(Some(PersistMode::SyncData));
    batch.insert(&tables.meta, tag::RUN, row);
    batch.insert(&tables.meta, tag::LISTED_BY, row);
    if format.as_deref() < Some(&FORMAT.to_be_bytes()[..]) {
        // From here on, rows are written that the previous version cannot read.
        batch.insert(&tables.meta, tag::FORMAT, FORMAT.to_be_bytes());
    }
    batch.commit().map_err(store_error)
}

/// The total number of events in all logs.
fn event_count(heads: &BTreeMap<Log, LoadedLog>) -> u64 {
    heads.values().fold(0, |sum, head| sum.saturating_add(head.upto))
}

fn read_heads(tables: &Tables) -> Result<BTreeMap<Log, LoadedLog>, StoreError> {
    meta_rows(tables, tag::LOG, read_log).map(|head| head.map(|head| (head.log, head))).collect()
}

/// Checks that each log is as long as its head says. When the database drops the end of a broken
/// journal, it keeps the tables flushed meanwhile, so only some of a message's rows may survive.
fn check_heads(tables: &Tables, heads: &BTreeMap<Log, LoadedLog>) -> Result<(), StoreError> {
    let snapshot = SnapshotReader::now(tables);
    for log in repair::rebuild::logs(tables) {
        let last = snapshot.last_of(log)?;
        let upto = heads.get(&log).map_or(0, |head| head.upto);
        if last != upto {
            let reason = format!("log {log} has {last} events, but its head says {upto}");
            return Err(StoreError::Corrupt(reason));
        }
    }
    Ok(())
}

/// Parses all `meta` rows with this tag. A start needs all of them; a repair uses those before the
/// first error.
fn meta_rows<T>(
    tables: &Tables,
    tag: u8,
    read: impl Fn(&[u8], &[u8]) -> Option<T>,
) -> impl Iterator<Item = Result<T, StoreError>> {
    let malformed =
        move || StoreError::Corrupt(format!("a row '{}' of meta does not parse", tag as char));
    tables.db.snapshot().prefix(&tables.meta, [tag]).map(move |row| {
        let (key, value) = row.into_inner().map_err(store_error)?;
        read(&key, &value).ok_or_else(malformed)
    })
}

#[cfg(test)]
mod damage_tests;
#[cfg(test)]
mod purge_tests;
#[cfg(test)]
mod salvage_tests;
#[cfg(test)]
mod tests;
