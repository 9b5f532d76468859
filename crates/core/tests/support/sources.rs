//! The source files of this repository, for tests that read them.

use std::path::Path;
use std::{fs, io};

/// The non-test files below a folder of `crates`, each with its relative path and its text.
///
/// # Errors
/// A file cannot be read.
pub fn sources(folder: &str) -> io::Result<Vec<(String, String)>> {
    let top = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(folder);
    let is_of_tests = |path: &Path| {
        path.file_stem().is_some_and(|name| name.to_string_lossy().ends_with("tests"))
    };
    let mut folders = vec![top.clone()];
    let mut found = Vec::new();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            if is_of_tests(&path) {
                continue;
            }
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|end| end == "rs") {
                let within = path.strip_prefix(&top).unwrap_or(&path).display().to_string();
                found.push((within, fs::read_to_string(&path)?));
            }
        }
    }
    found.sort();
    Ok(found)
}
