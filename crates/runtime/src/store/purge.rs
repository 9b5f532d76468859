//! Removes erased text from the disk by rewriting the database.
//!
//! Erasing an event only writes a newer row, and the old bytes stay in journals and tables. A purge
//! copies the live rows to `db.purge` while the server keeps writing. It copies the rows that
//! changed meanwhile again (`change_log.rs`), the last few with writes paused. Then it swaps the
//! folders:
//!
//! 1. `db` is renamed to `db.old`.
//! 2. `db.purge` is renamed to `db`. Writes resume once that is durable.
//! 3. `db.old` is renamed to `db.purge` and deleted.
//!
//! So after a crash, `db.old` is the database if `db` is missing, and `db.purge` is never needed.
//! Rows are copied unchanged, including the format and the latest run, and the high-water mark
//! beside the database stays valid.

use std::fs;
use std::io;
use std::ops::Bound;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::PoisonError;
use std::time::{Duration, Instant};

use chatty_core::store::{StoreError, Successor};
use fjall::{KvPair, PersistMode, Readable as _, UserKey};

use super::change_log::{ChangeLog, ChangedRows};
use super::encoding::{read_successor, tag};
use super::integrity::manifest::KEYSPACES;
use super::repair::quarantine;
use super::tables::{Tables, store_error};
use super::{Shared, Table, check_heads, free_bytes, guarded, read_heads, with_tables};
use crate::system::files;
use crate::system::wall_clock::unix_ms;

const MIB: u64 = 1024 * 1024;
/// The unit in which `stat` counts the blocks of a file.
const STAT_BLOCK_BYTES: u64 = 512;
/// The bytes that are read at once and become one table. Each table is synced, so the journal's
/// fsync never waits behind more than this.
const STEP_BYTES: usize = 4 * 1024 * 1024;
/// The most rows in such a step, since small rows take several times their size in memory.
const STEP_ROWS: usize = 65_536;
/// Changed rows are copied between two steps once there are this many.
const BACKLOG_ROWS: usize = 32_768;
/// The most changed rows in one batch. Writes are paused once no more than this many are left.
const BATCH_ROWS: usize = 1024;
/// How often changed rows are copied at the end before writes are paused anyway.
const CATCH_UP_ROUNDS: usize = 8;

/// Why a purge failed. No data was lost.
#[derive(Debug, thiserror::Error)]
pub enum PurgeError {
    #[error(
        "not enough free space: a purge needs {} MiB for a copy of the database and {} MiB for `disk_reserve_mib`, but \
         {} MiB are free; free up space on the volume of {}",
        copy.div_ceil(MIB), reserve / MIB, free / MIB, folder.display()
    )]
    NoSpace { copy: u64, reserve: u64, free: u64, folder: PathBuf },
    #[error("the copy could not keep up with new writes; try again when the server is less busy")]
    Overtaken,
    /// The database in use cannot be read.
    #[error(transparent)]
    Read(#[from] StoreError),
    #[error("writing the copy of the database failed: {0}")]
    Write(String),
    #[error("deleting old data failed: {0}")]
    Delete(io::Error),
    /// The database is closed. The next start finishes or undoes the swap.
    #[error(
        "switching to the purged database failed ({0}); check the disk, then start the server again"
    )]
    Swap(String),
}

fn write_error(error: impl ToString) -> PurgeError {
    PurgeError::Write(error.to_string())
}

/// The result of a purge.
#[derive(Clone, Copy, Debug)]
pub struct PurgeSummary {
    /// The size of the new database.
    pub bytes: u64,
    /// How long reads and writes had to wait.
    pub pause: Duration,
}

/// Purges a database that is in use.
#[derive(Clone)]
pub struct Purger {
    pub(super) shared: Shared,
    pub(super) folder: PathBuf,
    pub(super) stagger: usize,
    pub(super) reserve: u64,
}

impl Purger {
    /// The folder that contains the database.
    pub fn data_folder(&self) -> &Path {
        self.folder.parent().unwrap_or(&self.folder)
    }

    /// The Unix millisecond since which files may have held erased text, if they do.
    pub fn needed_since_ms(&self) -> Result<Option<u64>, StoreError> {
        let row = with_tables(&self.shared, |tables| {
            tables.meta.get(tag::UNPURGED).map_err(store_error)
        })?;
        let erased = row.map(|row| (*row).try_into().map_or(0, u64::from_be_bytes));
        let recovered = quarantine::recovered(&self.folder).into_iter().map(|(_, at)| unix_ms(at));
        Ok(recovered.chain(erased).min())
    }

    /// Whether deleted messages or outdated annotations still wait to be erased.
    pub fn has_queued_deletions(&self) -> Result<bool, StoreError> {
        with_tables(&self.shared, |tables| {
            for row in tables.db.snapshot().iter(&tables.lost) {
                let successor = read_successor(&row.value().map_err(store_error)?)?;
                if !matches!(successor, Successor::Register(_)) {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }

    /// The damaged databases that a purge keeps, because they may hold events that no server has.
    pub fn unrecovered(&self) -> Vec<PathBuf> {
        quarantine::unrecovered(&self.folder)
    }

    /// Checks that a copy of the database fits on its volume.
    pub fn check_space(&self) -> Result<(), PurgeError> {
        self.require_space(bytes_on_disk(&self.folder))
    }

    fn require_space(&self, copy: u64) -> Result<(), PurgeError> {
        let reserve = self.reserve;
        match free_bytes(&self.folder).filter(|free| *free < copy.saturating_add(reserve)) {
            Some(free) => {
                Err(PurgeError::NoSpace { copy, reserve, free, folder: self.folder.clone() })
            }
            None => Ok(()),
        }
    }

    /// Starts a purge of what has been erased so far. Only one may run at a time. It deletes the
    /// damaged databases that have been recovered.
    pub fn begin(&self) -> Result<Purge<'_>, PurgeError> {
        recover(&self.folder).map_err(PurgeError::Delete)?;
        for (damaged, _) in quarantine::recovered(&self.folder) {
            discard(&self.folder, &damaged).map_err(PurgeError::Delete)?;
        }
        self.check_space()?;
        self.between_batches(ChangeLog::start);
        Ok(Purge(self))
    }

    /// Calls `change` under the exclusive lock, so that no batch is half collected at that moment.
    fn between_batches(&self, change: fn(&ChangeLog)) {
        if let Some(tables) = &*self.shared.write().unwrap_or_else(PoisonError::into_inner) {
            change(&tables.changes);
        }
    }
}

/// A purge in progress. Dropping it cancels it.
pub struct Purge<'a>(&'a Purger);

impl Purge<'_> {
    /// Copies the database, switches to the copy and deletes the original.
    pub fn finish(self) -> Result<PurgeSummary, PurgeError> {
        let copy = self.copy()?;
        self.switch_to(copy)
    }

    /// Copies all rows, except for the latest changes.
    pub(super) fn copy(&self) -> Result<Tables, PurgeError> {
        let folder = copy_path(&self.0.folder);
        let copy = Tables::open(&folder, self.0.stagger).map_err(write_error)?;
        self.0.between_batches(ChangeLog::start_rows);
        for table in Table::ALL {
            self.copy_table(table, &copy)?;
        }

        for _ in 0..CATCH_UP_ROUNDS {
            if self.catch_up(&copy)? <= BATCH_ROWS {
                break;
            }
        }

        files::sync_folder(&folder.join(KEYSPACES)).map_err(write_error)?;
        files::sync_folder(&folder).map_err(write_error)?;
        Ok(copy)
    }

    /// Copies one keyspace in steps. Each step reads a new snapshot, so that the purge keeps no
    /// outdated tables alive.
    fn copy_table(&self, table: Table, copy: &Tables) -> Result<(), PurgeError> {
        let mut from = Bound::Unbounded;
        loop {
            let rows = self.read(|tables| read_step(tables, table, from))?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            from = Bound::Excluded(last.clone());
            self.0.require_space(STEP_BYTES as u64)?;

            // This bypasses the journal, which would have to be replayed while writes are paused.
            let mut ingestion = copy.keyspace(table).start_ingestion().map_err(write_error)?;
            for (key, value) in rows {
                ingestion.write(key, value).map_err(write_error)?;
            }
            ingestion.finish().map_err(write_error)?;

            if self.read(|tables| Ok(tables.changes.len()))? >= BACKLOG_ROWS {
                self.catch_up(copy)?;
            }
        }
    }

    /// Copies the rows that have changed, and returns their number.
    fn catch_up(&self, copy: &Tables) -> Result<usize, PurgeError> {
        let shared = self.0.shared.read().unwrap_or_else(PoisonError::into_inner);
        copy_changes(shared.as_ref().ok_or_else(closed)?, copy)
    }

    fn read<T>(&self, run: impl FnOnce(&Tables) -> Result<T, StoreError>) -> Result<T, StoreError> {
        guarded("reading", || with_tables(&self.0.shared, run))
    }

    /// Pauses reads and writes, completes the copy and swaps it in. Then deletes the original.
    pub(super) fn switch_to(self, copy: Tables) -> Result<PurgeSummary, PurgeError> {
        let Purger { shared, folder, stagger, .. } = self.0;
        let began = Instant::now();
        let mut shared = shared.write().unwrap_or_else(PoisonError::into_inner);
        complete(shared.as_ref().ok_or_else(closed)?, copy)?;

        // A database finds its files by path, so both must be closed before they move.
        *shared = None;
        swap(folder).map_err(|error| PurgeError::Swap(error.to_string()))?;
        let opened = guarded("opening it", || Tables::open(folder, *stagger));
        *shared = Some(opened.map_err(|error| PurgeError::Swap(error.to_string()))?);
        drop(shared);
        let pause = began.elapsed();

        discard(folder, &old_path(folder)).map_err(PurgeError::Delete)?;
        Ok(PurgeSummary { bytes: bytes_on_disk(folder), pause })
    }
}

impl Drop for Purge<'_> {
    fn drop(&mut self) {
        self.0.between_batches(ChangeLog::stop);
        // If this fails, the next purge or start deletes it.
        let _ = files::remove_folder(&copy_path(&self.0.folder));
    }
}

fn closed() -> StoreError {
    StoreError::Io("the database is closed".into())
}

/// Reads the next rows of a keyspace, up to the limits of one step.
fn read_step(
    tables: &Tables,
    table: Table,
    from: Bound<UserKey>,
) -> Result<Vec<KvPair>, StoreError> {
    let mut rows = Vec::new();
    let mut bytes = 0;
    for row in tables.db.snapshot().range(tables.keyspace(table), (from, Bound::Unbounded)) {
        let (key, value) = row.into_inner().map_err(store_error)?;
        bytes += key.len() + value.len();
        rows.push((key, value));
        if bytes >= STEP_BYTES || rows.len() >= STEP_ROWS {
            break;
        }
    }
    Ok(rows)
}

/// Durably copies the current state of the rows that have changed, and returns their number.
fn copy_changes(tables: &Tables, copy: &Tables) -> Result<usize, PurgeError> {
    let changed: ChangedRows = tables.changes.take().ok_or(PurgeError::Overtaken)?;
    let changed: Vec<_> = changed.into_iter().collect();
    for rows in changed.chunks(BATCH_ROWS) {
        copy.make_room().map_err(write_error)?;
        let mut batch = copy.db.batch();
        for (table, key) in rows {
            match tables.keyspace(*table).get(key).map_err(store_error)? {
                Some(value) => batch.insert(copy.keyspace(*table), key.clone(), value),
                None => batch.remove(copy.keyspace(*table), key.clone()),
            }
        }
        batch.commit().map_err(write_error)?;
    }
    copy.db.persist(PersistMode::SyncData).map_err(write_error)?;
    Ok(changed.len())
}

/// Makes the copy equal to a database that nobody is writing to, checks it and closes it.
fn complete(tables: &Tables, copy: Tables) -> Result<(), PurgeError> {
    copy_changes(tables, &copy)?;

    // Text that was erased after the purge began may have been copied, and needs another one.
    let mut batch = copy.db.batch().durability(Some(PersistMode::SyncData));
    match tables.changes.first_erasure_ms() {
        Some(ms) => batch.insert(&copy.meta, tag::UNPURGED, ms.to_be_bytes()),
        None => batch.remove(&copy.meta, tag::UNPURGED),
    }
    batch.commit().map_err(write_error)?;

    let heads = read_heads(&copy).map_err(write_error)?;
    if heads != read_heads(tables)? {
        return Err(write_error("its logs differ from the original's"));
    }
    check_heads(&copy, &heads).map_err(write_error)
}

fn swap(folder: &Path) -> io::Result<()> {
    fs::rename(folder, old_path(folder))?;
    files::sync_parent(folder)?;
    fs::rename(copy_path(folder), folder)?;
    files::sync_parent(folder)
}

/// Deletes another database beside the one in `folder`. It is renamed first, so that a crash
/// leaves no part of it under its name.
fn discard(folder: &Path, other: &Path) -> io::Result<()> {
    let trash = copy_path(folder);
    files::remove_folder(&trash)?;
    fs::rename(other, &trash)?;
    files::sync_parent(folder)?;
    files::remove_folder(&trash)?;
    files::sync_parent(folder)
}

/// Finishes or undoes a purge that was interrupted. The caller must hold the data folder's lock.
pub(super) fn recover(folder: &Path) -> io::Result<()> {
    let old = old_path(folder);
    if old.try_exists()? {
        if folder.try_exists()? {
            // The swap may not be durable yet if only the process died.
            files::sync_parent(folder)?;
            return discard(folder, &old);
        }
        fs::rename(old, folder)?;
        files::sync_parent(folder)?;
    }
    files::remove_folder(&copy_path(folder))
}

/// Where the copy is written. Databases are also moved there to be deleted.
fn copy_path(folder: &Path) -> PathBuf {
    folder.with_extension("purge")
}

/// Where the original database is during the swap.
pub(super) fn old_path(folder: &Path) -> PathBuf {
    folder.with_extension("old")
}

/// The space that a folder's files take. Journals are sparse, so their length would be too much.
fn bytes_on_disk(folder: &Path) -> u64 {
    let size = |entry: fs::DirEntry| match entry.metadata() {
        Ok(found) if found.is_dir() => bytes_on_disk(&entry.path()),
        Ok(found) => found.blocks() * STAT_BLOCK_BYTES,
        // Compaction has just deleted it.
        Err(_) => 0,
    };
    fs::read_dir(folder).into_iter().flatten().flatten().map(size).sum()
}
