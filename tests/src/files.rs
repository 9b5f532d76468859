//! Lists the files in a folder.

use std::fs;
use std::path::{Path, PathBuf};

/// Every file in a folder and in those below it, in order.
///
/// # Panics
/// If one of the folders cannot be read.
#[track_caller]
pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        if path.is_dir() { found.extend(files_below(&path)) } else { found.push(path) }
    }
    found.sort();
    found
}
