//! A high-water mark beside the database: how many events were durable.
//!
//! The database silently drops everything after a broken journal record, and cannot know that it
//! was once durable. This file holds the event count after the latest commit. It is written after
//! the commit and not synced, so after a power cut it may be behind, but never ahead. A database
//! with fewer events was damaged, perhaps beyond its logs, since its keyspaces are flushed at
//! different times.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use chatty_core::store::StoreError;

/// The file has the name of the database's folder, with this extension.
const EXTENSION: &str = "high";
/// The file's length: the count and its checksum, each a big-endian `u64`.
const BYTES: usize = 16;

/// The open file that holds the count.
pub(crate) struct HighWaterMark {
    file: File,
}

impl HighWaterMark {
    /// Opens the file beside the database in `folder`. Also returns its count, unless the file is
    /// new or invalid.
    pub(crate) fn open(folder: &Path) -> Result<(Self, Option<u64>), StoreError> {
        let path = folder.with_extension(EXTENSION);
        let failed = |error: io::Error| StoreError::Io(format!("{}: {error}", path.display()));
        let file = File::options().create(true).truncate(false).read(true).write(true).open(&path);
        let file = file.map_err(failed)?;

        let mut bytes = [0; BYTES];
        match file.read_exact_at(&mut bytes, 0) {
            Ok(()) => Ok((Self { file }, decode(bytes))),
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok((Self { file }, None)),
            Err(error) => Err(failed(error)),
        }
    }

    /// Records the number of durable events. A failure can be ignored, since this is only a
    /// cross-check.
    pub(crate) fn set(&self, events: u64) -> io::Result<()> {
        let mut bytes = [0; BYTES];
        bytes[..8].copy_from_slice(&events.to_be_bytes());
        bytes[8..].copy_from_slice(&checksum(events).to_be_bytes());
        self.file.write_all_at(&bytes, 0)
    }

    /// Records the count durably, which is required when it decreases.
    pub(crate) fn lower(&self, events: u64) -> io::Result<()> {
        self.set(events)?;
        self.file.sync_all()
    }
}

/// Returns the count, unless its checksum is wrong.
fn decode(bytes: [u8; BYTES]) -> Option<u64> {
    let (count, sum) = bytes.split_first_chunk()?;
    let events = u64::from_be_bytes(*count);
    (*sum == checksum(events).to_be_bytes()).then_some(events)
}

/// The first eight bytes of the count's hash, which reveal a torn write or a flipped bit.
fn checksum(events: u64) -> u64 {
    let hash = blake3::hash(&events.to_be_bytes());
    hash.as_bytes().iter().take(8).fold(0, |sum, byte| (sum << 8) | u64::from(*byte))
}
