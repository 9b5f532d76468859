//! Detects corrupt version files in the database's keyspaces.
//!
//! Each keyspace has a version file that lists its tables, and a file `current` with the newest
//! version's number and checksum. The database writes that checksum but never verifies it. It
//! allocates memory for as many parts as the file declares, and some other corruption aborts the
//! process, on every start. So the checksum is verified here.
//!
//! A database in another format is not corrupt, and cannot be checked here. One flipped bit can
//! look like another format, so two files must agree on it.
//!
//! ```text
//!   version: "FJL", format u8
//!   v…: format u8, …
//!   current: number u64 LE, checksum u128 LE, its kind u8 (0: XXH3)
//! ```

use std::fs;
use std::path::Path;

use chatty_core::store::StoreError;
use xxhash_rust::xxh3::xxh3_128;

/// The format of the database's files that this version reads.
const FORMAT: u8 = 3;
/// The file that holds the format number, after [`MAGIC`].
const MARKER: &str = "version";
const MAGIC: &[u8] = b"FJL";
/// The file in a keyspace's folder that names its newest version.
const CURRENT: &str = "current";
/// The folder of the keyspaces.
pub(crate) const KEYSPACES: &str = "keyspaces";
/// The kind of checksum that can be verified here.
const XXH3: u8 = 0;

/// Checks the latest version file of each keyspace in the database's folder.
///
/// # Errors
/// One fails its checksum, or another version of the database wrote it.
pub(crate) fn check(folder: &Path) -> Result<(), StoreError> {
    if let Some(format) = other_format(folder) {
        return Err(StoreError::Unusable(format!(
            "the database's files have format {format}, this version reads {FORMAT}; start the \
             version of chatty-server that wrote them"
        )));
    }

    // The database itself reports files that cannot be listed or read.
    for keyspace in fs::read_dir(folder.join(KEYSPACES)).into_iter().flatten().flatten() {
        let Some((number, checksum)) = current(&keyspace.path()) else { continue };
        let path = keyspace.path().join(format!("v{number}"));
        if fs::read(&path).is_ok_and(|version| xxh3_128(&version) != checksum) {
            let reason = format!("{} does not match its checksum", path.display());
            return Err(StoreError::Corrupt(reason));
        }
    }
    Ok(())
}

/// Returns the format of the database's files if all of them indicate a different one.
fn other_format(folder: &Path) -> Option<u8> {
    let marker = fs::read(folder.join(MARKER)).ok()?;
    let [format] = marker.strip_prefix(MAGIC)? else { return None };
    let keyspaces = fs::read_dir(folder.join(KEYSPACES)).ok()?.flatten();
    let formats: Vec<u8> = keyspaces.filter_map(|entry| keyspace_format(&entry.path())).collect();

    // If there are none, a power cut interrupted the creation of the database.
    let is_other = !formats.is_empty() && !formats.contains(&FORMAT);
    (*format != FORMAT && is_other).then_some(*format)
}

/// The format of a keyspace's newest version file, which is that file's first byte.
fn keyspace_format(keyspace: &Path) -> Option<u8> {
    let (number, _) = current(keyspace)?;
    let version = fs::read(keyspace.join(format!("v{number}"))).ok()?;
    version.first().copied()
}

/// The number of a keyspace's newest version, and its checksum.
fn current(keyspace: &Path) -> Option<(u64, u128)> {
    let bytes = fs::read(keyspace.join(CURRENT)).ok()?;
    let (number, rest) = bytes.split_first_chunk()?;
    let (checksum, kind) = rest.split_first_chunk()?;
    (*kind == [XXH3]).then_some((u64::from_le_bytes(*number), u128::from_le_bytes(*checksum)))
}
