//! Opens the database, either for a server that is starting or for a command such as a backup.
//!
//! [`open_for_run`] is for a server. A *run* is the time from a server's start to its exit. The
//! function cleans up after an interrupted purge, and repairs the database if it is damaged. Damage
//! is either found while opening, or was recorded earlier in a *damage note*, a file beside the
//! database. A repair copies what can be verified to a new database (`repair/rebuild.rs`).
//!
//! [`open_to_read`] is for commands that work on a stopped server's data. It never repairs, and
//! tells the operator to start the server instead.

use std::path::Path;

use chatty_core::id::Origin;
use chatty_core::store::{LoadedState, Store as _, StoreError};

use super::repair::rebuild::{RepairSummary, needs_repair, note_damage, repair};
use super::{FjallStore, guarded, purge};

/// An open database, and what a starting server needs to know from it.
pub struct OpenedStore {
    /// The database.
    pub store: FjallStore,
    /// This server's latest earlier run that wrote events, and the number of those events.
    pub prev: Option<(Origin, u64)>,
    /// The state that was loaded from the database.
    pub loaded: LoadedState,
}

/// Opens or creates the database in `folder`, repairs it if necessary, and records the start of a
/// run. `stagger` is the server's index in the cluster: see [`FjallStore::open_staggered`].
///
/// # Errors
/// The disk failed, or the database must not be used. The run must not start.
pub fn open_for_run(folder: &Path, run: Origin, stagger: usize) -> Result<OpenedStore, StoreError> {
    clean_up_after_purge(folder)?;
    if let Some(reason) = needs_repair(folder) {
        repair_and_log(folder, &reason, stagger)?;
    }

    match open_and_load(folder, run, stagger) {
        Err(StoreError::Corrupt(reason)) => {
            // Write the note first, so that the next start repeats an interrupted repair.
            note_damage(folder, &reason).map_err(|error| {
                StoreError::Unusable(format!(
                    "damaged ({reason}), and the damage cannot be recorded: {error}"
                ))
            })?;
            repair_and_log(folder, &reason, stagger)?;
            open_and_load(folder, run, stagger)
        }
        opened => opened,
    }
}

fn clean_up_after_purge(folder: &Path) -> Result<(), StoreError> {
    purge::clean_up_interrupted(folder).map_err(|error| {
        StoreError::Io(format!("cleaning up after an interrupted purge failed: {error}"))
    })
}

/// Opens the database, records the start of the run, and loads the server's state.
fn open_and_load(folder: &Path, run: Origin, stagger: usize) -> Result<OpenedStore, StoreError> {
    // Damaged files can make the database panic. `guarded` turns that into `StoreError::Corrupt`.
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
    if let Some(reason) = needs_repair(folder) {
        return Err(needs_repair_error(&reason));
    }

    // An interrupted purge may have left the database at its `old_path`.
    if folder.exists() || purge::old_path(folder).exists() {
        Ok(())
    } else {
        Err(StoreError::Unusable("there is no data: no server has run here yet".into()))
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
    clean_up_after_purge(folder)?;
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

    let RepairSummary { kept, opened, quarantined } = repair(folder, stagger)?;
    let remark = if opened { "" } else { " (it could not be opened)" };
    tracing::warn!(
        "repaired: {kept} events were verified and kept{remark}; the damaged database is in {}, and events that \
         exist only there will be recovered after syncing with the other servers",
        quarantined.display()
    );
    Ok(())
}
