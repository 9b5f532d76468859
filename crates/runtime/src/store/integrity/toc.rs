//! Detects database files whose table of contents declares more entries than can fit in the file.
//!
//! fjall, the database engine, divides its data files into sections, and lists them in a table of
//! contents (TOC). It allocates memory for the declared number of entries before validating
//! anything. So one flipped bit aborts the process ("memory allocation of 135226378560 bytes
//! failed") on every start. The counts are therefore checked first. fjall validates everything else
//! itself.
//!
//! Such a file ends with its TOC and a trailer. LE means little-endian.
//!
//! ```text
//!   TOC      "TOC!", entry count u32 LE, entries
//!   trailer  "SFA!", version u8, kind of checksum u8, checksum u128,
//!            offset of the TOC u64 LE, length of the TOC u64
//! ```

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

use chatty_core::store::StoreError;

const TRAILER_BYTES: usize = 38;
const TRAILER_MAGIC: &[u8] = b"SFA!";
/// The bytes of the trailer that hold the offset of the TOC.
const TOC_OFFSET_FIELD: std::ops::Range<usize> = 22..30;
const TOC_MAGIC: &[u8] = b"TOC!";
/// A lower bound on the size of an entry: its section's offset and length, of 8 bytes each.
const ENTRY_BYTES_MIN: u64 = 16;

/// Checks every file in the database's folder and its subfolders.
///
/// # Errors
/// A file declares more entries than it can hold.
pub(crate) fn check(folder: &Path) -> Result<(), StoreError> {
    // Files that cannot be listed or read are skipped, because fjall itself reports them.
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            check(&path)?;
        } else if let Ok(Some(EntryCounts { declared, possible })) = entry_counts(&path)
            && declared > possible
        {
            let reason = format!(
                "{} is too short for the {declared} sections that it declares",
                path.display()
            );
            return Err(StoreError::Corrupt(reason));
        }
    }
    Ok(())
}

/// The size of a file's TOC, in entries.
struct EntryCounts {
    /// The count at the start of the TOC.
    declared: u64,
    /// The most entries that fit between the start of the TOC and the end of the file.
    possible: u64,
}

/// Reads the size of a file's TOC. Returns `None` if the file has no TOC, as is true of a journal.
fn entry_counts(path: &Path) -> io::Result<Option<EntryCounts>> {
    let mut file = File::open(path)?;
    let length = file.metadata()?.len();

    let Some(trailer_offset) = length.checked_sub(TRAILER_BYTES as u64) else { return Ok(None) };
    let mut trailer = [0; TRAILER_BYTES];
    file.seek(SeekFrom::Start(trailer_offset))?;
    file.read_exact(&mut trailer)?;
    if !trailer.starts_with(TRAILER_MAGIC) {
        return Ok(None);
    }

    let offset_bytes = trailer.get(TOC_OFFSET_FIELD).and_then(|bytes| bytes.first_chunk());
    let Some(offset_bytes) = offset_bytes else { return Ok(None) };
    let toc_offset = u64::from_le_bytes(*offset_bytes);

    // The TOC begins with four bytes of magic and four bytes of count.
    let mut header = [0; 8];
    file.seek(SeekFrom::Start(toc_offset.min(length)))?;
    file.read_exact(&mut header)?;
    if !header.starts_with(TOC_MAGIC) {
        return Ok(None);
    }

    let Some(count_bytes) = header.last_chunk() else { return Ok(None) };
    let declared = u64::from(u32::from_le_bytes(*count_bytes));
    let possible = length.saturating_sub(toc_offset) / ENTRY_BYTES_MIN;
    Ok(Some(EntryCounts { declared, possible }))
}
