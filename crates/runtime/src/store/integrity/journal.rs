//! Checks the journals (write-ahead logs) of the database, before the database opens them.
//!
//! Each commit writes one batch to the newest journal and syncs it before the next begins. A power
//! cut therefore leaves at most one incomplete batch, at the end, with any of its pages missing.
//! The database either treats that as corruption and refuses to open, or silently drops everything
//! from there on. So this module decides. An incomplete final batch is truncated, and nothing else
//! is lost. A broken batch that complete ones follow is corruption, and `repair/rebuild.rs` opens a
//! copy without it ([`drop_broken_batches`]). Corruption in the last batch looks like a torn write,
//! so the truncated bytes are saved in a file beside the journal ([`save_tail`]).
//!
//! The database also allocates memory for a row before reading it, so one flipped bit in a length
//! can request up to 4 GiB. It is never given a journal with a broken batch.
//!
//! Older journals were complete when the process ended, so any broken batch in them is corruption.
//! All journals are read from the disk, bypassing the page cache: after a failed fsync, the cache
//! may hold pages that are marked clean but never reached the disk. This matters because whatever
//! is accepted here is announced to other servers.
//!
//! A journal is a sequence of these entries, each of which begins with a tag byte:
//!
//! ```text
//!   1 start of a batch   rows u32 LE, number u64
//!   2 row                kind u8, compression u8, keyspace u64, key length u16 LE,
//!                        value length u32 LE, stored value length u32 LE, key, value
//!   4 cleared keyspace   keyspace u64
//!   3 end of a batch     XXH3 of its rows u64 LE, "FJL", version u8
//! ```

use std::fs::{self, File};
use std::io::{self, BufReader, Read, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use chatty_core::store::StoreError;
use rustix::fs::{Advice, fadvise};
use rustix::io::Errno;
use xxhash_rust::xxh3::Xxh3;

use crate::system::files;

/// Far more than any row takes: an event fits a frame of 1 MiB.
const ROW_BYTES_MAX: u32 = 16 * 1024 * 1024;
/// The minimum size of a batch: its start and end markers.
const BATCH_BYTES_MIN: u64 = 13 + 13;
/// The marker of a compressed value; 0 means uncompressed.
const COMPRESSED: u8 = 1;
/// The last bytes of an intact batch.
const TRAILER: &[u8] = b"FJL\x03";
/// The extension that a journal gets once it has been copied without its broken batches.
const BROKEN: &str = "broken";
/// The extension of the numbered files that hold bytes cut off a journal.
const TAIL: &str = "cut";
/// How many of those files are retained.
const TAILS_MAX: usize = 16;

/// Truncates an incomplete batch from the newest journal in the database's folder.
///
/// # Errors
/// If a journal is corrupt or cannot be truncated.
pub(crate) fn check(folder: &Path) -> Result<(), StoreError> {
    let journals = journals(folder);
    let newest_used = journals.iter().rposition(|path| !is_empty(path));
    for (nth, path) in journals.iter().enumerate() {
        let io = |error: io::Error| StoreError::Io(format!("{}: {error}", path.display()));
        drop_page_cache(path).map_err(io)?;
        let Ok((intact, tail)) = scan(path) else { continue };
        if tail.is_empty() {
            continue;
        }

        let is_older = newest_used.is_some_and(|newest| nth < newest);
        if is_older || next_intact(&tail, intact.number).is_some() {
            let reason = format!("{} is corrupt after byte {}", path.display(), intact.bytes);
            return Err(StoreError::Corrupt(reason));
        }

        tracing::info!("{}: discarding an incomplete write at the end", path.display());
        // This also runs when the disk is full, and the server must open its database then.
        match save_tail(folder, &tail) {
            Ok(saved) => tracing::info!(at = intact.bytes, "its bytes are in {}", saved.display()),
            Err(error) => tracing::warn!("its {} bytes could not be saved: {error}", tail.len()),
        }
        let file = File::options().write(true).open(path).map_err(io)?;
        file.set_len(intact.bytes).and_then(|()| file.sync_all()).map_err(io)?;
    }
    Ok(())
}

/// Saves bytes that are about to be cut off a journal in a new file, and deletes the oldest such
/// files.
fn save_tail(folder: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
    let earlier = numbered(folder, TAIL);
    let next =
        earlier.last().and_then(|path| number(path)).map_or(0, |last| last.saturating_add(1));
    let path = folder.join(format!("{next}.{TAIL}"));
    let mut file = File::create(&path)?;
    if let Err(error) = file.write_all(bytes).and_then(|()| file.sync_all()) {
        files::remove(&path)?;
        return Err(error);
    }

    files::sync_folder(folder)?;
    earlier.iter().rev().skip(TAILS_MAX - 1).try_for_each(|old| files::remove(old))?;
    Ok(path)
}

/// Rewrites each journal without its broken batches, so that the database reads those before and
/// after. The original is kept under another name.
///
/// # Errors
/// A journal cannot be written.
pub(crate) fn drop_broken_batches(folder: &Path) -> Result<(), StoreError> {
    for path in journals(folder) {
        let io = |error: io::Error| StoreError::Io(format!("{}: {error}", path.display()));
        drop_page_cache(&path).map_err(io)?;
        let Ok((mut intact, tail)) = scan(&path) else { continue };
        if tail.is_empty() {
            continue;
        }

        let copy = path.with_extension("copy");
        let mut file = File::create(&copy).map_err(io)?;
        let before = File::open(&path).map_err(io)?;
        io::copy(&mut before.take(intact.bytes), &mut file).map_err(io)?;

        let mut rest = tail.as_slice();
        while let Some(start) = next_intact(rest, intact.number) {
            let (broken, next) = rest.split_at(start);
            tracing::error!("{}: skipping {} damaged bytes", path.display(), broken.len());
            intact = read_intact(&mut &*next);
            let length = usize::try_from(intact.bytes).unwrap_or(next.len());
            let (batches, after) = next.split_at(length);
            file.write_all(batches).map_err(io)?;
            rest = after;
        }

        file.sync_all().map_err(io)?;
        fs::rename(&path, path.with_extension(BROKEN)).map_err(io)?;
        fs::rename(&copy, &path).map_err(io)?;
    }
    Ok(())
}

/// Lists the journals, oldest first. The database itself reports files that cannot be listed or
/// read.
fn journals(folder: &Path) -> Vec<PathBuf> {
    numbered(folder, "jnl")
}

/// The files with that extension, sorted by the number in their names.
fn numbered(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut found: Vec<PathBuf> = entries
        .map(|entry| entry.path())
        .filter(|path| path.extension().is_some_and(|found| found == extension))
        .collect();
    found.sort_by_key(|path| number(path));
    found
}

fn number(path: &Path) -> Option<u64> {
    path.file_stem()?.to_str()?.parse().ok()
}

/// Syncs a file and evicts it from the page cache, so that it is read from the disk.
fn drop_page_cache(path: &Path) -> io::Result<()> {
    let file = File::open(path)?;
    file.sync_all()?;
    Ok(fadvise(&file, 0, None, Advice::DontNeed)?)
}

/// Whether nothing was ever written to a journal.
fn is_empty(journal: &Path) -> bool {
    let mut first = [0];
    File::open(journal).and_then(|mut file| file.read(&mut first)).is_ok() && first == [0]
}

/// A run of consecutive intact batches.
#[derive(Clone, Copy, Default)]
struct IntactRun {
    bytes: u64,
    /// The number of the last batch, if there is one.
    number: Option<u64>,
}

/// Returns the intact batches at the start of a journal and the bytes written after them, excluding
/// preallocated space.
fn scan(path: &Path) -> io::Result<(IntactRun, Vec<u8>)> {
    let intact = read_intact(&mut BufReader::new(File::open(path)?));
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(intact.bytes))?;

    let mut tail = Vec::new();
    // Zeroes count as part of the tail only if other bytes follow them.
    let mut zeroes = 0;
    let mut piece = vec![0; 64 * 1024];
    loop {
        // Most of a journal is preallocated space: 64 MiB at each start.
        let Some(skipped) = skip_hole(&mut file)? else { return Ok((intact, tail)) };
        zeroes += skipped;

        let length = file.read(&mut piece)?;
        if length == 0 {
            return Ok((intact, tail));
        }

        let read = piece.get(..length).unwrap_or_default();
        match read.iter().rposition(|byte| *byte != 0) {
            None => zeroes += length,
            Some(last) => {
                tail.resize(tail.len() + zeroes, 0);
                tail.extend_from_slice(read.get(..=last).unwrap_or_default());
                zeroes = length - last - 1;
            }
        }
    }
}

/// Seeks to the next data in a sparse file. Returns the length of the skipped hole, or `None` if no
/// data follows.
fn skip_hole(file: &mut File) -> io::Result<Option<usize>> {
    let here = file.stream_position()?;
    match rustix::fs::seek(&*file, rustix::fs::SeekFrom::Data(here)) {
        Ok(next) => Ok(Some(usize::try_from(next - here).map_err(|_| broken())?)),
        Err(Errno::NXIO) => Ok(None),
        // The file system does not support this, so read everything. The position is unchanged.
        Err(_) => Ok(Some(0)),
    }
}

/// Reads consecutive intact batches.
fn read_intact(from: &mut impl Read) -> IntactRun {
    let mut intact = IntactRun::default();
    let mut entry = Vec::new();
    while let Ok(batch) = read_batch(from, &mut entry) {
        intact = IntactRun { bytes: intact.bytes + batch.bytes, number: batch.number };
    }
    intact
}

/// Returns the offset in `tail` at which intact batches resume after a broken one. `last` is the
/// number of the last intact batch before it.
///
/// A message could contain bytes that look like a batch, so the numbers must be close to `last`,
/// which users don't know. There are two exceptions:
/// - The database numbers batches across journals and deletes old journals, so any number can
///   follow a broken first batch.
/// - Flushes and compactions use up numbers too, so any higher number is accepted if the batches
///   reach the end of the journal. An imitation is followed by the rest of the batch that contains
///   it.
fn next_intact(tail: &[u8], last: Option<u64>) -> Option<usize> {
    let mut start = 1;
    while let Some(mut rest) = tail.get(start..) {
        let run = read_intact(&mut rest);
        let end = start + usize::try_from(run.bytes).ok()?;
        if let Some(number) = run.number {
            let Some(last) = last else { return Some(start) };
            let gap_max = 1 + end as u64 / BATCH_BYTES_MIN;
            let reaches_end = end == tail.len();
            if number.checked_sub(last).is_some_and(|gap| gap <= gap_max || reaches_end) {
                return Some(start);
            }
        }

        // Try again at the next byte that could begin a batch.
        let skipped = tail.get(end..)?.iter().skip(1).position(|byte| *byte == Tag::Begin as u8)?;
        start = end + 1 + skipped;
    }
    None
}

/// What an entry begins with.
#[derive(Clone, Copy)]
enum Tag {
    Begin = 1,
    Row = 2,
    End = 3,
    Clear = 4,
}

fn broken() -> io::Error {
    io::ErrorKind::InvalidData.into()
}

/// Reads a batch, and fails if it is not intact. `entry` is a scratch buffer.
fn read_batch(from: &mut impl Read, entry: &mut Vec<u8>) -> io::Result<IntactRun> {
    entry.clear();
    let [tag] = read_array(from, entry)?;
    if tag != Tag::Begin as u8 {
        return Err(broken());
    }

    let rows = u32::from_le_bytes(read_array(from, entry)?);
    let number = u64::from_le_bytes(read_array(from, entry)?);
    let mut bytes = entry.len() as u64;
    let mut sum = Xxh3::new();
    for _ in 0..rows {
        entry.clear();
        match read_array(from, entry)? {
            [tag] if tag == Tag::Row as u8 => read_row(from, entry)?,
            [tag] if tag == Tag::Clear as u8 => read_array::<8>(from, entry).map(drop)?,
            _ => return Err(broken()),
        }
        sum.update(entry);
        bytes += entry.len() as u64;
    }

    entry.clear();
    let [tag] = read_array(from, entry)?;
    let checksum = u64::from_le_bytes(read_array(from, entry)?);
    let trailer: [u8; 4] = read_array(from, entry)?;
    let is_intact = tag == Tag::End as u8 && trailer == TRAILER && checksum == sum.digest();
    bytes += entry.len() as u64;
    if is_intact { Ok(IntactRun { bytes, number: Some(number) }) } else { Err(broken()) }
}

/// Reads the rest of a row after its tag, and appends it to `bytes`.
fn read_row(from: &mut impl Read, bytes: &mut Vec<u8>) -> io::Result<()> {
    let [_, compression] = read_array(from, bytes)?;
    let _keyspace: [u8; 8] = read_array(from, bytes)?;
    let key_len = u16::from_le_bytes(read_array(from, bytes)?);
    let value_len = u32::from_le_bytes(read_array(from, bytes)?);
    let stored_len = u32::from_le_bytes(read_array(from, bytes)?);

    // The uncompressed length is unused for an uncompressed value.
    let unpacked_len = if compression == COMPRESSED { value_len } else { 0 };
    if stored_len.max(unpacked_len) > ROW_BYTES_MAX {
        return Err(broken());
    }

    let expected = u64::from(key_len) + u64::from(stored_len);
    let found = from.take(expected).read_to_end(bytes)? as u64;
    if found == expected { Ok(()) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}

/// Reads `N` bytes, and also appends them to `all`.
fn read_array<const N: usize>(from: &mut impl Read, all: &mut Vec<u8>) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    from.read_exact(&mut bytes)?;
    all.extend_from_slice(&bytes);
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt as _;

    use super::*;

    #[test]
    fn data_after_a_hole_keeps_its_offset() {
        let folder = tempfile::TempDir::new().unwrap();
        let journal = folder.path().join("0.jnl");
        let file = File::create(&journal).unwrap();
        file.write_all_at(b"torn", 0).unwrap();
        file.write_all_at(b"!", 1 << 20).unwrap();
        file.set_len(1 << 24).unwrap();

        let (whole, behind) = scan(&journal).unwrap();

        assert_eq!(whole.bytes, 0);
        let mut written = vec![0; (1 << 20) + 1];
        written[..4].copy_from_slice(b"torn");
        written[1 << 20] = b'!';
        assert!(behind == written, "{} bytes", behind.len());
    }

    /// Where the value of the row begins in [`encoded`].
    const VALUE_AT: usize = 13 + 21;

    /// A batch with one row.
    fn encoded(number: u64, value: &[u8]) -> Vec<u8> {
        let length = u32::try_from(value.len()).unwrap().to_le_bytes();
        let row = [&[Tag::Row as u8][..], &[0; 12], &length, &length, value].concat();
        let begin = [&[Tag::Begin as u8][..], &1_u32.to_le_bytes(), &number.to_le_bytes()].concat();
        let checksum = xxhash_rust::xxh3::xxh3_64(&row).to_le_bytes();
        [&begin[..], &row, &[Tag::End as u8], &checksum, TRAILER].concat()
    }

    fn damaged(number: u64) -> Vec<u8> {
        let mut batch = encoded(number, b"damaged");
        batch[VALUE_AT] ^= 1;
        batch
    }

    /// A database folder with a single journal.
    fn with_journal(content: &[u8]) -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::TempDir::new().unwrap();
        let journal = folder.path().join("1.jnl");
        fs::write(&journal, content).unwrap();
        (folder, journal)
    }

    #[track_caller]
    fn assert_only_the_broken_batch_is_lost(before: &[u8], broken: &[u8], after: &[u8]) {
        let content = [before, broken, after].concat();
        let (folder, journal) = with_journal(&content);

        let checked = check(folder.path());
        assert!(matches!(checked, Err(StoreError::Corrupt(_))), "{checked:?}");
        assert_eq!(fs::read(&journal).unwrap(), content);

        drop_broken_batches(folder.path()).unwrap();
        assert_eq!(fs::read(&journal).unwrap(), [before, after].concat());
        assert_eq!(fs::read(journal.with_extension(BROKEN)).unwrap(), content);
    }

    #[test]
    fn a_broken_first_batch_of_a_later_journal_is_damage() {
        let after = encoded(500_001, b"acknowledged");
        assert_only_the_broken_batch_is_lost(&[], &damaged(500_000), &after);
        assert_only_the_broken_batch_is_lost(&[], &[0; 4096], &after);
    }

    #[test]
    fn a_broken_batch_is_damage_even_if_compactions_used_up_the_next_numbers() {
        let after = [encoded(900, b"acknowledged"), encoded(901, b"this too")].concat();
        assert_only_the_broken_batch_is_lost(&encoded(7, b"first"), &damaged(8), &after);
    }

    #[test]
    fn an_imitation_of_a_batch_inside_a_torn_write_is_not_recovered() {
        let first = encoded(7, b"first");
        let mut torn = encoded(8, &[&encoded(900, b"imitation")[..], b"more text"].concat());
        torn.truncate(torn.len() - 5);
        let (folder, journal) = with_journal(&[&first[..], &torn].concat());

        check(folder.path()).unwrap();

        assert_eq!(fs::read(journal).unwrap(), first);
    }

    #[test]
    fn the_newest_tails_that_were_cut_off_are_saved() {
        let first = encoded(7, b"first");
        let (folder, journal) = with_journal(&first);
        let tails: Vec<Vec<u8>> = (8..).take(TAILS_MAX + 2).map(damaged).collect();
        for tail in &tails {
            fs::write(&journal, [&first[..], tail].concat()).unwrap();
            check(folder.path()).unwrap();
            assert_eq!(fs::read(&journal).unwrap(), first);
        }

        let saved = numbered(folder.path(), TAIL).into_iter().map(|file| fs::read(file).unwrap());
        assert_eq!(saved.collect::<Vec<_>>(), tails[2..]);
    }
}
