//! Manages *quarantined* databases: damaged ones that a repair has moved aside.
//!
//! The database `db` is moved to `db.damaged`, or if earlier ones still exist, to `db.damaged-2`,
//! `db.damaged-3` and so on. A quarantined database may hold the only copy of some events, so it is
//! kept until it is *recovered*: the database in use has all that could be salvaged from it. A
//! marker file records that, and the next repair or purge deletes the quarantined database.
//!
//! In this module, `folder` is always the folder of the database in use.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::system::files;

/// The extension of the first quarantined database. Later ones add `-2`, `-3` and so on.
const EXTENSION: &str = "damaged";
/// The name of the marker file inside a recovered database.
const RECOVERED_MARKER: &str = "settled";

/// A quarantined database. These sort from oldest to newest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Quarantined {
    /// 1 for `db.damaged`, 2 for `db.damaged-2`, and so on.
    number: u32,
    path: PathBuf,
}

/// Lists the quarantined databases beside `folder`, oldest first.
fn list(folder: &Path) -> Vec<Quarantined> {
    let first = folder.with_extension(EXTENSION);
    let first_name = first.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let Some(Ok(entries)) = first.parent().map(fs::read_dir) else { return Vec::new() };

    let mut found = Vec::new();
    for entry in entries.flatten() {
        if let Some(number) = number_of(&entry, first_name) {
            found.push(Quarantined { number, path: entry.path() });
        }
    }
    found.sort_unstable();
    found
}

/// Returns the number of a quarantined database, or `None` if the entry is something else.
/// `first_name` is the name of number 1, such as `db.damaged`.
fn number_of(entry: &fs::DirEntry, first_name: &str) -> Option<u32> {
    let name = entry.file_name();
    let suffix = name.to_str()?.strip_prefix(first_name)?;
    if suffix.is_empty() {
        return Some(1);
    }
    suffix.strip_prefix('-')?.parse().ok()
}

/// Lists the quarantined databases that are not recovered yet. They may hold events that no server
/// has.
pub fn unrecovered(folder: &Path) -> Vec<PathBuf> {
    let paths = list(folder).into_iter().map(|database| database.path);
    paths.filter(|path| !path.join(RECOVERED_MARKER).exists()).collect()
}

/// Lists the recovered databases, each with the time of its recovery.
pub(crate) fn recovered(folder: &Path) -> Vec<(PathBuf, SystemTime)> {
    let mut found = Vec::new();
    for Quarantined { path, .. } in list(folder) {
        if let Ok(marker) = fs::metadata(path.join(RECOVERED_MARKER)) {
            let recovered_at = marker.modified().unwrap_or(SystemTime::UNIX_EPOCH);
            found.push((path, recovered_at));
        }
    }
    found
}

/// Durably marks the quarantined database at `path` as recovered, which allows it to be deleted.
///
/// # Errors
/// The marker cannot be written.
pub fn mark_recovered(path: &Path) -> io::Result<()> {
    let marker = path.join(RECOVERED_MARKER);
    File::create(&marker)?.sync_all()?;
    files::sync_parent(&marker)
}

/// Quarantines the database in `folder`, and returns its new path. Also deletes the recovered
/// databases.
pub(crate) fn quarantine(folder: &Path) -> io::Result<PathBuf> {
    let newest = list(folder).pop();
    if !folder.exists() {
        // An interrupted repair has already moved the database, so it is the newest one.
        return Ok(match newest {
            Some(database) => database.path,
            None => folder.with_extension(EXTENSION),
        });
    }

    for (path, _) in recovered(folder) {
        files::remove_folder(&path)?;
    }

    // List them again, because the newest one may have just been deleted.
    let path = match list(folder).last() {
        None => folder.with_extension(EXTENSION),
        Some(last) => folder.with_extension(format!("{EXTENSION}-{}", last.number + 1)),
    };
    fs::rename(folder, &path)?;
    files::sync_parent(folder)?;
    Ok(path)
}
