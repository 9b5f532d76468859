//! Opens the database for a run, repairing it first if it is damaged. Also opens a healthy database
//! while no server runs.

use std::path::Path;

use chatty_core::id::Origin;
use chatty_core::store::{LoadedState, Store as _, StoreError};

use super::repair::rebuild::{RepairSummary, needs_repair, note_damage, repair};
use super::{FjallStore, guarded, purge};

/// An open database, and what a run must know of it.
pub struct OpenedStore {
    /// The database.
    pub store: FjallStore,
    /// The newest run before this one that wrote events, and how many.
    pub prev: Option<(Origin, u64)>,
    /// The state that was loaded from the database.
    pub loaded: LoadedState,
}

/// Opens the database in `folder` and records the start of a run. For `stagger`, see
/// [`FjallStore::open_staggered`].
///
/// # Errors
/// The disk failed, or the database must not be used. The run must not start.
pub fn open_for_run(folder: &Path, run: Origin, stagger: usize) -> Result<OpenedStore, StoreError> {
    recover_from_purge(folder)?;
    if let Some(reason) = needs_repair(folder) {
        repair_and_log(folder, &reason, stagger)?;
    }

    match open(folder, run, stagger) {
        Err(StoreError::Corrupt(reason)) => {
            note_damage(folder, &reason).map_err(|error| {
                StoreError::Unusable(format!(
                    "damaged ({reason}), and the damage cannot be recorded: {error}"
                ))
            })?;
            repair_and_log(folder, &reason, stagger)?;
            open(folder, run, stagger)
        }
        opened => opened,
    }
}

fn recover_from_purge(folder: &Path) -> Result<(), StoreError> {
    purge::recover(folder).map_err(|error| {
        StoreError::Io(format!("cleaning up after an interrupted purge failed: {error}"))
    })
}

fn open(folder: &Path, run: Origin, stagger: usize) -> Result<OpenedStore, StoreError> {
    guarded("opening it", || {
        let mut store = FjallStore::open_staggered(folder, stagger)?;
        let prev = store.begin_run(run)?;
        let loaded = store.load()?;
        Ok(OpenedStore { store, prev, loaded })
    })
}

/// Checks that a stopped server left a readable database in `folder`.
///
/// # Errors
/// There is none, or it must be repaired first.
pub fn check_readable(folder: &Path) -> Result<(), StoreError> {
    // Check this first, because there is no database in the middle of a repair.
    match needs_repair(folder) {
        Some(reason) => Err(needs_repair_error(&reason)),
        None if folder.exists() || purge::old_path(folder).exists() => Ok(()),
        None => Err(StoreError::Unusable("there is no data: no server has run here yet".into())),
    }
}

fn needs_repair_error(reason: &str) -> StoreError {
    StoreError::Corrupt(format!(
        "{reason}; start the server so that it repairs its data, then try again"
    ))
}

/// Opens the database of a stopped server, without creating or repairing it.
///
/// # Errors
/// As for [`check_readable`], or it is damaged or unreadable.
pub fn open_to_read(folder: &Path) -> Result<FjallStore, StoreError> {
    check_readable(folder)?;
    recover_from_purge(folder)?;
    guarded("opening it", || FjallStore::open(folder)).map_err(|error| match error {
        StoreError::Corrupt(reason) => needs_repair_error(&reason),
        error => error,
    })
}

fn repair_and_log(folder: &Path, reason: &str, stagger: usize) -> Result<(), StoreError> {
    tracing::error!(
        "DAMAGED: {}: {reason}; copying the data that can be verified; the rest will be fetched from the other servers",
        folder.display()
    );

    let RepairSummary { kept: retained, opened, quarantined } = repair(folder, stagger)?;
    let how = if opened { "" } else { " (it could not be opened)" };
    tracing::warn!(
        "repaired: {retained} events were verified and kept{how}; the damaged database is in {}, and events that \
         exist only there will be recovered after syncing with the other servers",
        quarantined.display()
    );
    Ok(())
}
