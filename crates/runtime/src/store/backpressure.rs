//! Seals full memtables while the database's worker is busy, and pauses writes if it falls behind.
//!
//! A *memtable* holds a keyspace's newest rows in memory. *Sealing* it starts a new one, and queues
//! the old one to be flushed to the disk.
//!
//! fjall asks its worker to seal a full memtable after every batch, through a queue of 1,000
//! entries. During a long compaction these requests fill the queue. The worker then blocks forever
//! when it queues the flush for itself, and memtables and the journal grow without limit
//! (<https://github.com/fjall-rs/fjall/pull/323>). If the writer seals the memtable instead, there
//! is at most one request for each.

use std::thread;
use std::time::Duration;

use fjall::{AbstractTree as _, PersistMode};

use super::Table;
use super::tables::{Tables, memtable_bytes};

/// The most memtables of one keyspace that wait to be flushed. With more, fjall pauses the writer
/// itself, and does not resume it if the worker fails.
const SEALED_MEMTABLES: usize = 3;
/// The size of a memtable that is left in memory while little is written.
const CALM_MEMTABLE_BYTES: u64 = 1 << 20;
/// How often a paused writer checks whether it can continue.
const POLL: Duration = Duration::from_millis(1);

impl Tables {
    /// Makes room for the next batch. Anything that commits repeatedly must call this first.
    pub(super) fn make_room(&self) -> fjall::Result<()> {
        for table in Table::ALL {
            let keyspace = self.keyspace(table);
            let is_full = keyspace.tree.active_memtable().size() > memtable_bytes(table);

            // An idle worker seals it at once, so that the writer is not delayed.
            if is_full && self.is_worker_busy() {
                while keyspace.sealed_memtable_count() >= SEALED_MEMTABLES {
                    // This returns an error if the worker has failed.
                    self.db.persist(PersistMode::Buffer)?;
                    thread::sleep(POLL);
                }
                keyspace.rotate_memtable()?;
            }
        }
        Ok(())
    }

    /// Starts to flush the memtables that a peak has left behind.
    pub(super) fn flush_large(&self) -> fjall::Result<()> {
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

    /// Writes one small row, as a message does.
    fn write(tables: &Tables, number: u64) {
        let mut writes = Writes::new(tables, 1);
        writes.row(&Row::Disk(ServerId::new(1), Log::of(Origin::new(1)), number)).unwrap();
        writes.commit().unwrap();
    }

    #[test]
    fn writes_during_a_long_flush_do_not_deadlock_the_worker() {
        let folder = tempfile::tempdir().unwrap();
        let tables = Tables::open(folder.path(), 0).unwrap();
        let stalled = tables.log.tree.get_flush_lock();
        tables.log.insert("key", "value").unwrap();
        tables.log.rotate_memtable().unwrap();

        let full = usize::try_from(memtable_bytes(Table::Meta)).unwrap();
        tables.meta.insert("key", vec![0; full]).unwrap();
        // More batches than the worker's queue has entries.
        (0..1100).for_each(|number| write(&tables, number));
        assert_eq!(tables.meta.sealed_memtable_count(), 1);

        drop(stalled);
        while tables.meta.table_count() == 0 {
            write(&tables, 0);
        }
    }
}
