//! Stores since when the servers of other sites have been away, so that a restart doesn't forget it.

use std::path::Path;
use std::time::Duration;

use chatty_core::replica::Replica;

use crate::inbox::InboxSender;
use crate::system::state_file::StateFile;

const FILE: &str = "sites-away.json";
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

/// Gives the replica what was stored, and returns the task that keeps the file up to date.
pub fn restore(
    data: &Path,
    replica: &mut Replica,
    inbox: InboxSender,
) -> impl Future<Output = ()> + use<> {
    let (mut file, stored) = StateFile::open(data, FILE);
    let mut is_needed = stored.is_some();
    replica.link_records().away_since_ms = stored.unwrap_or_default();
    async move {
        while let Some(absences) = inbox.request(|replica, _| replica.absences()).await {
            is_needed |= !absences.is_empty();
            if is_needed {
                file.save(&absences).await;
            }
            tokio::time::sleep(SAVE_INTERVAL).await;
        }
    }
}
