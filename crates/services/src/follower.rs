//! Reads durable events from a saved position, for work that runs outside the event loop.
//!
//! A follower has no queue: it reads the logs from the database at its own pace, so it can fall
//! behind by any amount without slowing the server. Each log is read in order, but logs are not
//! ordered relative to each other. Its owner saves the [`Cursor`] together with the results of its
//! work, and resumes from there after a restart.

use std::collections::BTreeMap;

use chatty_core::id::Log;
use chatty_core::store::{Entry, StoreError, StoreReader as _};
use chatty_core::vector::Vector;
use chatty_runtime::store::FjallReader;
use serde::{Deserialize, Serialize};

/// How many bytes of events are read at once.
const STEP_BYTES: usize = 64 * 1024;

/// A position in every log.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Cursor {
    /// The number and the hash chain of each log's last event that was read.
    logs: BTreeMap<Log, (u64, u64)>,
}

impl Cursor {
    /// The position after everything that is in a database.
    pub(crate) fn end_of(store: &FjallReader) -> Result<Self, StoreError> {
        let heads = store.heads()?.into_values();
        Ok(Self { logs: heads.map(|head| (head.log, (head.upto, head.chain))).collect() })
    }

    /// The number of events that have been read from each log.
    pub(crate) fn vector(&self) -> Vector {
        self.logs.iter().map(|(log, (upto, _))| (*log, *upto)).collect()
    }

    /// Whether a database has exactly the events that precede this position. After a restore, a
    /// repair or a rollback, it may have fewer or different ones.
    pub(crate) fn is_valid_in(&self, store: &FjallReader) -> Result<bool, StoreError> {
        store.with_view(|snapshot| {
            for (log, (upto, chain)) in &self.logs {
                let last_read = snapshot.events(*log, *upto, *upto, 1)?;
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
}

impl Follower {
    pub(crate) const fn new(store: FjallReader, cursor: Cursor) -> Self {
        Self { store, cursor }
    }

    /// The position after the events returned so far.
    pub(crate) const fn cursor(&self) -> &Cursor {
        &self.cursor
    }

    /// The next few events among those that `target` covers, or none if all have been read. It
    /// blocks on the disk.
    pub(crate) fn read(&mut self, target: &Vector) -> Result<Vec<Entry>, StoreError> {
        let next = |log: &Log| self.cursor.logs.get(log).map_or(1, |(upto, _)| upto + 1);
        let Some((log, upto)) = target.iter().find(|(log, upto)| next(log) <= *upto) else {
            return Ok(Vec::new());
        };

        let from = next(&log);
        let entries =
            self.store.with_view(|snapshot| snapshot.events(log, from, upto, STEP_BYTES))?;
        let missing = || StoreError::Corrupt(format!("event {from} of log {log} is missing"));
        let last = entries.last().ok_or_else(missing)?;
        self.cursor.logs.insert(log, (last.event.seq, last.chain));
        Ok(entries)
    }
}
