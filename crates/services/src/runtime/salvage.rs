//! Rewrites events that exist only in a damaged database, after syncing with the other servers.

use std::path::{Path, PathBuf};

use chatty_core::io::{DiskHealth, Input};
use chatty_core::store::StoreError;
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::inbox::{InboxEvent, InboxSender};
use chatty_runtime::store::{self, FjallReader};

/// The number of attempts. Events that are still in flight during one attempt are found missing
/// again.
const TRIES: u32 = 5;

/// Waits until this disk has everything the other servers have, then rewrites the events from the
/// quarantined databases of `folder` that are still missing.
pub(crate) async fn run(
    folder: PathBuf,
    reader: FjallReader,
    mut cluster: ClusterWatch,
    inbox: InboxSender,
) {
    if store::unrecovered(&folder).is_empty()
        || cluster.wait_for(|cluster| cluster.disk_health == DiskHealth::Sound).await.is_err()
    {
        return;
    }

    // Reading files blocks.
    let salvaging = tokio::task::spawn_blocking(move || {
        for aside in store::unrecovered(&folder) {
            match salvage(&aside, &reader, &inbox) {
                Ok(0) => tracing::info!("{}: nothing left to recover", aside.display()),
                Ok(events) => tracing::warn!(
                    "{}: recovered {events} events that no other server had",
                    aside.display()
                ),
                Err(error) => tracing::error!(
                    "{}: kept, because it may hold events that no server has: {error}",
                    aside.display()
                ),
            }
        }
    });

    // It ends by itself when the server stops.
    let _ = salvaging.await;
}

/// Returns the number of rewritten events.
fn salvage(aside: &Path, reader: &FjallReader, inbox: &InboxSender) -> Result<u64, StoreError> {
    let mut sent = 0;
    for _ in 0..TRIES {
        let missing = store::salvage_events(aside, reader, |events| {
            inbox.send(InboxEvent::Input(Input::Recovered(events)));
        })?;
        if missing == 0 {
            store::mark_recovered(aside).map_err(|error| StoreError::Io(error.to_string()))?;
            return Ok(sent);
        }
        sent += missing;
    }
    Err(StoreError::Io("some events could not be recovered yet; retrying at the next start".into()))
}
