//! Shifts the clock of a single process with libfaketime.

use std::fs;
use std::path::{Path, PathBuf};

use crate::system::with_path;

/// A wall clock that can be shifted while its processes run. The monotonic clock is unaffected, as
/// on a host whose clock is set.
#[derive(Debug)]
pub struct FakeClock {
    file: PathBuf,
    library: PathBuf,
}

impl FakeClock {
    /// Creates a clock with this offset in seconds.
    ///
    /// # Errors
    /// libfaketime is missing, or an I/O error occurred.
    pub fn new(file: PathBuf, seconds: i64) -> Result<Self, String> {
        let clock = Self { file, library: library()? };
        clock.set_offset(seconds)?;
        Ok(clock)
    }

    /// Sets the offset from the real time, in seconds.
    ///
    /// # Errors
    /// An I/O error occurred.
    pub fn set_offset(&self, seconds: i64) -> Result<(), String> {
        let new = self.file.with_extension("new");
        fs::write(&new, format!("{seconds:+}\n")).map_err(with_path(&new))?;
        fs::rename(&new, &self.file).map_err(with_path(&self.file))
    }

    /// The environment variables that make a process use this clock.
    pub fn environment(&self) -> [(&'static str, String); 4] {
        [
            ("LD_PRELOAD", self.library.display().to_string()),
            ("FAKETIME_TIMESTAMP_FILE", self.file.display().to_string()),
            ("FAKETIME_NO_CACHE", "1".into()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
        ]
    }
}

fn library() -> Result<PathBuf, String> {
    let folders = fs::read_dir("/usr/lib").into_iter().flatten().flatten();
    let found = folders.map(|folder| folder.path().join("faketime/libfaketime.so.1"));
    found
        .chain([PathBuf::from("/usr/local/lib/faketime/libfaketime.so.1")])
        .find(|path| Path::exists(path))
        .ok_or_else(|| "libfaketime is missing; on Debian: apt-get install faketime".into())
}
