//! Detects database files that declare more entries than they hold.
//!
//! Every file except the journals ends with a table of contents. The database allocates memory for
//! the declared number of entries before validating anything, so one flipped bit aborts the process
//! ("memory allocation of 135226378560 bytes failed") on every start. The counts are therefore
//! checked first. The database validates everything else itself.
//!
//! ```text
//!   … │ "TOC!" count u32 LE, entries │ "SFA!" version u8, kind u8, checksum 16, TOC's place u64 LE, length u64
//! ```

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

use chatty_core::store::StoreError;

const TRAILER_BYTES: usize = 38;
const TRAILER_MAGIC: &[u8] = b"SFA!";
/// Where the trailer stores the offset of the table of contents.
const TOC_OFFSET: std::ops::Range<usize> = 22..30;
const MAGIC: &[u8] = b"TOC!";
/// The minimum size of an entry: its offset, its length and the length of its name.
const ENTRY_BYTES_MIN: u64 = 16;

/// Checks every file in the database's folder.
///
/// # Errors
/// A file declares more entries than it can hold.
pub(crate) fn check(folder: &Path) -> Result<(), StoreError> {
    // The database itself reports files that cannot be listed or read.
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            check(&path)?;
        } else if let Ok(Some((announced, held))) = announced(&path)
            && announced > held
        {
            let reason = format!(
                "{} is too short for the {announced} sections that it declares",
                path.display()
            );
            return Err(StoreError::Corrupt(reason));
        }
    }
    Ok(())
}

/// How many entries a file's table of contents announces, and how many it has room for.
fn announced(path: &Path) -> io::Result<Option<(u64, u64)>> {
    let mut file = File::open(path)?;
    let length = file.metadata()?.len();
    let Some(trailer_at) = length.checked_sub(TRAILER_BYTES as u64) else { return Ok(None) };
    let mut trailer = [0; TRAILER_BYTES];
    file.seek(SeekFrom::Start(trailer_at))?;
    file.read_exact(&mut trailer)?;
    let offset = trailer.get(TOC_OFFSET).and_then(|bytes| bytes.first_chunk());
    let Some(offset) = offset.filter(|_| trailer.starts_with(TRAILER_MAGIC)) else {
        return Ok(None);
    };

    let offset = u64::from_le_bytes(*offset);
    let mut head = [0; 8];
    file.seek(SeekFrom::Start(offset.min(length)))?;
    file.read_exact(&mut head)?;
    let count = head.last_chunk().filter(|_| head.starts_with(MAGIC));
    let Some(count) = count.map(|bytes| u32::from_le_bytes(*bytes)) else { return Ok(None) };
    let room = length.saturating_sub(offset) / ENTRY_BYTES_MIN;
    Ok(Some((count.into(), room)))
}
