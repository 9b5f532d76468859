//! Records what is written to the database during a purge.
//!
//! A purge (`purge.rs`) removes erased text from the disk by copying the database while the server
//! keeps writing. The writer reports each batch here, so that the purge learns two things:
//!
//! - Which rows have changed since the copy began. The purge copies them again.
//! - Whether an event was erased since the purge began. Its text may already be in the copy, so
//!   another purge is needed later.
//!
//! A purge first calls [`ChangeLog::start`], and later, when it begins to copy,
//! [`ChangeLog::start_recording_rows`].

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use fjall::UserKey;

use super::Table;

/// The most changed rows that may wait to be copied. Their keys take about 40 MiB. With more, the
/// purge fails.
pub(super) const CHANGED_ROWS_MAX: usize = 400_000;

/// The rows that were written or removed, each as its keyspace and its key.
pub(super) type ChangedRows = BTreeSet<(Table, UserKey)>;

/// The changes to one open database. It holds `None`, and records nothing, unless a purge is
/// running.
#[derive(Default)]
pub(super) struct ChangeLog(Mutex<Option<Changes>>);

/// What has been recorded for the running purge.
#[derive(Default)]
struct Changes {
    /// The rows that wait to be copied again. This is `None` until the copy begins, and again once
    /// there have been more than [`CHANGED_ROWS_MAX`].
    rows: Option<ChangedRows>,
    /// The Unix millisecond at which an event was first erased during the purge.
    first_erasure_ms: Option<u64>,
}

impl ChangeLog {
    fn lock(&self) -> MutexGuard<'_, Option<Changes>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts recording erasures, but not rows yet.
    pub(super) fn start(&self) {
        *self.lock() = Some(Changes::default());
    }

    /// Starts recording the changed rows too. Call this only between two batches, because the
    /// writer decides at the start of a batch whether to collect its keys.
    pub(super) fn start_recording_rows(&self) {
        if let Some(changes) = &mut *self.lock() {
            changes.rows = Some(ChangedRows::new());
        }
    }

    /// Stops recording, and forgets what was recorded.
    pub(super) fn stop(&self) {
        *self.lock() = None;
    }

    pub(super) fn is_recording_rows(&self) -> bool {
        self.lock().as_ref().is_some_and(|changes| changes.rows.is_some())
    }

    /// Records a committed batch. `erased_ms` is the batch's Unix millisecond if it erased an
    /// event.
    pub(super) fn record(&self, rows: Vec<(Table, UserKey)>, erased_ms: Option<u64>) {
        let Some(changes) = &mut *self.lock() else { return };
        changes.first_erasure_ms = changes.first_erasure_ms.or(erased_ms);

        let Some(changed_rows) = &mut changes.rows else { return };
        changed_rows.extend(rows);
        if changed_rows.len() > CHANGED_ROWS_MAX {
            // Give up. The purge finds out when it next calls `take_rows`.
            changes.rows = None;
        }
    }

    /// The number of recorded rows that have not been taken yet.
    pub(super) fn row_count(&self) -> usize {
        let Some(changes) = &*self.lock() else { return 0 };
        changes.rows.as_ref().map_or(0, BTreeSet::len)
    }

    /// Takes the rows recorded since the last call, and goes on recording. Returns `None` if rows
    /// are not being recorded, so that some changes may have been missed.
    pub(super) fn take_rows(&self) -> Option<ChangedRows> {
        let mut changes = self.lock();
        let rows = changes.as_mut()?.rows.as_mut()?;
        Some(std::mem::take(rows))
    }

    /// The Unix millisecond at which an event was first erased since [`Self::start`], if any was.
    pub(super) fn first_erasure_ms(&self) -> Option<u64> {
        self.lock().as_ref()?.first_erasure_ms
    }
}
