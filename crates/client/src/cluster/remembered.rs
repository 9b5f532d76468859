//! The cluster that the user last reached by a link or `login`. It is the fallback when none is
//! named.

use std::path::PathBuf;

use crate::private_files;

/// Relative to the user's state folder.
const FILE: &str = "chatty/cluster.url";

fn file() -> Option<PathBuf> {
    Some(private_files::state_folder()?.join(FILE))
}

/// Reads the saved URL, if any.
pub(super) fn read() -> Option<String> {
    let url = std::fs::read_to_string(file()?).ok()?;
    Some(url.trim().to_owned())
}

/// Replaces the saved URL. Failure is ignored: the user just has to name the cluster next time.
pub(super) fn write(url: &str) {
    if let Some(file) = file() {
        let folder = file.parent().map_or(Ok(()), std::fs::create_dir_all);
        let _ = folder.and_then(|()| private_files::write(&file, format!("{url}\n").as_bytes()));
    }
}
