//! Saves since when each absent server of another site has been away, so that this server still
//! knows after a restart.
//!
//! A *site* is a location with its own servers. A site without a vote may be out of reach for a
//! long time, and that is normal. The replica tracks these absences in memory. This module copies
//! them to a JSON file in the data folder, as a map from server name to Unix milliseconds.

use std::path::Path;
use std::time::Duration;

use chatty_core::replica::Replica;

use crate::inbox::InboxSender;
use crate::system::state_file::StateFile;

const FILE: &str = "sites-away.json";
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

/// Loads the file from the folder `data` into the replica. Returns a future for the caller to
/// spawn, which keeps the file up to date until the server stops.
pub fn restore(
    data: &Path,
    replica: &mut Replica,
    inbox: InboxSender,
) -> impl Future<Output = ()> + use<> {
    let (mut file, stored) = StateFile::open(data, FILE);
    // The file is created only once there is something to save. From then on it is kept current.
    let mut is_file_needed = stored.is_some();
    replica.link_records().away_since_ms = stored.unwrap_or_default();

    async move {
        while let Some(absences) = inbox.request(|replica, _| replica.absences()).await {
            is_file_needed |= !absences.is_empty();
            if is_file_needed {
                file.save(&absences).await;
            }
            tokio::time::sleep(SAVE_INTERVAL).await;
        }
    }
}
