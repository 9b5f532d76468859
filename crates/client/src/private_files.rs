//! Finds the user's folders, and locks and atomically writes files that only that user can read.

use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

/// The folder for program state, such as accounts. `None` if the user has none.
pub(crate) fn state_folder() -> Option<PathBuf> {
    folder("XDG_STATE_HOME", ".local/state")
}

/// The folder for user data, such as a cluster. `None` if the user has none.
pub(crate) fn data_folder() -> Option<PathBuf> {
    folder("XDG_DATA_HOME", ".local/share")
}

/// The folder that an environment variable names, or else `in_home` within the home folder.
fn folder(variable: &str, in_home: &str) -> Option<PathBuf> {
    if let Some(folder) = absolute_path_from_env(variable) {
        return Some(folder);
    }
    let home = absolute_path_from_env("HOME")?;
    Some(home.join(in_home))
}

fn absolute_path_from_env(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute())
}

/// A file's parent folder, or `None` if the path names none.
fn parent_folder(path: &Path) -> Option<&Path> {
    path.parent().filter(|folder| !folder.as_os_str().is_empty())
}

/// The options to open a private file for writing, creating it if needed.
fn private_options() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).create(true).mode(0o600);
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
    DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

/// Opens and locks a file, creating it and its parent folders if needed. Returns `None` if another
/// process holds the lock.
pub(crate) fn lock(path: &Path) -> io::Result<Option<File>> {
    create_parent(path)?;
    let file = private_options().read(true).truncate(false).open(path)?;
    match file.try_lock() {
        Ok(()) => Ok(Some(file)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Writes a file atomically: on failure the previous contents remain. Follows a symbolic link to a
/// file.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());
    if fs::metadata(path).is_ok_and(|found| !found.is_file() && !found.is_dir()) {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is not a regular file"));
    }

    let draft = beside(path, &format!("{}.tmp", std::process::id()));
    replace(path, &draft, |file| file.write_all(bytes))?;
    sync_parent(path)
}

/// Writes and syncs the temporary file `draft`, then renames it to `path`. The rename is durable
/// after [`sync_parent`].
pub(crate) fn replace(
    path: &Path,
    draft: &Path,
    write: impl FnOnce(&mut File) -> io::Result<()>,
) -> io::Result<File> {
    let write_and_rename = || {
        let mut file = private_options().truncate(true).open(draft)?;
        write(&mut file)?;
        file.sync_all()?;
        fs::rename(draft, path)?;
        Ok(file)
    };
    write_and_rename().inspect_err(|_: &io::Error| {
        // The temporary file is useless now. Failing to remove it does no harm.
        let _ = fs::remove_file(draft);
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
