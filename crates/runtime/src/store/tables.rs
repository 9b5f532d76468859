//! Opens the fjall database with its eight keyspaces, bounds their memory, and classifies errors.
//!
//! A *keyspace* is a sorted map of rows, and [`Table`] names one. The constants below use "table"
//! in fjall's sense: one of the files in which a keyspace is stored.

use std::path::Path;
use std::sync::Arc;

use chatty_core::store::StoreError;
use chatty_core::wire::frame::SERVER_MINOR;
use fjall::compaction::Leveled;
use fjall::{CompressionType, Database, Keyspace, KeyspaceCreateOptions};

use super::Table;
use super::change_log::ChangeLog;
use super::encoding::{FORMAT, FORMAT_BEFORE, tag};
use super::{integrity::manifest, integrity::toc};

/// The size of the block cache. It is small, since the kernel caches the files too.
const CACHE_BYTES: u64 = 8 * MIB;
/// The most bytes of all journals together. A start after a crash replays them.
const JOURNAL_BYTES: u64 = 128 * MIB;
/// Threads for flushing and compaction. There is one, because with two, one spins while the other
/// compacts. It has normal priority, because under overload the writer waits for it.
const WORKERS: usize = 1;
/// The target table size. A compaction rewrites the part of a level that the new rows overlap. Our
/// rows arrive in order, or at a few points, so with small tables most data is never rewritten.
/// (With the default of 64 MiB, a store of a million messages was rewritten on every fourth
/// memtable flush.)
const TABLE_BYTES: u64 = 4 * MIB;
/// The first level is merged into the next when it has this many tables. With eight, a message
/// costs 8 % less than with four, and a fifth fewer bytes are written.
const FIRST_LEVEL_TABLES: u8 = 8;
/// The memtable sizes of neighbouring servers in the configuration differ by one part in this many.
/// All servers hold the same messages, so with equal sizes they would compact at the same time and
/// delay messages that need a majority. A database keeps the sizes that it was created with.
const STAGGER_STEPS: u64 = 4;
const MIB: u64 = 1024 * 1024;

/// The error of a write after a database thread failed.
const POISONED: &str = "an earlier write failed";

/// An open database.
pub(crate) struct Tables {
    pub(super) db: Database,
    /// (origin, shard, seq of the first) → events that follow each other, each with its chain.
    pub(super) log: Keyspace,
    /// (room, key) → nothing: each room's timeline.
    pub(super) tl: Keyspace,
    /// (mid, account, room) → the keys of the messages or changes with that identity, the smallest
    /// first.
    pub(super) mid: Keyspace,
    /// Registers.
    pub(super) reg: Keyspace,
    /// key → successor: superseded and deleted events that are not erased yet.
    pub(super) lost: Keyspace,
    /// Log heads, room sums, other servers' progress, the identities of server names, and runs.
    pub(super) meta: Keyspace,
    /// (mid, account, room) → the edit, tombstone, reactions and reply counts of that message.
    pub(super) annotations: Keyspace,
    /// The Activity index: see `activity_rows.rs`.
    pub(super) activity: Keyspace,
    /// The rows written during a purge.
    pub(super) changes: ChangeLog,
}

impl Tables {
    /// Opens or creates the database in this folder. Its journals must already be checked.
    /// `stagger` is the server's index among the replicas.
    pub(super) fn open(folder: &Path, stagger: usize) -> Result<Self, StoreError> {
        toc::check(folder)?;
        manifest::check(folder)?;
        let db = open_database(folder)?;

        let parts = STAGGER_STEPS + u64::try_from(stagger).unwrap_or(0) % STAGGER_STEPS;
        let open = |name, table| {
            let compaction = Leveled::default()
                .with_table_target_size(TABLE_BYTES)
                .with_l0_threshold(FIRST_LEVEL_TABLES);
            let options = || {
                KeyspaceCreateOptions::default()
                    .max_memtable_size(memtable_bytes(table) * parts / STAGGER_STEPS)
                    .compaction_strategy(Arc::new(compaction))
            };
            db.keyspace(name, options).map_err(store_error)
        };

        let log = open("log", Table::Log)?;
        let tl = open("tl", Table::Timelines)?;
        let mid = open("mid", Table::Messages)?;
        let reg = open("reg", Table::Registers)?;
        let lost = open("lost", Table::Lost)?;
        let meta = open("meta", Table::Meta)?;
        let annotations = open("annotations", Table::Annotations)?;
        let activity = open("activity", Table::Activity)?;
        let changes = ChangeLog::default();
        let tables = Self { db, log, tl, mid, reg, lost, meta, annotations, activity, changes };
        tables.check_format()?;
        Ok(tables)
    }

    pub(super) const fn keyspaces(&self) -> [&Keyspace; 8] {
        [
            &self.log,
            &self.tl,
            &self.mid,
            &self.reg,
            &self.lost,
            &self.meta,
            &self.annotations,
            &self.activity,
        ]
    }

    pub(super) const fn keyspace(&self, table: Table) -> &Keyspace {
        match table {
            Table::Log => &self.log,
            Table::Timelines => &self.tl,
            Table::Messages => &self.mid,
            Table::Registers => &self.reg,
            Table::Lost => &self.lost,
            Table::Meta => &self.meta,
            Table::Annotations => &self.annotations,
            Table::Activity => &self.activity,
        }
    }

    /// Checks that this version can read the data. Records the format if the database is new.
    fn check_format(&self) -> Result<(), StoreError> {
        let held = self.meta.get(tag::FORMAT).map_err(store_error)?;
        let held = held.as_deref().map(|format| format.try_into().map(u32::from_be_bytes));
        match held {
            // The previous format is fully readable, and is only upgraded when a run starts.
            Some(Ok(held)) if (FORMAT_BEFORE..=SERVER_MINOR.into()).contains(&held) => Ok(()),
            None => {
                let mut batch = self.db.batch().durability(Some(fjall::PersistMode::SyncData));
                batch.insert(&self.meta, tag::FORMAT, FORMAT.to_be_bytes());
                batch.commit().map_err(store_error)
            }
            Some(format) => Err(StoreError::Unusable(format!(
                "the data has format {}, this version reads {FORMAT_BEFORE} to {SERVER_MINOR}; start the \
                 version of chatty-server that wrote it",
                format.map_or_else(|_| "unknown".into(), |format| format.to_string())
            ))),
        }
    }
}

/// The size at which a memtable is full, before staggering. These sizes bound the memory, together
/// about 30 MiB under load.
pub(super) const fn memtable_bytes(table: Table) -> u64 {
    match table {
        Table::Log => 8 * MIB,
        Table::Timelines | Table::Messages => 4 * MIB,
        Table::Registers | Table::Meta | Table::Annotations => 2 * MIB,
        Table::Lost | Table::Activity => MIB,
    }
}

fn open_database(folder: &Path) -> Result<Database, StoreError> {
    Database::builder(folder)
        .cache_size(CACHE_BYTES)
        .max_journaling_size(JOURNAL_BYTES)
        .worker_threads(WORKERS)
        .manual_journal_persist(true)
        // The database verifies a compressed row by compressing it again, so another compressor
        // version would make healthy data look damaged.
        .journal_compression(CompressionType::None)
        .open()
        .map_err(store_error)
}

/// Classifies a database error as an I/O failure or as damage.
pub(super) fn store_error(error: fjall::Error) -> StoreError {
    match error {
        fjall::Error::Io(error) | fjall::Error::Storage(fjall::LsmError::Io(error)) => {
            use std::io::ErrorKind::{
                AlreadyExists, InvalidData, InvalidInput, NotFound, UnexpectedEof,
            };
            match error.kind() {
                // A referenced file is missing or truncated, or the database's marker file is
                // missing and a new database is being created over the old one.
                NotFound | UnexpectedEof | InvalidData | InvalidInput | AlreadyExists => {
                    StoreError::Corrupt(error.to_string())
                }
                _ => StoreError::Io(error.to_string()),
            }
        }
        fjall::Error::Poisoned => StoreError::Io(POISONED.into()),
        fjall::Error::Locked => StoreError::Io("another process has the database open".into()),
        error => StoreError::Corrupt(error.to_string()),
    }
}
