//! Salvages the events that a damaged database holds after the damage.
//!
//! A log has no gaps, so a repair keeps each log only up to the damage, and the rest comes from the
//! other servers. This module finds the events that none of them has, so that they can be rewritten
//! under their old IDs.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use chatty_core::event::Identity;
use chatty_core::id::Log;
use chatty_core::store::salvage::{DamagedState, is_gone};
use chatty_core::store::{Entry, StoreError};

use super::rebuild::{heads, logs};
use crate::store::snapshot_reader::SnapshotReader;
use crate::store::tables::Tables;
use crate::store::{FjallReader, guarded, with_tables};

/// The maximum number of events passed on at once.
const BATCH_EVENTS: usize = 256;
/// How long to wait until they are stored.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often to check for them.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Passes to `give` the events of the database in `aside` that are missing from the one that `now`
/// reads, in their original order. Waits after each batch until it is stored. Returns the number of
/// events.
///
/// # Errors
/// One of the two databases cannot be read.
pub fn salvage_events(
    aside: &Path,
    now: &FjallReader,
    mut give: impl FnMut(Vec<Entry>),
) -> Result<u64, StoreError> {
    let old = guarded("opening it", || Tables::open(aside, 0))?;
    let held = with_tables(&now.shared, |tables| Ok(heads(tables)))?;
    let mut damaged = DamagedState::new(|message: &Identity| {
        guarded("reading", || is_gone(&SnapshotReader::now(&old), message)) == Ok(true)
    });
    let mut first_look = cursors(&old, &held);
    while let Some(entry) = next(&old, &mut first_look) {
        damaged.add(&entry);
    }

    let is_missing = |entry: &Entry| {
        with_tables(&now.shared, |tables| damaged.is_missing(&SnapshotReader::now(tables), entry))
    };
    let mut behind = cursors(&old, &held);

    let mut count = 0;
    loop {
        let mut piece: Vec<Entry> = Vec::new();
        while piece.len() < BATCH_EVENTS
            && let Some(entry) = next(&old, &mut behind)
        {
            if is_missing(&entry)? {
                piece.push(entry);
            }
        }

        let Some(last) = piece.last().cloned() else { return Ok(count) };
        count += piece.len() as u64;
        give(piece);
        let until = Instant::now() + WRITE_TIMEOUT;
        while is_missing(&last)? && Instant::now() < until {
            thread::sleep(POLL_INTERVAL);
        }
    }
}

/// The unread part of a log.
struct LogCursor {
    /// The first that was not read yet.
    next: u64,
    last: u64,
    ready: VecDeque<Entry>,
}

/// All logs of which the old database has more than is held now.
fn cursors(old: &Tables, held: &BTreeMap<Log, u64>) -> BTreeMap<Log, LogCursor> {
    let ends = heads(old);
    let snapshot = SnapshotReader::now(old);
    let mut all = BTreeMap::new();
    for log in logs(old) {
        let end = ends.get(&log).copied().unwrap_or(0);
        let last = end.max(snapshot.last_of(log).unwrap_or(0));
        let next = held.get(&log).copied().unwrap_or(0) + 1;
        if next <= last {
            all.insert(log, LogCursor { next, last, ready: VecDeque::new() });
        }
    }
    all
}

/// Returns the earliest of the logs' next events.
fn next(old: &Tables, logs: &mut BTreeMap<Log, LogCursor>) -> Option<Entry> {
    logs.retain(|log, behind| fill(old, *log, behind));
    let first = logs.values_mut().min_by_key(|log| log.ready.front().map(|e| e.event.hlc))?;
    first.ready.pop_front()
}

/// Reads ahead, skipping unreadable rows, until there is an event. Returns whether there is one.
fn fill(old: &Tables, log: Log, behind: &mut LogCursor) -> bool {
    while behind.ready.is_empty() && behind.next <= behind.last {
        let row = guarded("reading", || SnapshotReader::now(old).chunk_of(log, behind.next));
        let events = row.into_iter().flatten().filter(|entry| entry.event.seq >= behind.next);
        behind.ready.extend(events);
        let read = behind.ready.back().map_or(behind.next, |last| last.event.seq);
        behind.next = read.saturating_add(1);
    }
    !behind.ready.is_empty()
}
