//! Appends the client's journal records to the outbox file, without blocking the driver.
//!
//! The state machine hands over its records in numbered *batches*, and wants to know up to which
//! batch they are on disk. One write runs at a time, on a blocking thread. The batches that arrive
//! meanwhile are queued, and the next write takes them all.

use chatty_protocol::client::JournalRecord;
use tokio::task::JoinHandle;

use crate::outbox::OutboxFile;

/// The outbox file and the records that are waiting to be written to it.
pub(super) struct OutboxWriter {
    /// The file. `None` while the write in progress owns it, and after a write has failed.
    file: Option<OutboxFile>,
    pending_write: Option<PendingWrite>,
    /// The records for the next write.
    queued: Vec<JournalRecord>,
    /// The number of the newest batch in `queued`.
    last_queued_batch: u64,
}

/// A write in progress.
struct PendingWrite {
    /// The number of the newest batch that is being written.
    last_batch: u64,
    /// The blocking task, which hands the file back with its result.
    task: JoinHandle<(OutboxFile, std::io::Result<()>)>,
}

impl OutboxWriter {
    pub(super) fn new(file: OutboxFile) -> Self {
        Self { file: Some(file), pending_write: None, queued: Vec::new(), last_queued_batch: 0 }
    }

    /// Queues the records of batch number `batch`, and starts writing them if no write is in
    /// progress.
    pub(super) fn enqueue(&mut self, batch: u64, records: Vec<JournalRecord>) {
        self.queued.extend(records);
        self.last_queued_batch = batch;
        self.start_write();
    }

    /// Starts writing the queued records, unless a write is in progress.
    pub(super) fn start_write(&mut self) {
        if self.queued.is_empty() {
            return;
        }
        if let Some(mut file) = self.file.take() {
            let records = std::mem::take(&mut self.queued);
            let task = tokio::task::spawn_blocking(move || {
                let written = file.append(records);
                (file, written)
            });
            self.pending_write = Some(PendingWrite { last_batch: self.last_queued_batch, task });
        }
    }

    /// Writes all queued records, and waits until they are on disk. Gives up silently if a write
    /// fails.
    pub(super) async fn finish(mut self) {
        self.start_write();
        while self.pending_write.is_some() {
            let Ok(_last_batch) = self.written().await else { return };
            self.start_write();
        }
    }

    /// Waits for the write in progress, or forever if there is none. Cancel-safe.
    ///
    /// Returns the number of the newest batch that is now on disk. The caller then starts the next
    /// write with [`Self::start_write`]. After an error, nothing more is written.
    pub(super) async fn written(&mut self) -> Result<u64, String> {
        let Some(write) = &mut self.pending_write else { return std::future::pending().await };
        let outcome = (&mut write.task).await;
        let last_batch = write.last_batch;
        self.pending_write = None;

        match outcome {
            Ok((file, Ok(()))) => {
                self.file = Some(file);
                Ok(last_batch)
            }
            Ok((file, Err(error))) => {
                let path = file.path().display().to_string();
                // `give_up` empties the file, because an incomplete journal could make the next run
                // post a message twice.
                Err(match file.give_up() {
                    Ok(()) => format!("{path}: {error}"),
                    Err(_) => format!("{path}: {error}; delete it, it must not be reused"),
                })
            }
            // The blocking task has panicked or was cancelled.
            Err(error) => Err(error.to_string()),
        }
    }
}
