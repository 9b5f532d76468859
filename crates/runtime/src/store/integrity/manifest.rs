//! Detects corrupt manifests before fjall, the database engine, opens them.
//!
//! Each keyspace (one of the database's sorted maps) has a folder. Its *manifest*, which fjall
//! calls a version file, lists the files that hold the keyspace's rows. Manifests are numbered
//! `v0`, `v1` and so on. The file `current` has the number and checksum of the newest one.
//!
//! fjall writes that checksum but never verifies it. It allocates memory for as many entries as a
//! manifest declares, and some other corruption aborts the process, on every start. So the checksum
//! is verified here.
//!
//! A database in another of fjall's file formats is not corrupt, and cannot be checked here. One
//! flipped bit can look like another format, so both the marker file `version` and the manifests
//! must show one.
//!
//! ```text
//!   version                "FJL", format u8
//!   keyspaces/…/v<number>  format u8, …
//!   keyspaces/…/current    number u64 LE, checksum u128 LE, kind of checksum u8 (0: XXH3)
//! ```

use std::fs;
use std::path::{Path, PathBuf};

use chatty_core::store::StoreError;
use xxhash_rust::xxh3::xxh3_128;

/// The format of fjall's files that this program reads.
const FORMAT: u8 = 3;
/// The file in the database's folder that holds the format number, after [`MAGIC`].
const MARKER: &str = "version";
const MAGIC: &[u8] = b"FJL";
/// The file in a keyspace's folder that names its newest manifest.
const CURRENT: &str = "current";
/// The folder that contains a folder for each keyspace.
pub(crate) const KEYSPACES: &str = "keyspaces";
/// The kind of checksum that can be verified here.
const XXH3: u8 = 0;

/// Checks the newest manifest of each keyspace in the database's folder.
///
/// # Errors
/// A manifest does not match its checksum, or the database has another of fjall's formats.
pub(crate) fn check(folder: &Path) -> Result<(), StoreError> {
    if let Some(format) = other_format(folder) {
        return Err(StoreError::Unusable(format!(
            "the database's files have format {format}, this version reads {FORMAT}; start the \
             version of chatty-server that wrote them"
        )));
    }

    // Files that cannot be listed or read are skipped, because fjall itself reports them.
    for keyspace in fs::read_dir(folder.join(KEYSPACES)).into_iter().flatten().flatten() {
        let Some(Manifest { path, checksum }) = newest_manifest(&keyspace.path()) else { continue };
        if fs::read(&path).is_ok_and(|contents| xxh3_128(&contents) != checksum) {
            let reason = format!("{} does not match its checksum", path.display());
            return Err(StoreError::Corrupt(reason));
        }
    }
    Ok(())
}

/// Returns the format in the marker file, if neither that file nor any manifest has [`FORMAT`].
fn other_format(folder: &Path) -> Option<u8> {
    let marker = fs::read(folder.join(MARKER)).ok()?;
    let [marker_format] = marker.strip_prefix(MAGIC)? else { return None };
    let keyspaces = fs::read_dir(folder.join(KEYSPACES)).ok()?.flatten();
    let formats: Vec<u8> = keyspaces.filter_map(|entry| manifest_format(&entry.path())).collect();

    // If there are no manifests, a power cut interrupted the creation of the database.
    let manifests_have_other_format = !formats.is_empty() && !formats.contains(&FORMAT);
    (*marker_format != FORMAT && manifests_have_other_format).then_some(*marker_format)
}

/// The format of a keyspace's newest manifest, which is that file's first byte.
fn manifest_format(keyspace: &Path) -> Option<u8> {
    let manifest = newest_manifest(keyspace)?;
    let contents = fs::read(manifest.path).ok()?;
    contents.first().copied()
}

/// A manifest, as the file [`CURRENT`] describes it.
struct Manifest {
    path: PathBuf,
    /// The hash that the manifest's contents should have.
    checksum: u128,
}

/// Reads the file [`CURRENT`] in a keyspace's folder. Returns `None` if it is unreadable or
/// malformed, or has another kind of checksum.
fn newest_manifest(keyspace: &Path) -> Option<Manifest> {
    let bytes = fs::read(keyspace.join(CURRENT)).ok()?;
    let (number, rest) = bytes.split_first_chunk()?;
    let (checksum, checksum_kind) = rest.split_first_chunk()?;
    if *checksum_kind != [XXH3] {
        return None;
    }

    let number = u64::from_le_bytes(*number);
    let path = keyspace.join(format!("v{number}"));
    Some(Manifest { path, checksum: u128::from_le_bytes(*checksum) })
}
