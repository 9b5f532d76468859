//! Salvages the events that only a damaged database still has.
//!
//! A log has no gaps, so a repair (`rebuild.rs`) keeps each log only up to the damage, and the
//! server fetches the rest from its peers. The damaged database may have readable events beyond
//! what any peer could supply: the *leftover* events.
//!
//! This module reads the leftover events of all logs, merged in order of time. The core's
//! [`DamagedState`] decides which of them are *missing* from the database in use. A message that
//! was deleted is not missing, for example. The server writes the missing ones again, as new events
//! with their old IDs.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use chatty_core::event::Identity;
use chatty_core::id::Log;
use chatty_core::store::salvage::{DamagedState, is_gone};
use chatty_core::store::{Entry, StoreError};

use super::rebuild::{readable_lengths, readable_logs};
use crate::store::snapshot_reader::SnapshotReader;
use crate::store::tables::Tables;
use crate::store::{FjallReader, guarded, with_tables};

/// The maximum number of events passed on at once.
const BATCH_EVENTS: usize = 256;
/// The longest wait for a batch of events to be stored.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often to check whether the batch is stored.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Finds the events of the damaged database in `quarantined` that the `current` one lacks, and
/// returns their number. The events are passed to `submit` in batches, in their original order.
/// `submit` must hand them to the server, which writes them in the background.
///
/// The wait for each batch to be stored has a timeout. So only a call that returns 0 proves that
/// nothing is missing any more.
///
/// # Errors
/// One of the two databases cannot be read.
pub fn salvage_events(
    quarantined: &Path,
    current: &FjallReader,
    mut submit: impl FnMut(Vec<Entry>),
) -> Result<u64, StoreError> {
    // Damaged files can make the database panic. `guarded` turns that into an error.
    let damaged = guarded("opening it", || Tables::open(quarantined, 0))?;
    let current_lengths = with_tables(&current.shared, |tables| Ok(readable_lengths(tables)))?;

    // Whether the damaged database says that a message is deleted or expired. A failed read counts
    // as no.
    let was_gone = |message: &Identity| {
        guarded("reading", || is_gone(&SnapshotReader::now(&damaged), message)) == Ok(true)
    };

    // The first pass learns which registers the events write, and which messages they delete.
    let mut damaged_state = DamagedState::new(was_gone);
    let mut first_pass = leftover_cursors(&damaged, &current_lengths);
    while let Some(entry) = next_event(&damaged, &mut first_pass) {
        damaged_state.add(&entry);
    }

    let is_missing = |entry: &Entry| {
        with_tables(&current.shared, |tables| {
            damaged_state.is_missing(&SnapshotReader::now(tables), entry)
        })
    };

    // The second pass submits the events that are missing.
    let mut second_pass = leftover_cursors(&damaged, &current_lengths);
    let mut count = 0;
    loop {
        let mut batch: Vec<Entry> = Vec::new();
        while batch.len() < BATCH_EVENTS
            && let Some(entry) = next_event(&damaged, &mut second_pass)
        {
            if is_missing(&entry)? {
                batch.push(entry);
            }
        }

        let Some(last) = batch.last().cloned() else { return Ok(count) };
        count += batch.len() as u64;
        submit(batch);

        // The batch is stored once its last event is no longer missing.
        let deadline = Instant::now() + WRITE_TIMEOUT;
        while is_missing(&last)? && Instant::now() < deadline {
            thread::sleep(POLL_INTERVAL);
        }
    }
}

/// A position in the leftover events of one log.
struct LogCursor {
    /// The sequence number of the first event that has not been read yet.
    next_seq: u64,
    /// The sequence number of the log's last event in the damaged database.
    last_seq: u64,
    /// The events that have been read but not returned yet.
    buffer: VecDeque<Entry>,
}

/// Returns a cursor for each log that is longer in the `damaged` database than in the current one.
fn leftover_cursors(
    damaged: &Tables,
    current_lengths: &BTreeMap<Log, u64>,
) -> BTreeMap<Log, LogCursor> {
    let recorded_lengths = readable_lengths(damaged);
    let snapshot = SnapshotReader::now(damaged);
    let mut cursors = BTreeMap::new();
    for log in readable_logs(damaged) {
        // Either the log's recorded length or its last event may be unreadable, so try both.
        let recorded_length = recorded_lengths.get(&log).copied().unwrap_or(0);
        let last_seq = recorded_length.max(snapshot.last_seq(log).unwrap_or(0));

        let next_seq = current_lengths.get(&log).copied().unwrap_or(0) + 1;
        if next_seq <= last_seq {
            cursors.insert(log, LogCursor { next_seq, last_seq, buffer: VecDeque::new() });
        }
    }
    cursors
}

/// Takes the leftover event with the earliest timestamp, or returns `None` if none is left.
fn next_event(damaged: &Tables, cursors: &mut BTreeMap<Log, LogCursor>) -> Option<Entry> {
    // Read each log's next event, and drop the cursors that have none.
    cursors.retain(|log, cursor| {
        fill_buffer(damaged, *log, cursor);
        !cursor.buffer.is_empty()
    });

    let earliest = cursors
        .values_mut()
        .min_by_key(|cursor| cursor.buffer.front().map(|entry| entry.event.hlc))?;
    earliest.buffer.pop_front()
}

/// Reads until the cursor's buffer has an event, or the log ends. Skips unreadable events.
fn fill_buffer(damaged: &Tables, log: Log, cursor: &mut LogCursor) {
    while cursor.buffer.is_empty() && cursor.next_seq <= cursor.last_seq {
        // A chunk is a row with several consecutive events. It may begin before `seq`.
        let seq = cursor.next_seq;
        let chunk = guarded("reading", || SnapshotReader::now(damaged).chunk_containing(log, seq));
        let events = chunk.unwrap_or_default();
        cursor.buffer.extend(events.into_iter().filter(|entry| entry.event.seq >= seq));

        // Continue after the last event that was read. If none was, skip event `seq`.
        let last_tried = cursor.buffer.back().map_or(seq, |entry| entry.event.seq);
        cursor.next_seq = last_tried.saturating_add(1);
    }
}
