//! Silent bit flips on a simulated disk.
//!
//! The database checksums everything that it reads, so an ordinary read of a corrupted event fails.
//! Only a scrub gets the corrupted data: the bits may have flipped before the checksum was
//! computed, and then only the hash chain reveals it.

use std::collections::BTreeSet;

use chatty_core::event::Event;
use chatty_core::id::{EventId, Log};
use chatty_core::kit::InterceptedDisk;
use chatty_core::rng::Rng;
use chatty_core::store::{Batch, Committed, Entry, Query, Rows, StoreReader, answer, plan};

use crate::environment::disk::Disk;

/// The maximum number of events corrupted at once.
const FLIPS_MAX: u64 = 3;

/// The corrupted events of a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BitRot(BTreeSet<EventId>);

impl BitRot {
    /// Whether nothing is corrupted.
    pub(crate) fn is_none(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether everything that is corrupted in `other` is corrupted here too.
    pub(crate) fn is_superset(&self, other: &Self) -> bool {
        self.0.is_superset(&other.0)
    }

    /// The number of events in a log before the first corrupted one.
    pub(crate) fn intact_prefix(&self, log: Log) -> usize {
        let first = self.0.range(EventId { log, seq: 0 }..).next().filter(|id| id.log == log);
        first.map_or(usize::MAX, |id| usize::try_from(id.seq - 1).unwrap_or(usize::MAX))
    }

    /// The result of reading these events.
    fn read(&self, mut entries: Vec<Entry>, reads: CorruptRead) -> Result<Vec<Entry>, String> {
        let has = |entry: &&mut Entry| self.0.contains(&entry.event.id(entry.log));
        for entry in entries.iter_mut().filter(has) {
            match reads {
                CorruptRead::Fails => {
                    let log = entry.log;
                    let seq = entry.event.seq;
                    return Err(format!("the checksum of {log} {seq} is wrong"));
                }
                CorruptRead::Flipped => entry.event = flipped(&entry.event).into(),
            }
        }
        Ok(entries)
    }
}

impl Disk {
    /// Corrupts some events. Returns `false` if the disk has none.
    pub(crate) fn flip(&mut self, rng: &mut Rng) -> bool {
        let ids = |(log, held): (&Log, &Vec<Entry>)| {
            let log = *log;
            (1..=held.len() as u64).map(move |seq| EventId { log, seq })
        };
        let all: Vec<EventId> = self.logs().iter().flat_map(ids).collect();
        if all.is_empty() {
            return false;
        }

        for _ in 0..1 + rng.below(FLIPS_MAX) {
            self.rot.0.insert(all[rng.below(all.len() as u64) as usize]);
        }
        true
    }

    /// Answers a query as the database would.
    ///
    /// # Errors
    /// The query read corrupted data.
    pub(crate) fn try_read(&self, query: &Query) -> Result<Rows, String> {
        if self.rot.is_none() {
            return Ok(self.read(query));
        }
        let scrubs = matches!(query, Query::Scrub { .. });
        answer(
            &self.corrupted_view(if scrubs { CorruptRead::Flipped } else { CorruptRead::Fails }),
            query,
        )
    }

    /// Writes and syncs a batch.
    ///
    /// # Errors
    /// The write had to read corrupted data. Nothing was written.
    pub(crate) fn try_commit(&mut self, batch: &Batch) -> Result<Committed, String> {
        if !self.rot.is_none() {
            plan(&self.corrupted_view(CorruptRead::Fails), batch)?;
        }
        Ok(self.commit(batch))
    }

    fn corrupted_view(&self, reads: CorruptRead) -> impl StoreReader<Error = String> {
        let events = move |entries: Vec<Entry>| self.rot.read(entries, reads);
        InterceptedDisk { disk: self, events }
    }
}

/// What reading a corrupted event returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CorruptRead {
    /// An error.
    Fails,
    /// The corrupted data.
    Flipped,
}

/// Returns the event with one bit flipped.
fn flipped(event: &Event) -> Event {
    let mut event = event.clone();
    match event.body.last_mut() {
        Some(last) => *last ^= 1 << (event.seq % 8),
        None => event.wall_ms ^= 1 << (event.seq % 8),
    }
    event
}
