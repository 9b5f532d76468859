//! Bounds the memory for new rows: seals full memtables while fjall is busy, and pauses the writer
//! if fjall falls behind.
//!
//! A *memtable* holds a keyspace's newest rows in memory. *Sealing* it, which fjall also calls
//! rotating, starts a new one and queues the old one to be flushed to the disk. The *worker* is
//! fjall's one background thread, which flushes memtables and compacts files.
//!
//! This module works around a deadlock (<https://github.com/fjall-rs/fjall/pull/323>). While a
//! memtable is full, fjall asks its worker after every batch to seal it. These requests go through
//! a queue of 1,000 entries, which they fill during a long compaction. When the worker then seals
//! the memtable, it adds the flush to its own full queue, and blocks forever. Memtables and the
//! journal then grow without limit. If the writer seals the memtable itself, there is at most one
//! request for each memtable.

use std::thread;
use std::time::Duration;

use fjall::{AbstractTree as _, PersistMode};

use super::Table;
use super::tables::{Tables, memtable_bytes};

/// The most memtables of one keyspace that wait to be flushed. With more, fjall pauses the writer
/// itself, and does not resume it if the worker fails.
const SEALED_MEMTABLES_MAX: usize = 3;
/// The largest memtable that stays in memory while little is written.
const CALM_MEMTABLE_BYTES: u64 = 1 << 20;
/// How often a paused writer checks whether it can continue.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

impl Tables {
    /// Seals the full memtables if the worker is busy. Blocks while too many sealed ones wait to be
    /// flushed. Code that commits repeatedly must call this before each batch.
    pub(super) fn apply_backpressure(&self) -> fjall::Result<()> {
        for table in Table::ALL {
            let keyspace = self.keyspace(table);
            let is_full = keyspace.tree.active_memtable().size() > memtable_bytes(table);

            // If the worker is idle, it seals the memtable itself, which doesn't delay the writer.
            if is_full && self.is_worker_busy() {
                while keyspace.sealed_memtable_count() >= SEALED_MEMTABLES_MAX {
                    // This call is made for its error: it fails if the worker has failed, which
                    // ends the wait.
                    self.db.persist(PersistMode::Buffer)?;
                    thread::sleep(POLL_INTERVAL);
                }
                keyspace.rotate_memtable()?;
            }
        }
        Ok(())
    }

    /// Starts to flush the large memtables that a burst of writes has left in memory. Does nothing
    /// if the worker is busy.
    pub(super) fn flush_large_memtables(&self) -> fjall::Result<()> {
        if self.is_worker_busy() {
            return Ok(());
        }

        for keyspace in self.keyspaces() {
            if keyspace.tree.active_memtable().size() > CALM_MEMTABLE_BYTES {
                keyspace.rotate_memtable()?;
            }
        }
        Ok(())
    }

    /// Whether the worker is compacting, or has a memtable to flush.
    fn is_worker_busy(&self) -> bool {
        self.db.active_compactions() > 0
            || self.keyspaces().iter().any(|keyspace| keyspace.sealed_memtable_count() > 0)
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{Log, Origin, ServerId};
    use chatty_core::store::Row;

    use super::super::writes::Writes;
    use super::*;

    /// Commits a batch with one small row in `meta`, as every message does.
    fn write_small_row(tables: &Tables, number: u64) {
        let mut writes = Writes::new(tables, 1);
        writes.row(&Row::Disk(ServerId::new(1), Log::of(Origin::new(1)), number)).unwrap();
        writes.commit().unwrap();
    }

    #[test]
    fn writes_during_a_long_flush_do_not_deadlock_the_worker() {
        let folder = tempfile::tempdir().unwrap();
        let tables = Tables::open(folder.path(), 0).unwrap();

        // Stall the worker: give it a memtable to flush, and hold the lock that it needs for that.
        let flush_lock = tables.log.tree.get_flush_lock();
        tables.log.insert("key", "value").unwrap();
        tables.log.rotate_memtable().unwrap();

        // Fill the memtable of `meta`, then write more batches than the worker's queue has entries.
        let full_bytes = usize::try_from(memtable_bytes(Table::Meta)).unwrap();
        tables.meta.insert("key", vec![0; full_bytes]).unwrap();
        (0..1100).for_each(|number| write_small_row(&tables, number));
        assert_eq!(tables.meta.sealed_memtable_count(), 1);

        // The loop ends once that memtable is flushed. A deadlocked worker would never flush it.
        drop(flush_lock);
        while tables.meta.table_count() == 0 {
            write_small_row(&tables, 0);
        }
    }
}
