//! Verifies the checksums of the database's *table files*, in which fjall stores the rows of each
//! keyspace (each of its sorted maps).
//!
//! This is part of a *scrub*, a background search for damage that runs in small steps. The earlier
//! steps read rows, which can miss damage: the database and the kernel both cache blocks, and no
//! query reads every block. So each step here reads one whole file from the disk.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use chatty_core::store::StoreError;
use chatty_core::store::scrub::{ScrubPosition, ScrubStep};
use fjall::AbstractTree as _;
use rustix::fs::{Advice, fadvise};
use xxhash_rust::xxh3::Xxh3Default;

use crate::store::tables::{Tables, store_error};

const BUFFER_BYTES: usize = 256 * 1024;

/// Identifies a table file. A scrub checks the files in the order of these IDs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::store) struct TableFileId {
    /// fjall's ID of the file's keyspace.
    pub(in crate::store) keyspace: u64,
    /// The file's number within that keyspace.
    pub(in crate::store) number: u64,
}

/// Checks the first table file whose ID is at least `from`. The result says where to continue, and
/// describes the damage if there is any. If no such file exists, the result has no next step.
pub(in crate::store) fn scrub_step(
    tables: &Tables,
    from: TableFileId,
) -> Result<ScrubStep, StoreError> {
    // A version is the list of a keyspace's files at one moment. While it is held, compaction
    // deletes none of them.
    let versions =
        tables.keyspaces().map(|keyspace| (keyspace.id(), keyspace.tree.current_version()));
    let all_files = versions.iter().flat_map(|(keyspace, version)| {
        let keyspace = *keyspace;
        version.iter_tables().map(move |file| (TableFileId { keyspace, number: file.id() }, file))
    });

    let first_unchecked = all_files.filter(|(id, _)| *id >= from).min_by_key(|(id, _)| *id);
    let Some((TableFileId { keyspace, number }, file)) = first_unchecked else {
        return Ok(ScrubStep::default());
    };

    let actual = checksum(&file.path).map_err(|error| store_error(error.into()))?;
    let expected = file.checksum().into_u128();
    let damage = (actual != expected)
        .then(|| format!("table {number} of keyspace {keyspace} does not match its checksum"));
    let next = Some(ScrubPosition::Table(keyspace, number + 1));
    Ok(ScrubStep { next, damage, ..ScrubStep::default() })
}

/// Computes a file's checksum in the way that fjall does.
fn checksum(path: &Path) -> io::Result<u128> {
    let mut file = File::open(path)?;

    // Evict the file from the kernel's cache. If that fails, the cached copy is checked instead.
    let _ = fadvise(&file, 0, None, Advice::DontNeed);

    let mut hasher = Xxh3Default::new();
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hasher.digest128()),
            length => hasher.update(&buffer[..length]),
        }
    }
}
