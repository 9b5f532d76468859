//! A JSON file in the data folder that mirrors a value in memory.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::system::file_owner::as_owner_of;
use crate::system::files::{self, FileError, Readable};

/// The handle through which the value is saved. Failures are logged instead of returned.
pub struct StateFile {
    path: PathBuf,
    /// What the file is known to contain.
    contents: String,
    /// Whether the last write failed. Only the first failure in a row is logged.
    is_failing: bool,
}

impl StateFile {
    /// Opens the file `name` in the folder `data`. The returned value is `None` if the file is
    /// missing or unusable.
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
            Ok(Err(_)) | Err(_) => {}
        }
    }
}
