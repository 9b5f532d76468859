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
    /// `None` until the copy starts, and once there were too many.
    rows: Option<ChangedRows>,
    first_erasure_ms: Option<u64>,
}

impl ChangeLog {
    fn lock(&self) -> MutexGuard<'_, Option<Changes>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts watching for erasures.
    pub(super) fn start(&self) {
        *self.lock() = Some(Changes::default());
    }

    /// Starts recording rows too. No batch may be half collected.
    pub(super) fn start_rows(&self) {
        if let Some(changes) = &mut *self.lock() {
            changes.rows = Some(ChangedRows::new());
        }
    }

    pub(super) fn stop(&self) {
        *self.lock() = None;
    }

    pub(super) fn records_rows(&self) -> bool {
        self.lock().as_ref().is_some_and(|changes| changes.rows.is_some())
    }

    /// Adds the rows of a committed batch, and its time if it erased an event.
    pub(super) fn record(&self, rows: Vec<(Table, UserKey)>, erased_ms: Option<u64>) {
        let Some(changes) = &mut *self.lock() else { return };
        changes.first_erasure_ms = changes.first_erasure_ms.or(erased_ms);
        if let Some(changed) = &mut changes.rows {
            changed.extend(rows);
        }
        changes.rows.take_if(|changed| changed.len() > CHANGED_ROWS_MAX);
    }

    pub(super) fn len(&self) -> usize {
        self.lock().as_ref().and_then(|changes| changes.rows.as_ref()).map_or(0, BTreeSet::len)
    }

    /// Takes the rows recorded since the last call. `None` means that some were missed.
    pub(super) fn take(&self) -> Option<ChangedRows> {
        self.lock().as_mut()?.rows.as_mut().map(std::mem::take)
    }

    /// The Unix millisecond at which an event was first erased since the start.
    pub(super) fn first_erasure_ms(&self) -> Option<u64> {
        self.lock().as_ref()?.first_erasure_ms
    }
}
