//! File operations for what the client stores on disk, such as accounts, outboxes and drafts.
//!
//! This module finds the user's folders, takes file locks, and replaces files atomically. The files
//! and folders that it creates are private: only their owner can access them.

use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

/// The Unix permissions of a new file: only the owner can read and write it.
const PRIVATE_FILE_MODE: u32 = 0o600;
/// The Unix permissions of a new folder: only the owner can use it.
const PRIVATE_FOLDER_MODE: u32 = 0o700;

/// The folder for program state, such as accounts. `None` if the user has none.
pub(crate) fn state_folder() -> Option<PathBuf> {
    xdg_folder("XDG_STATE_HOME", ".local/state")
}

/// The folder for user data, such as the folder of a local cluster. `None` if the user has none.
pub(crate) fn data_folder() -> Option<PathBuf> {
    xdg_folder("XDG_DATA_HOME", ".local/share")
}

/// The folder that an environment variable names, or else `default_in_home` within the home folder.
fn xdg_folder(variable: &str, default_in_home: &str) -> Option<PathBuf> {
    if let Some(folder) = absolute_path_from_env(variable) {
        return Some(folder);
    }
    let home = absolute_path_from_env("HOME")?;
    Some(home.join(default_in_home))
}

fn absolute_path_from_env(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute())
}

/// A file's parent folder, or `None` if the path is a bare file name or the root.
fn parent_folder(path: &Path) -> Option<&Path> {
    path.parent().filter(|folder| !folder.as_os_str().is_empty())
}

/// The options to open a private file for writing, creating it if needed.
fn private_options() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).create(true).mode(PRIVATE_FILE_MODE);
    options
}

/// The path of a sibling file: the same name with a dot and `suffix` appended.
pub(crate) fn beside(file: &Path, suffix: &str) -> PathBuf {
    let mut name = file.to_owned().into_os_string();
    name.push(".");
    name.push(suffix);
    name.into()
}

/// Creates a file's parent folders if needed.
pub(crate) fn create_parent(path: &Path) -> io::Result<()> {
    let Some(folder) = parent_folder(path) else { return Ok(()) };
    DirBuilder::new().recursive(true).mode(PRIVATE_FOLDER_MODE).create(folder)
}

/// Opens and locks a file, creating it and its parent folders if needed. The lock lasts until the
/// returned file is closed. Returns `None` if another process holds the lock.
pub(crate) fn lock(path: &Path) -> io::Result<Option<File>> {
    create_parent(path)?;
    let file = private_options().read(true).truncate(false).open(path)?;
    match file.try_lock() {
        Ok(()) => Ok(Some(file)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Writes a file atomically and durably: on failure the previous contents remain. If `path` is a
/// symbolic link to a file, that file is replaced and the link stays.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    // A file that doesn't exist yet has no canonical path.
    let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());

    // The rename would replace a special file, such as a device or a socket. On a folder it fails.
    let is_special_file =
        fs::metadata(path).is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir());
    if is_special_file {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is not a regular file"));
    }

    let temporary = beside(path, &format!("{}.tmp", std::process::id()));
    replace(path, &temporary, |file| file.write_all(bytes))?;
    sync_parent(path)
}

/// Creates the file `temporary`, lets `write_contents` fill it, syncs it and renames it to `path`.
/// Returns the new file, still open. The rename is durable only after [`sync_parent`].
pub(crate) fn replace(
    path: &Path,
    temporary: &Path,
    write_contents: impl FnOnce(&mut File) -> io::Result<()>,
) -> io::Result<File> {
    let write_and_rename = || {
        let mut file = private_options().truncate(true).open(temporary)?;
        write_contents(&mut file)?;
        file.sync_all()?;
        fs::rename(temporary, path)?;
        Ok(file)
    };
    write_and_rename().inspect_err(|_: &io::Error| {
        // The temporary file is useless now. Failing to remove it does no harm.
        let _ = fs::remove_file(temporary);
    })
}

/// Syncs a file's parent folder. Until then, a power cut can undo a rename.
pub(crate) fn sync_parent(path: &Path) -> io::Result<()> {
    let folder = parent_folder(path).unwrap_or(Path::new("."));
    File::open(folder)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_follows_a_symbolic_link_and_replaces_no_special_file() {
        let folder = std::env::temp_dir().join(format!("chatty-links-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        let [link, target, socket] = ["link", "target", "socket"].map(|name| folder.join(name));
        fs::write(&target, "old").unwrap();
        std::os::unix::fs::symlink("target", &link).unwrap();
        std::os::unix::net::UnixListener::bind(&socket).unwrap();

        write(&link, b"new").unwrap();
        write(&socket, b"new").unwrap_err();

        assert_eq!(fs::read(&target).unwrap(), b"new");
        assert!(link.is_symlink() && !socket.is_file());
        fs::remove_dir_all(folder).unwrap();
    }
}
