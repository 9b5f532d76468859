//! Recovers the events that exist only in a damaged database. [`run`] is a background task that
//! every server starts.
//!
//! A repair *quarantines* the damaged database, which means that it moves it aside. The server
//! continues with a new database, and fetches what it lacks from the other servers. An event that
//! is still missing after that is on no other server. This task reads such events from the
//! quarantined database and passes them to the replica, which writes them again.

use std::path::{Path, PathBuf};

use chatty_core::io::{DiskHealth, Input};
use chatty_core::store::StoreError;
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::inbox::{InboxEvent, InboxSender};
use chatty_runtime::store::{self, FjallReader};

/// How many times one quarantined database is searched for missing events, at most.
const PASSES_MAX: u32 = 5;

/// Waits until this disk has everything the other servers have, then salvages each quarantined
/// database that is not recovered yet. `database_folder` and `reader` are those of the database in
/// use.
pub(crate) async fn run(
    database_folder: PathBuf,
    reader: FjallReader,
    mut cluster: ClusterWatch,
    inbox: InboxSender,
) {
    if store::unrecovered(&database_folder).is_empty() {
        return;
    }

    // A repaired disk becomes healthy (`Sound`) when it has caught up with the other servers. The
    // wait fails if the server stops first.
    if cluster.wait_for(|state| state.disk_health == DiskHealth::Sound).await.is_err() {
        return;
    }

    // Reading files blocks.
    let task = tokio::task::spawn_blocking(move || {
        for quarantined in store::unrecovered(&database_folder) {
            match salvage(&quarantined, &reader, &inbox) {
                Ok(0) => tracing::info!("{}: nothing left to recover", quarantined.display()),
                Ok(count) => tracing::warn!(
                    "{}: recovered {count} events that no other server had",
                    quarantined.display()
                ),
                Err(error) => tracing::error!(
                    "{}: kept, because it may hold events that no server has: {error}",
                    quarantined.display()
                ),
            }
        }
    });

    // A blocking task can't be cancelled, but this one ends by itself when the server stops.
    let _ = task.await;
}

/// Passes the missing events of one quarantined database to the replica, and then marks that
/// database as recovered. Returns the number of events that were passed.
fn salvage(
    quarantined: &Path,
    reader: &FjallReader,
    inbox: &InboxSender,
) -> Result<u64, StoreError> {
    let mut submitted_count = 0;

    // The replica writes the events in the background, so the next pass may find some of them
    // missing again. Only a pass that finds none proves that all are stored.
    for _ in 0..PASSES_MAX {
        let missing_count = store::salvage_events(quarantined, reader, |events| {
            inbox.send(InboxEvent::Input(Input::Recovered(events)));
        })?;
        if missing_count == 0 {
            store::mark_recovered(quarantined)
                .map_err(|error| StoreError::Io(error.to_string()))?;
            return Ok(submitted_count);
        }
        submitted_count += missing_count;
    }
    Err(StoreError::Io("some events could not be recovered yet; retrying at the next start".into()))
}
