//! Quarantined databases: damaged ones that were moved to a folder beside the one in use.
//!
//! The next repair or purge deletes a quarantined database once all its events have been recovered.
//! Until then it may be the only copy, and is kept.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::system::files;

/// The extension of the first quarantined database. Later ones add `-2`, `-3` and so on.
const EXTENSION: &str = "damaged";
/// The marker file in a database whose events have all been recovered.
const RECOVERED_MARKER: &str = "settled";

/// Lists the quarantined databases of `folder` with their numbers, oldest first.
fn all(folder: &Path) -> Vec<(u32, PathBuf)> {
    let first = folder.with_extension(EXTENSION);
    let first_name = first.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let Some(Ok(entries)) = first.parent().map(fs::read_dir) else { return Vec::new() };

    let mut found = Vec::new();
    for entry in entries.flatten() {
        if let Some(number) = number_of(&entry, first_name) {
            found.push((number, entry.path()));
        }
    }
    found.sort_unstable();
    found
}

/// Returns the number of a quarantined database, or `None` if the entry is something else.
fn number_of(entry: &fs::DirEntry, first_name: &str) -> Option<u32> {
    let name = entry.file_name();
    let suffix = name.to_str()?.strip_prefix(first_name)?;
    if suffix.is_empty() {
        return Some(1);
    }
    suffix.strip_prefix('-')?.parse().ok()
}

/// Lists the quarantined databases that may hold events that no server has.
pub fn unrecovered(folder: &Path) -> Vec<PathBuf> {
    let all = all(folder).into_iter().map(|(_, path)| path);
    all.filter(|path| !path.join(RECOVERED_MARKER).exists()).collect()
}

/// Lists the fully recovered databases, each with the time of its recovery.
pub(crate) fn recovered(folder: &Path) -> Vec<(PathBuf, SystemTime)> {
    let with_time = |(_, path): (u32, PathBuf)| {
        let marker = fs::metadata(path.join(RECOVERED_MARKER)).ok()?;
        Some((path, marker.modified().unwrap_or(SystemTime::UNIX_EPOCH)))
    };
    all(folder).into_iter().filter_map(with_time).collect()
}

/// Marks a quarantined database as fully recovered.
///
/// # Errors
/// The marker cannot be written.
pub fn mark_recovered(path: &Path) -> io::Result<()> {
    let marker = path.join(RECOVERED_MARKER);
    File::create(&marker)?.sync_all()?;
    files::sync_parent(&marker)
}

/// Quarantines a database, deletes the fully recovered ones, and returns its new path. If it is
/// already gone, an interrupted repair moved it.
pub(crate) fn quarantine(folder: &Path) -> io::Result<PathBuf> {
    let last = all(folder).pop();
    if !folder.exists() {
        return Ok(last.map_or_else(|| folder.with_extension(EXTENSION), |(_, path)| path));
    }

    for (path, _) in recovered(folder) {
        files::remove_folder(&path)?;
    }

    let path = match all(folder).last() {
        None => folder.with_extension(EXTENSION),
        Some((number, _)) => folder.with_extension(format!("{EXTENSION}-{}", number + 1)),
    };
    fs::rename(folder, &path)?;
    files::sync_parent(folder)?;
    Ok(path)
}
