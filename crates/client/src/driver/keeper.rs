//! Writes notes down, a batch at a time: while one is on its way to the disk, the next one builds.

use chatty_core::client::Note;
use tokio::task::JoinHandle;

use crate::outbox::OutboxFile;

/// See the module.
pub(super) struct Keeper {
    /// The file, unless it is being written.
    file: Option<OutboxFile>,
    writing: Option<Writing>,
    notes: Vec<Note>,
    /// The number of the newest batch in `notes`.
    upto: u64,
}

struct Writing {
    upto: u64,
    done: JoinHandle<(OutboxFile, std::io::Result<()>)>,
}

impl Keeper {
    pub(super) fn new(file: OutboxFile) -> Self {
        Self { file: Some(file), writing: None, notes: Vec::new(), upto: 0 }
    }

    /// Writes a batch down, now or with the next ones.
    pub(super) fn keep(&mut self, batch: u64, notes: Vec<Note>) {
        self.notes.extend(notes);
        self.upto = batch;
        self.begin();
    }

    /// Writes what waits, unless something is being written.
    pub(super) fn begin(&mut self) {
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

    /// Writes all that waits. That it cannot be was told, or is a pity.
    pub(super) async fn finish(mut self) {
        self.begin();
        while self.writing.is_some() && self.written().await.is_ok() {
            self.begin();
        }
    }

    /// Waits for the batch that is being written. Cancelling loses nothing.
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
