//! Saves a small value as a JSON file in the data folder, so that it survives a restart.
//!
//! This is for state that the server can run without, such as the address that it last had.
//! Failures are therefore logged instead of returned. The caller keeps the value in memory, and
//! calls [`StateFile::save`] whenever it may have changed.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::system::file_owner::as_owner_of;
use crate::system::files::{self, FileError, Readable};

/// The handle through which a value is saved to its file.
pub struct StateFile {
    path: PathBuf,
    /// The text that was last read or written. Saving the same text again is skipped.
    contents: String,
    /// Whether the last write failed. Only the first failure in a row is logged.
    is_failing: bool,
}

impl StateFile {
    /// Reads the file `name` in the folder `data`. Returns the handle for saving, and the stored
    /// value, which is `None` if the file is missing or unusable.
    pub fn open<T: DeserializeOwned>(data: &Path, name: &str) -> (Self, Option<T>) {
        let path = data.join(name);
        let contents = files::read(&path).unwrap_or_else(|error| {
            if error.source.kind() != ErrorKind::NotFound {
                tracing::warn!("{error}");
            }
            String::new()
        });
        let value = serde_json::from_str(&contents).ok();
        if value.is_none() && !contents.is_empty() {
            tracing::warn!("{} is damaged and will be replaced", path.display());
        }
        (Self { path, contents, is_failing: false }, value)
    }

    /// Writes the value if it changed. After a failure, the next call tries again.
    pub async fn save(&mut self, value: &(impl Serialize + Sync)) {
        let Ok(text) = serde_json::to_string_pretty(value) else { return };
        if text == self.contents {
            return;
        }

        let path = self.path.clone();
        let write = move || {
            let folder = path.parent().unwrap_or(&path);
            as_owner_of(folder, || files::write(&path, &text, Readable::ByOwner))?;
            Ok::<_, FileError>(text)
        };
        match tokio::task::spawn_blocking(write).await {
            Ok(Ok(text)) => {
                self.contents = text;
                self.is_failing = false;
            }
            Ok(Err(error)) if !self.is_failing => {
                tracing::warn!("{error}");
                self.is_failing = true;
            }
            // The write has failed again, or its task has panicked or was cancelled.
            Ok(Err(_)) | Err(_) => {}
        }
    }
}
