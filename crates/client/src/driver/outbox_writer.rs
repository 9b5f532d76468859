//! Writes journal records to the outbox in batches. The next batch accumulates while one is being
//! written.

use chatty_protocol::client::JournalRecord;
use tokio::task::JoinHandle;

use crate::outbox::OutboxFile;

/// The outbox file and the records that are waiting to be written to it.
pub(super) struct OutboxWriter {
    /// The file, unless it is being written.
    file: Option<OutboxFile>,
    writing: Option<Writing>,
    notes: Vec<JournalRecord>,
    /// The number of the newest batch in `notes`.
    upto: u64,
}

struct Writing {
    upto: u64,
    done: JoinHandle<(OutboxFile, std::io::Result<()>)>,
}

impl OutboxWriter {
    pub(super) fn new(file: OutboxFile) -> Self {
        Self { file: Some(file), writing: None, notes: Vec::new(), upto: 0 }
    }

    /// Writes a batch, now or together with the following ones.
    pub(super) fn enqueue(&mut self, batch: u64, notes: Vec<JournalRecord>) {
        self.notes.extend(notes);
        self.upto = batch;
        self.start_write();
    }

    /// Starts writing the queued records, unless a write is in progress.
    pub(super) fn start_write(&mut self) {
        if self.notes.is_empty() {
            return;
        }
        if let Some(mut file) = self.file.take() {
            let notes = std::mem::take(&mut self.notes);
            let done = tokio::task::spawn_blocking(move || {
                let written = file.append(notes);
                (file, written)
            });
            self.writing = Some(Writing { upto: self.upto, done });
        }
    }

    /// Writes all queued records. An error has either been reported already or is ignored.
    pub(super) async fn finish(mut self) {
        self.start_write();
        while self.writing.is_some() && self.written().await.is_ok() {
            self.start_write();
        }
    }

    /// Waits for the write in progress. Cancel-safe.
    pub(super) async fn written(&mut self) -> Result<u64, String> {
        let Some(writing) = &mut self.writing else { return std::future::pending().await };
        let done = (&mut writing.done).await;
        let upto = writing.upto;
        self.writing = None;

        match done {
            Ok((file, Ok(()))) => {
                self.file = Some(file);
                Ok(upto)
            }
            Ok((file, Err(error))) => {
                let path = file.path().display().to_string();
                Err(match file.give_up() {
                    Ok(()) => format!("{path}: {error}"),
                    Err(_) => format!("{path}: {error}; delete it, it must not be reused"),
                })
            }
            Err(error) => Err(error.to_string()),
        }
    }
}
