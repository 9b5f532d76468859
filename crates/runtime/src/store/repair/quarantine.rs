//! Quarantined databases: damaged ones that were moved to a folder beside the one in use.
//!
//! The next repair or purge deletes a quarantined database once all its events have been recovered.
//! Until then it may be the only copy, and is kept.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::system::files;

/// The extension of their names; further ones end with a number.
const EXTENSION: &str = "damaged";
/// The marker file in a database whose events have all been recovered.
const RECOVERED_MARKER: &str = "settled";

/// Lists the quarantined databases of `folder`, oldest first.
fn all(folder: &Path) -> Vec<(u32, PathBuf)> {
    let first = folder.with_extension(EXTENSION);
    let name = first.file_name().and_then(|name| name.to_str()).unwrap_or_default().to_owned();
    let entries = first.parent().map(fs::read_dir).into_iter().flatten().flatten().flatten();
    let mut found: Vec<(u32, PathBuf)> = entries
        .filter_map(|entry| {
            let found = entry.file_name();
            let rest = found.to_str()?.strip_prefix(&name)?;
            let number = if rest.is_empty() { 1 } else { rest.strip_prefix('-')?.parse().ok()? };
            Some((number, entry.path()))
        })
        .collect();
    found.sort_unstable();
    found
}

/// Lists the quarantined databases that may hold events that no server has.
pub fn unrecovered(folder: &Path) -> Vec<PathBuf> {
    let all = all(folder).into_iter().map(|(_, aside)| aside);
    all.filter(|aside| !aside.join(RECOVERED_MARKER).exists()).collect()
}

/// Lists the fully recovered databases, each with the time of its recovery.
pub(crate) fn recovered(folder: &Path) -> Vec<(PathBuf, SystemTime)> {
    let with_time = |(_, aside): (u32, PathBuf)| {
        let marker = fs::metadata(aside.join(RECOVERED_MARKER)).ok()?;
        Some((aside, marker.modified().unwrap_or(SystemTime::UNIX_EPOCH)))
    };
    all(folder).into_iter().filter_map(with_time).collect()
}

/// Marks a quarantined database as fully recovered.
///
/// # Errors
/// The marker cannot be written.
pub fn mark_recovered(aside: &Path) -> io::Result<()> {
    let note = aside.join(RECOVERED_MARKER);
    File::create(&note)?.sync_all()?;
    files::sync_parent(&note)
}

/// Quarantines a database, deletes the fully recovered ones, and returns its new path. If it is
/// already gone, an interrupted repair moved it.
pub(crate) fn quarantine(folder: &Path) -> io::Result<PathBuf> {
    let last = all(folder).pop();
    if !folder.exists() {
        return Ok(last.map_or_else(|| folder.with_extension(EXTENSION), |(_, aside)| aside));
    }

    for (aside, _) in recovered(folder) {
        files::remove_folder(&aside)?;
    }

    let aside = match all(folder).last() {
        None => folder.with_extension(EXTENSION),
        Some((number, _)) => folder.with_extension(format!("{EXTENSION}-{}", number + 1)),
    };
    fs::rename(folder, &aside)?;
    files::sync_parent(folder)?;
    Ok(aside)
}
