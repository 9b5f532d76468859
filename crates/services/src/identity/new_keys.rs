//! Passes the time of `recover --new-keys` on to the replica, which ends the earlier credentials.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::wall_clock::unix_ms;

/// The file in the data folder that has the time, until the database has it.
const FILE: &str = "new-keys";
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Notes that a stopped server is getting new keys.
pub fn note(data: &Path) -> Result<(), FileError> {
    files::write(&data.join(FILE), &unix_ms(SystemTime::now()).to_string(), Readable::ByOwner)
}

/// Whether the replica has yet to record new keys.
pub(crate) fn is_pending(data: &Path) -> bool {
    data.join(FILE).exists()
}

/// Has the replica record the noted time, if there is one.
pub(crate) async fn record(data: PathBuf, inbox: InboxSender) {
    let file = data.join(FILE);
    let Some(replaced_ms) = files::read(&file).ok().and_then(|text| text.parse().ok()) else {
        return;
    };

    while inbox.request(move |replica, now| replica.record_new_keys(now, replaced_ms)).await
        != Some(true)
    {
        tokio::time::sleep(RETRY_INTERVAL).await;
    }

    if let Err(error) = files::remove(&file) {
        tracing::warn!("cannot delete {}: {error}", file.display());
    }
}
