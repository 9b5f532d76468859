//! The database: six keyspaces, their memory bounds, and its errors in our words.

use std::panic::resume_unwind;
use std::path::Path;
use std::sync::Arc;
use std::thread;

use chatty_core::store::StoreError;
use chatty_core::wire::frame::SERVER_MINOR;
use fjall::compaction::Leveled;
use fjall::{CompressionType, Database, Keyspace, KeyspaceCreateOptions};

use super::rows::{FORMAT, FORMAT_BEFORE, tag};
use super::{contents, version};

/// Cached blocks. Little, since the kernel caches the files too.
const CACHE_BYTES: u64 = 8 * MIB;
/// The most bytes of all journals together. A start after a crash replays them.
const JOURNAL_BYTES: u64 = 128 * MIB;
/// Threads for flushing and compaction. There is one, because with two, one spins while the other compacts.
const WORKERS: usize = 1;
/// How much less urgent that thread is than everything else, as `nice` counts. So people who wait for a message do not
/// wait for it.
const WORKERS_NICE: i32 = 10;
/// Tables are cut at this size. A compaction rewrites as much of a level as the new rows lie between.
/// Our rows come in order, or at a few places of an order: with small tables most is not touched
/// again. (With the database's 64 MiB a store of a million messages was rewritten with every fourth
/// full memtable.)
const TABLE_BYTES: u64 = 4 * MIB;
/// The first level is merged into the next when it has this many tables: with eight a message costs 8 %
/// less than with four, and a fifth fewer bytes are written.
const FIRST_LEVEL_TABLES: u8 = 8;
/// Memtables of neighbouring servers in the configuration differ by one part in this many. All hold the same messages,
/// so with equal ones all would tidy up at the same moment, and a message that needs a majority of the disks would wait
/// for it. A database keeps the sizes it was made with.
const TURNS: u64 = 4;
const MIB: u64 = 1024 * 1024;

/// What a write is told after a thread of the database failed.
const POISONED: &str = "an earlier write failed";

/// An open database.
pub(crate) struct Tables {
    pub(super) db: Database,
    /// (origin, shard, seq of the first) → events that follow each other, each with its chain.
    pub(super) log: Keyspace,
    /// (room, key) → nothing: each room's timeline.
    pub(super) tl: Keyspace,
    /// (mid, account, room) → the keys of that identity, the smallest first: of messages and of changes.
    pub(super) mid: Keyspace,
    /// Registers.
    pub(super) reg: Keyspace,
    /// key → register: writes that lost and are not erased yet.
    pub(super) lost: Keyspace,
    /// Heads of logs, sums of rooms, other servers' disks, holders of slots, the runs.
    pub(super) meta: Keyspace,
}

impl Tables {
    /// Opens the database in that folder, or makes one; its journals are cut. `turn` is the server's place among those
    /// that hold the same.
    pub(super) fn open(folder: &Path, turn: usize) -> Result<Self, StoreError> {
        contents::check(folder)?;
        version::check(folder)?;
        let db = open_database(folder)?;
        let parts = TURNS + u64::try_from(turn).unwrap_or(0) % TURNS;
        // Full memtables are written out: they bound the memory, together about 30 MiB under load.
        let open = |name, memtable_mib: u64| {
            let compaction = Leveled::default()
                .with_table_target_size(TABLE_BYTES)
                .with_l0_threshold(FIRST_LEVEL_TABLES);
            let options = || {
                KeyspaceCreateOptions::default()
                    .max_memtable_size(memtable_mib * MIB * parts / TURNS)
                    .compaction_strategy(Arc::new(compaction))
            };
            db.keyspace(name, options).map_err(store_error)
        };
        let (log, tl, mid) = (open("log", 8)?, open("tl", 4)?, open("mid", 4)?);
        let (reg, lost, meta) = (open("reg", 2)?, open("lost", 1)?, open("meta", 2)?);
        let tables = Self { db, log, tl, mid, reg, lost, meta };
        tables.check_format()?;
        Ok(tables)
    }

    fn check_format(&self) -> Result<(), StoreError> {
        let held = self.meta.get(tag::FORMAT).map_err(store_error)?;
        let held = held.as_deref().map(|format| format.try_into().map(u32::from_be_bytes));
        match held {
            // All of the one before is read as well. It stays so until a run begins.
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

/// Opens the database from a thread of its own: what it starts is as urgent as who starts it.
fn open_database(folder: &Path) -> Result<Database, StoreError> {
    let open = || {
        // Without it tidying up is as urgent as the rest, and all else is as it is.
        let _ = rustix::process::nice(WORKERS_NICE);
        Database::builder(folder)
            .cache_size(CACHE_BYTES)
            .max_journaling_size(JOURNAL_BYTES)
            .worker_threads(WORKERS)
            .manual_journal_persist(true)
            // The database checks a packed row by packing it again: another version of the packer and
            // what is sound would be taken for damage.
            .journal_compression(CompressionType::None)
            .open()
            .map_err(store_error)
    };
    thread::scope(|scope| scope.spawn(open).join()).unwrap_or_else(|panic| resume_unwind(panic))
}

/// The database's error, told apart by who is at fault: the disk, or what is on it.
pub(super) fn store_error(error: fjall::Error) -> StoreError {
    match error {
        fjall::Error::Io(error) | fjall::Error::Storage(fjall::LsmError::Io(error)) => {
            use std::io::ErrorKind::{
                AlreadyExists, InvalidData, InvalidInput, NotFound, UnexpectedEof,
            };
            match error.kind() {
                // A file that another one names is gone or cut short; or the one that says that
                // there is a database is gone, and a new one is begun where the old one lies.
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
