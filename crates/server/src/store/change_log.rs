//! Records which rows are written while a purge copies the database.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use fjall::UserKey;

use super::Table;

/// The most rows that are remembered, about 40 MiB. Beyond that, the purge fails.
pub(super) const CHANGED_ROWS_MAX: usize = 400_000;

/// The keys of rows that were written or removed.
pub(super) type ChangedRows = BTreeSet<(Table, UserKey)>;

/// The changes of one open database. It records nothing unless it was started.
#[derive(Default)]
pub(super) struct ChangeLog(Mutex<Option<Changes>>);

#[derive(Default)]
struct Changes {
    rows: ChangedRows,
    first_erasure_ms: Option<u64>,
}

impl ChangeLog {
    fn lock(&self) -> MutexGuard<'_, Option<Changes>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn start(&self) {
        *self.lock() = Some(Changes::default());
    }

    pub(super) fn stop(&self) {
        *self.lock() = None;
    }

    pub(super) fn is_recording(&self) -> bool {
        self.lock().is_some()
    }

    /// Adds the rows of a committed batch, and its time if it erased an event.
    pub(super) fn record(&self, rows: Vec<(Table, UserKey)>, erased_ms: Option<u64>) {
        let mut log = self.lock();
        if let Some(changes) = &mut *log {
            changes.rows.extend(rows);
            changes.first_erasure_ms = changes.first_erasure_ms.or(erased_ms);
        }
        log.take_if(|changes| changes.rows.len() > CHANGED_ROWS_MAX);
    }

    pub(super) fn len(&self) -> usize {
        self.lock().as_ref().map_or(0, |changes| changes.rows.len())
    }

    /// Takes the rows recorded since the last call. `None` means that some were missed.
    pub(super) fn take(&self) -> Option<ChangedRows> {
        self.lock().as_mut().map(|changes| std::mem::take(&mut changes.rows))
    }

    /// The Unix millisecond at which an event was first erased since the start.
    pub(super) fn first_erasure_ms(&self) -> Option<u64> {
        self.lock().as_ref()?.first_erasure_ms
    }
}
