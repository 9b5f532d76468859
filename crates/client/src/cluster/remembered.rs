//! Stores the URL of the cluster in which the user last opened a link, such as an invitation, or
//! logged in. `Cluster::usual` falls back on that cluster if the user names none.

use std::path::PathBuf;

use crate::private_files;

/// The file that holds the URL, relative to the user's state folder.
const FILE: &str = "chatty/cluster.url";

/// The full path of [`FILE`], or `None` if the user has no state folder.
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
        let created = file.parent().map_or(Ok(()), std::fs::create_dir_all);
        let _ = created.and_then(|()| private_files::write(&file, format!("{url}\n").as_bytes()));
    }
}
