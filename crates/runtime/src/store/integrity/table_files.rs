//! Compares the database's table files with their checksums, as the last part of a scrub.
//!
//! Reading rows can miss damage: the database and the kernel both cache blocks, and no query reads
//! every block. So each file is read as a whole, from the disk.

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

/// Checks the first table file whose keyspace and number are at least `from`.
pub(in crate::store) fn step(tables: &Tables, from: (u64, u64)) -> Result<ScrubStep, StoreError> {
    // A compaction deletes no file of a version that is still held.
    let versions =
        tables.keyspaces().map(|keyspace| (keyspace.id(), keyspace.tree.current_version()));
    let all = versions.iter().flat_map(|(keyspace, version)| {
        version.iter_tables().map(move |table| ((*keyspace, table.id()), table))
    });
    let Some(((keyspace, number), table)) =
        all.filter(|(id, _)| *id >= from).min_by_key(|(id, _)| *id)
    else {
        return Ok(ScrubStep::default());
    };

    let found = checksum(&table.path).map_err(|error| store_error(error.into()))?;
    let damage = (found != table.checksum().into_u128())
        .then(|| format!("table {number} of keyspace {keyspace} does not match its checksum"));
    let next = Some(ScrubPosition::Table(keyspace, number + 1));
    Ok(ScrubStep { next, damage, ..ScrubStep::default() })
}

fn checksum(path: &Path) -> io::Result<u128> {
    let mut file = File::open(path)?;
    // If this fails, the check reads the kernel's cache instead of the disk.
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
