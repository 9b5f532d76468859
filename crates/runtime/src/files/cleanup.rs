//! Deletes the files of deleted and expired messages, and reports the free space.
//!
//! Bytes are deleted only once the event that removed their message is replicated. A file whose
//! message is merely unknown stays, since the database may be catching up after a repair.

use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::store::files::FileLookup;
use tokio::time::timeout;

use super::{Files, OpenError};

/// The minimum and the maximum time between two passes.
const PASS_GAP: Duration = Duration::from_millis(250);
const PASS_PERIOD: Duration = Duration::from_secs(2);

pub(super) async fn run(files: Files) {
    let mut ledger = files.0.services.ledger.clone();
    let mut last_error = None;
    loop {
        ledger.mark_unchanged();
        let error = files.delete_removed().await.err().map(|error| error.to_string());
        if let Some(error) = error.as_ref().filter(|_| error != last_error) {
            tracing::error!("cannot delete the file of a deleted message: {error}");
        }

        last_error = error;
        let space = files.space();
        files.0.services.inbox.submit(move |replica, _| replica.set_file_space(space));
        tokio::time::sleep(PASS_GAP).await;
        let _ = timeout(PASS_PERIOD, ledger.changed()).await;
    }
}

impl Files {
    /// Deletes every file whose message's deletion or expiry is replicated. After a failure it
    /// continues with the others, and returns the last error.
    pub async fn delete_removed(&self) -> Result<(), OpenError> {
        let mut orphans = self.0.orphans.lock().await;
        let removed =
            self.0.services.inbox.request(|replica, _| replica.take_removed_files()).await;
        orphans.extend(removed.unwrap_or_default());

        let mut result = Ok(());
        for message in orphans.iter().copied().collect::<Vec<_>>() {
            match self.settle(message).await {
                Ok(true) => _ = orphans.remove(&message),
                Ok(false) => {}
                Err(error) => result = Err(error),
            }
        }
        result
    }

    /// Deletes a file if that is safe. Returns whether it is gone, or its message is live after all.
    async fn settle(&self, message: Identity) -> Result<bool, OpenError> {
        let lookup = self.blocking(move |files| files.look_up(&message).map_err(OpenError::from));
        let event = match lookup.await? {
            FileLookup::Live(..) => return Ok(true),
            FileLookup::Unknown => return Ok(false),
            FileLookup::Deleted(event) => event,
        };
        if self.0.services.inbox.request(move |replica, _| replica.is_replicated(event)).await
            != Some(true)
        {
            return Ok(false);
        }

        self.blocking(move |files| files.stored(message).delete()).await?;
        Ok(true)
    }
}
