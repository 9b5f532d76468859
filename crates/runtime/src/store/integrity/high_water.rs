//! Detects lost events with a *high-water mark*: a file beside the database that holds the number
//! of events after the latest commit.
//!
//! The database silently drops everything after a broken record in its journal, and cannot know
//! that this data was once durable. The mark reveals such a loss when the database is opened. It is
//! written after each commit and not synced, so after a power cut it may be too low, but never too
//! high.
//!
//! A database with fewer events than its mark is damaged, and needs a repair. Fetching the lost
//! events again is not enough. Each kind of row is flushed to the disk at a different time, so rows
//! that were derived from the lost events may have survived.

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
    /// Opens or creates the file beside the database in `folder`. Also returns its event count, or
    /// `None` if the file is new or invalid.
    pub(crate) fn open(folder: &Path) -> Result<(Self, Option<u64>), StoreError> {
        let path = folder.with_extension(EXTENSION);
        let io_error = |error: io::Error| StoreError::Io(format!("{}: {error}", path.display()));
        let file = File::options().create(true).truncate(false).read(true).write(true).open(&path);
        let file = file.map_err(io_error)?;

        let mut bytes = [0; BYTES];
        let events = match file.read_exact_at(&mut bytes, 0) {
            Ok(()) => decode(bytes),
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => None,
            Err(error) => return Err(io_error(error)),
        };
        Ok((Self { file }, events))
    }

    /// Records the number of durable events, without syncing the file. The caller may ignore an
    /// error, because a mark that is too low does no harm.
    pub(crate) fn set(&self, events: u64) -> io::Result<()> {
        let mut bytes = [0; BYTES];
        bytes[..8].copy_from_slice(&events.to_be_bytes());
        bytes[8..].copy_from_slice(&checksum(events).to_be_bytes());
        self.file.write_all_at(&bytes, 0)
    }

    /// Records a lower number of events after a repair, and syncs the file. If the old number
    /// survived a power cut, the repaired database would look damaged.
    pub(crate) fn lower(&self, events: u64) -> io::Result<()> {
        self.set(events)?;
        self.file.sync_all()
    }
}

/// Returns the count, unless its checksum is wrong.
fn decode(bytes: [u8; BYTES]) -> Option<u64> {
    let (count, stored_checksum) = bytes.split_first_chunk()?;
    let events = u64::from_be_bytes(*count);
    (*stored_checksum == checksum(events).to_be_bytes()).then_some(events)
}

/// The first eight bytes of the count's hash, as a big-endian number. They reveal a torn write or a
/// flipped bit.
fn checksum(events: u64) -> u64 {
    let hash = blake3::hash(&events.to_be_bytes());
    hash.as_bytes().iter().take(8).fold(0, |bits, byte| (bits << 8) | u64::from(*byte))
}
