//! Keeps the replica's buffered read positions in a file, so that they survive a power cut.
//!
//! The file holds one [`Checkpoint`], and exists only while positions are buffered. A server can
//! run without it, so failures are only logged.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use chatty_core::replica::{Checkpoint, Replica};
use chatty_core::time::Now;
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use tokio::sync::Mutex;

const FILE: &str = "read-positions";
/// The file that a write creates first, and then renames.
const UNFINISHED_FILE: &str = "read-positions.new";

/// The handle through which the file is kept up to date.
#[derive(Clone)]
pub(crate) struct CheckpointFile {
    inbox: InboxSender,
    /// It is locked from the start of a checkpoint until that is written. Otherwise one from before
    /// a deletion could replace the one that a purge has written.
    storage: Arc<Mutex<Storage>>,
}

impl CheckpointFile {
    /// Merges the file in the folder `data` into the replica.
    pub(crate) fn restore(
        data: &Path,
        disk_reserve: u64,
        replica: &mut Replica,
        now: Now,
        inbox: InboxSender,
    ) -> Self {
        let mut storage = Storage { data: data.to_owned(), disk_reserve, stored_hash: None };
        match as_owner_of(data, || storage.read()) {
            Ok(contents) => {
                let is_valid = replica.restore_checkpoint(now, &contents);
                if !is_valid {
                    let path = data.join(FILE);
                    tracing::warn!(
                        "ignoring {}: it is damaged or from another disk",
                        path.display()
                    );
                }
            }
            Err(error) => tracing::warn!("{error}"),
        }
        Self { inbox, storage: Arc::new(Mutex::new(storage)) }
    }

    /// Saves a checkpoint every few seconds, until the server stops.
    pub(crate) async fn run(self) {
        let mut was_failing = false;
        loop {
            let mut storage = Arc::clone(&self.storage).lock_owned().await;
            let Some(checkpoint) = self.collect().await else { return };
            let pause = checkpoint.pause();

            let save = move || storage.save(&checkpoint.encode());
            let Ok(outcome) = tokio::task::spawn_blocking(save).await else { return };

            // Only the first failure in a row is logged.
            if let Err(error) = &outcome
                && !was_failing
            {
                tracing::warn!("{error}");
            }
            was_failing = outcome.is_err();

            tokio::time::sleep(pause).await;
        }
    }

    /// Removes the positions of deleted accounts and rooms from the file now. The error is a text
    /// for the operator.
    pub(crate) async fn purge(&self) -> Result<(), String> {
        let mut storage = Arc::clone(&self.storage).lock_owned().await;
        let checkpoint = self.collect().await.ok_or_else(|| "the server is stopping".to_owned())?;

        let replace = move || storage.save_or_delete(&checkpoint.encode());
        let joined = tokio::task::spawn_blocking(replace).await;
        let outcome = joined.map_err(|panic| format!("internal error: {panic}"))?;
        outcome.map_err(|error| error.to_string())
    }

    /// Has the event loop make a checkpoint, one step at a time. Returns `None` if the server is
    /// stopping.
    async fn collect(&self) -> Option<Checkpoint> {
        let mut checkpoint = self.inbox.request(|replica, _| replica.start_checkpoint()).await?;
        while !checkpoint.is_complete() {
            let extend = move |replica: &mut Replica, _: Now| {
                replica.extend_checkpoint(&mut checkpoint);
                checkpoint
            };
            checkpoint = self.inbox.request(extend).await?;
        }
        Some(checkpoint)
    }
}

/// Does the blocking work on the file.
struct Storage {
    data: PathBuf,
    /// The free bytes that the file must leave to the database.
    disk_reserve: u64,
    /// The hash of what the file holds, if that is known. A missing file counts as empty.
    stored_hash: Option<blake3::Hash>,
}

impl Storage {
    /// Reads the file at the start of a run.
    fn read(&mut self) -> Result<Vec<u8>, FileError> {
        // A crash may have left this behind, and no purge would look at it.
        self.delete(UNFINISHED_FILE)?;

        let path = self.data.join(FILE);
        let mut contents = Vec::new();
        let limit = Checkpoint::BYTES_MAX as u64;
        let outcome =
            File::open(&path).and_then(|file| file.take(limit).read_to_end(&mut contents));
        if let Err(error) = outcome
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(FileError::new(&path, "reading")(error));
        }

        self.stored_hash = Some(blake3::hash(&contents));
        Ok(contents)
    }

    /// Replaces the file unless it has these contents already. A failure leaves a whole file.
    fn save(&mut self, contents: &[u8]) -> Result<(), FileError> {
        let hash = blake3::hash(contents);
        if self.stored_hash == Some(hash) {
            return Ok(());
        }

        // A write can still fail after it has replaced the file.
        self.stored_hash = None;
        as_owner_of(&self.data, || {
            if contents.is_empty() { self.delete(FILE) } else { self.write(contents) }
        })?;
        self.stored_hash = Some(hash);
        Ok(())
    }

    /// Like [`Self::save`], but deletes the file if it can't be replaced.
    fn save_or_delete(&mut self, contents: &[u8]) -> Result<(), FileError> {
        self.save(contents).or_else(|_| self.save(&[]))
    }

    fn write(&self, contents: &[u8]) -> Result<(), FileError> {
        let path = self.data.join(FILE);
        if !self.has_space_for(contents.len() as u64) {
            return Err(FileError::new(&path, "writing")(io::ErrorKind::StorageFull.into()));
        }

        let outcome = files::write_bytes(&path, contents, Readable::ByOwner);
        if outcome.is_err() {
            self.delete(UNFINISHED_FILE)?;
        }
        outcome
    }

    fn has_space_for(&self, bytes: u64) -> bool {
        let Ok(volume) = rustix::fs::statvfs(&self.data) else { return true };
        let free_bytes = volume.f_bavail.saturating_mul(volume.f_frsize);
        free_bytes >= self.disk_reserve.saturating_add(bytes)
    }

    /// Deletes a file durably, if it exists.
    fn delete(&self, name: &str) -> Result<(), FileError> {
        let path = self.data.join(name);
        if !files::exists(&path)? {
            return Ok(());
        }

        let outcome = files::remove(&path).and_then(|()| files::sync_parent(&path));
        outcome.map_err(FileError::new(&path, "removing"))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tempfile::TempDir;

    use super::*;

    fn storage_in(folder: &TempDir) -> Storage {
        Storage { data: folder.path().to_owned(), disk_reserve: 0, stored_hash: None }
    }

    fn file_count(folder: &TempDir) -> usize {
        fs::read_dir(folder.path()).unwrap().count()
    }

    #[test]
    fn file_is_written_only_after_a_change_and_deleted_when_empty() {
        let folder = TempDir::new().unwrap();
        storage_in(&folder).save(b"first").unwrap();

        // Without space, any attempt to write would fail.
        let mut storage = Storage { disk_reserve: u64::MAX, ..storage_in(&folder) };
        assert_eq!(storage.read().unwrap(), b"first");
        storage.save(b"first").unwrap();

        storage.save(&[]).unwrap();
        assert_eq!(file_count(&folder), 0);
    }

    #[test]
    fn full_disk_keeps_the_previous_file_except_in_a_purge() {
        let folder = TempDir::new().unwrap();
        let mut storage = storage_in(&folder);
        storage.save(b"first").unwrap();

        storage.disk_reserve = u64::MAX;
        assert!(storage.save(b"second").is_err());
        assert_eq!(fs::read(folder.path().join(FILE)).unwrap(), b"first");

        storage.save_or_delete(b"second").unwrap();
        assert_eq!(file_count(&folder), 0);

        storage.disk_reserve = 0;
        storage.save(b"second").unwrap();
        assert_eq!(storage.read().unwrap(), b"second");
    }

    #[test]
    fn unfinished_write_is_deleted_at_the_start() {
        let folder = TempDir::new().unwrap();
        fs::write(folder.path().join(UNFINISHED_FILE), b"torn").unwrap();

        assert!(storage_in(&folder).read().unwrap().is_empty());
        assert_eq!(file_count(&folder), 0);
    }
}
