//! What only a damaged database had is written again, after the other servers were asked for it.

use std::path::{Path, PathBuf};

use chatty_core::io::{Input, Standing};
use chatty_core::store::StoreError;
use tokio::sync::watch;

use crate::inbox::{Doors, Event};
use crate::store::{self, FjallReader};

/// How often this is tried. Events that are still on their way while it looks are found missing once more.
const TRIES: u32 = 5;

/// Waits until this disk has all that the other servers have, and says again what was set aside from
/// the database in `folder` and is not among that.
pub(crate) async fn run(
    folder: PathBuf,
    reader: FjallReader,
    mut standing: watch::Receiver<Standing>,
    doors: Doors,
) {
    if store::unsettled(&folder).is_empty()
        || standing.wait_for(|standing| *standing == Standing::Sound).await.is_err()
    {
        return;
    }
    // It reads files.
    let salvaging = tokio::task::spawn_blocking(move || {
        for aside in store::unsettled(&folder) {
            match salvage(&aside, &reader, &doors) {
                Ok(0) => tracing::info!("{}: nothing left to recover", aside.display()),
                Ok(events) => tracing::warn!(
                    "{}: recovered {events} events that no other server had",
                    aside.display()
                ),
                Err(why) => tracing::error!(
                    "{}: kept, because it may hold events that no server has: {why}",
                    aside.display()
                ),
            }
        }
    });
    // It ends by itself when the server stops.
    let _ = salvaging.await;
}

/// Tells how many events were said again.
fn salvage(aside: &Path, reader: &FjallReader, doors: &Doors) -> Result<u64, StoreError> {
    let mut said = 0;
    for _ in 0..TRIES {
        let missing = store::rest_of(aside, reader, |events| {
            doors.tell(Event::Input(Input::Anew(events)));
        })?;
        if missing == 0 {
            store::settle(aside).map_err(|error| StoreError::Io(error.to_string()))?;
            return Ok(said);
        }
        said += missing;
    }
    Err(StoreError::Io("some events could not be recovered yet; retrying at the next start".into()))
}
