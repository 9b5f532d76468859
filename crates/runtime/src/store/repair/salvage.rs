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

/// Finds the events of the damaged database in `quarantined` that the `current` one lacks, and
/// passes them to `give` in batches, in their original order. Waits after each batch until it is
/// stored. Returns the number of events.
///
/// # Errors
/// One of the two databases cannot be read.
pub fn salvage_events(
    quarantined: &Path,
    current: &FjallReader,
    mut give: impl FnMut(Vec<Entry>),
) -> Result<u64, StoreError> {
    let old = guarded("opening it", || Tables::open(quarantined, 0))?;
    let held = with_tables(&current.shared, |tables| Ok(heads(tables)))?;

    // The first pass learns which registers the events write, and which messages they delete.
    let mut damaged = DamagedState::new(|message: &Identity| {
        guarded("reading", || is_gone(&SnapshotReader::now(&old), message)) == Ok(true)
    });
    let mut first_pass = cursors(&old, &held);
    while let Some(entry) = next_event(&old, &mut first_pass) {
        damaged.add(&entry);
    }

    let is_missing = |entry: &Entry| {
        with_tables(&current.shared, |tables| {
            damaged.is_missing(&SnapshotReader::now(tables), entry)
        })
    };

    // The second pass hands over the events that are missing.
    let mut second_pass = cursors(&old, &held);
    let mut count = 0;
    loop {
        let mut batch: Vec<Entry> = Vec::new();
        while batch.len() < BATCH_EVENTS
            && let Some(entry) = next_event(&old, &mut second_pass)
        {
            if is_missing(&entry)? {
                batch.push(entry);
            }
        }

        let Some(last) = batch.last().cloned() else { return Ok(count) };
        count += batch.len() as u64;
        give(batch);

        let until = Instant::now() + WRITE_TIMEOUT;
        while is_missing(&last)? && Instant::now() < until {
            thread::sleep(POLL_INTERVAL);
        }
    }
}

/// The unread part of a log.
struct LogCursor {
    /// The number of the first event that has not been read yet.
    next: u64,
    /// The number of the log's last event.
    last: u64,
    /// Events that have been read but not returned yet.
    ready: VecDeque<Entry>,
}

/// Returns a cursor for each log that goes further in the old database than `held` says.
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
fn next_event(old: &Tables, logs: &mut BTreeMap<Log, LogCursor>) -> Option<Entry> {
    logs.retain(|log, cursor| fill(old, *log, cursor));
    let first =
        logs.values_mut().min_by_key(|cursor| cursor.ready.front().map(|entry| entry.event.hlc))?;
    first.ready.pop_front()
}

/// Reads ahead, skipping unreadable rows, until there is an event. Returns whether there is one.
fn fill(old: &Tables, log: Log, cursor: &mut LogCursor) -> bool {
    while cursor.ready.is_empty() && cursor.next <= cursor.last {
        let row = guarded("reading", || SnapshotReader::now(old).chunk_of(log, cursor.next));
        let events = row.into_iter().flatten().filter(|entry| entry.event.seq >= cursor.next);
        cursor.ready.extend(events);
        let read = cursor.ready.back().map_or(cursor.next, |last| last.event.seq);
        cursor.next = read.saturating_add(1);
    }
    !cursor.ready.is_empty()
}
