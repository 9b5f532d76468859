//! Reads the events on this server's disk from a saved position, for work that runs outside the
//! event loop, such as indexing messages for search.
//!
//! A [`Follower`] has no queue: it reads the logs from the database at its own pace, so it can fall
//! behind by any amount without slowing the server. Each log is read in order, but logs are not
//! ordered relative to each other. The code that uses a follower saves its [`Cursor`] together with
//! the results of the work, and resumes from that cursor after a restart.

use std::collections::BTreeMap;

use chatty_core::id::Log;
use chatty_core::store::{Entry, StoreError, StoreReader as _};
use chatty_core::vector::Vector;
use chatty_runtime::store::FjallReader;
use serde::{Deserialize, Serialize};

/// Roughly how many bytes of events one call of [`Follower::read`] returns at most.
const READ_BYTES: usize = 64 * 1024;

/// How far a follower has read each log.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Cursor {
    /// For each log, the `(sequence number, chain)` of the last event that was read. The chain is a
    /// hash of the log up to that event.
    logs: BTreeMap<Log, (u64, u64)>,
}

impl Cursor {
    /// The position after everything that is in a database.
    pub(crate) fn end_of(store: &FjallReader) -> Result<Self, StoreError> {
        // A log's head describes its last event, whose sequence number is `upto`.
        let heads = store.heads()?.into_values();
        Ok(Self { logs: heads.map(|head| (head.log, (head.upto, head.chain))).collect() })
    }

    /// The number of events that have been read from each log.
    pub(crate) fn vector(&self) -> Vector {
        self.logs.iter().map(|(log, (upto, _))| (*log, *upto)).collect()
    }

    /// Whether a database still has all the events that were read, unchanged. After a restore, a
    /// repair or a rollback, it may have fewer or different ones.
    pub(crate) fn is_valid_in(&self, store: &FjallReader) -> Result<bool, StoreError> {
        store.with_view(|snapshot| {
            for (log, (upto, chain)) in &self.logs {
                // Equal chains mean equal events, so only the last event needs to be compared. A
                // read returns one event even if that exceeds the limit in bytes.
                let bytes_max = 1;
                let last_read = snapshot.events(*log, *upto, *upto, bytes_max)?;
                if last_read.first().is_none_or(|event| event.chain != *chain) {
                    return Ok(false);
                }
            }
            Ok(true)
        })
    }
}

/// Reads the events after a cursor. [`FjallReader::durable`] says when there are more.
pub(crate) struct Follower {
    store: FjallReader,
    cursor: Cursor,
    /// The logs that are still to be read, each with the number of its last wanted event.
    unfinished: Vec<(Log, u64)>,
}

impl Follower {
    /// Creates a follower that reads from `cursor` up to `target`.
    pub(crate) fn new(store: FjallReader, cursor: Cursor, target: &Vector) -> Self {
        let mut unfinished: Vec<(Log, u64)> = target.beyond(&cursor.vector()).collect();

        // Logs are taken from the end, and the oldest is read first.
        unfinished.reverse();
        Self { store, cursor, unfinished }
    }

    /// The position after the events returned so far.
    pub(crate) const fn cursor(&self) -> &Cursor {
        &self.cursor
    }

    /// Returns the next few events of one log, and advances the cursor past them. The result is
    /// empty once the cursor has reached the target. This blocks on the disk.
    pub(crate) fn read(&mut self) -> Result<Vec<Entry>, StoreError> {
        let Some((log, upto)) = self.unfinished.last().copied() else { return Ok(Vec::new()) };

        let from = self.cursor.logs.get(&log).map_or(1, |(last_read, _)| last_read + 1);
        let entries =
            self.store.with_view(|snapshot| snapshot.events(log, from, upto, READ_BYTES))?;
        let missing = || StoreError::Corrupt(format!("event {from} of log {log} is missing"));
        let last = entries.last().ok_or_else(missing)?;
        self.cursor.logs.insert(log, (last.event.seq, last.chain));
        if last.event.seq >= upto {
            self.unfinished.pop();
        }
        Ok(entries)
    }
}
