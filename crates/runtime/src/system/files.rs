//! Reads, writes and deletes small files, such as keys, certificates and the configuration.
//!
//! Writes are atomic and durable, and [`Readable`] gives secrets private permissions. A
//! [`FileError`] names the path and the operation, so that it can be shown to the operator as it
//! is.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use chatty_core::types::strings::encoding::decode_text;

use crate::system::file_owner;

/// How many symbolic links in a row are followed: as many as Linux follows.
const LINKS_MAX: usize = 40;
const ROOT_UID: u32 = 0;

/// Who may read a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Readable {
    /// Every user. This is for certificates and the configuration.
    ByAll,
    /// Only the file's owner. This is for keys and other secrets.
    ByOwner,
}

/// A failed operation on a file.
#[derive(Debug, thiserror::Error)]
#[error("{}: {doing} failed: {source}", path.display())]
pub struct FileError {
    /// The file or folder.
    pub path: PathBuf,
    /// The operation, such as "reading".
    pub doing: &'static str,
    /// The system error.
    pub source: io::Error,
}

impl FileError {
    /// Returns a function for `map_err` that adds the path and the operation, such as "reading", to
    /// an I/O error.
    pub fn new(path: &Path, doing: &'static str) -> impl FnOnce(io::Error) -> Self {
        move |source| Self {
            path: path.to_owned(),
            doing,
            source: file_owner::with_owner_hint(path, source),
        }
    }
}

/// Whether the path exists.
///
/// # Errors
/// This user is not allowed to check.
pub fn exists(path: &Path) -> Result<bool, FileError> {
    path.try_exists().map_err(FileError::new(path, "accessing"))
}

/// Reads a text file in UTF-8, or in UTF-16 with a byte order mark. The mark is stripped.
///
/// # Errors
/// The file is missing or is not text.
pub fn read(path: &Path) -> Result<String, FileError> {
    let text = fs::read(path).and_then(|bytes| {
        decode_text(bytes).map_err(|reason| io::Error::new(io::ErrorKind::InvalidData, reason))
    });
    text.map_err(FileError::new(path, "reading"))
}

/// Syncs a folder, so that creations, renames and deletions in it are durable.
///
/// # Errors
/// The system error.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    // The parent of a bare file name is the empty path, which stands for the current folder.
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    File::open(folder)?.sync_all()
}

/// Syncs the folder that contains a file.
///
/// # Errors
/// The system error.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), sync_folder)
}

/// Deletes a file if it exists.
///
/// # Errors
/// Any I/O error.
pub fn remove(path: &Path) -> io::Result<()> {
    fs::remove_file(path).or_else(ignore_not_found)
}

/// Deletes a folder recursively if it exists.
///
/// # Errors
/// Any I/O error.
pub fn remove_folder(path: &Path) -> io::Result<()> {
    fs::remove_dir_all(path).or_else(ignore_not_found)
}

fn ignore_not_found(error: io::Error) -> io::Result<()> {
    if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) }
}

/// The folder for this user's data: `$XDG_DATA_HOME`, or else `$HOME/.local/share`. Returns `None`
/// if neither variable holds an absolute path.
pub fn data_home() -> Option<PathBuf> {
    let absolute_path_in =
        |variable| std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    absolute_path_in("XDG_DATA_HOME")
        .or_else(|| Some(absolute_path_in("HOME")?.join(".local/share")))
}

/// Creates a folder and its missing parents durably. Existing folders keep their permissions.
///
/// # Errors
/// Any I/O error.
pub fn create_folder(path: &Path, who: Readable) -> Result<(), FileError> {
    let mode = match who {
        Readable::ByAll => 0o755,
        Readable::ByOwner => 0o700,
    };
    let missing_folders: Vec<&Path> = path
        .ancestors()
        .take_while(|folder| !folder.as_os_str().is_empty() && !folder.exists())
        .collect();
    let created = fs::DirBuilder::new().recursive(true).mode(mode).create(path);

    // Sync the parent of each new folder, or a power cut could lose the folder and its contents.
    let created = created.and_then(|()| missing_folders.into_iter().try_for_each(sync_parent));
    created.map_err(FileError::new(path, "creating the folder"))
}

/// Follows symbolic links to the file that a write to `path` should replace. That file need not
/// exist.
///
/// # Errors
/// The links form a loop, or one belongs to another user and leads out of that user's folders. Root
/// often writes in the server's folder, and the server's user must not be able to redirect that to
/// a system file.
pub fn follow_links(path: &Path) -> io::Result<PathBuf> {
    let mut path = path.to_owned();
    for _ in 0..=LINKS_MAX {
        let link = fs::symlink_metadata(&path).ok().filter(fs::Metadata::is_symlink);
        let Some(link) = link else { return Ok(path) };
        // A relative target starts in the link's folder. An absolute one replaces the whole path.
        let target = path.with_file_name(fs::read_link(&path)?);
        let target_folder = target.with_file_name(".");

        // Links that belong to root or to the current user may lead anywhere. Anyone else's link
        // must lead into a folder that they own.
        let is_trusted = [ROOT_UID, rustix::process::geteuid().as_raw()].contains(&link.uid());
        if !is_trusted && fs::metadata(target_folder)?.uid() != link.uid() {
            let reason = format!(
                "it is another user's link to {}; use that path if you mean it",
                target.display()
            );
            return Err(io::Error::new(io::ErrorKind::InvalidInput, reason));
        }
        path = target;
    }
    Err(rustix::io::Errno::LOOP.into())
}

/// Atomically replaces a file, or the target of a symbolic link. A crash leaves either the old or
/// the new file. On return, the new file is durable.
///
/// # Errors
/// Any I/O error. The file is then unchanged.
pub fn write(path: &Path, text: &str, who: Readable) -> Result<(), FileError> {
    write_bytes(path, text.as_bytes(), who)
}

/// Like [`write()`], for contents that are not text.
///
/// # Errors
/// Any I/O error.
pub fn write_bytes(path: &Path, contents: &[u8], who: Readable) -> Result<(), FileError> {
    let path = &follow_links(path).map_err(FileError::new(path, "writing"))?;
    let mut temporary_name = path.file_name().unwrap_or_default().to_owned();
    temporary_name.push(".new");
    let temporary = path.with_file_name(temporary_name);

    let mode = match who {
        Readable::ByAll => 0o644,
        Readable::ByOwner => 0o600,
    };

    let write_and_rename = || {
        // A temporary file that a crash left behind may have other permissions, so don't reuse it.
        let _ = fs::remove_file(&temporary);
        let mut file =
            OpenOptions::new().write(true).create_new(true).mode(mode).open(&temporary)?;
        file.write_all(contents)?;
        file.sync_all()?;
        fs::rename(&temporary, path)?;
        sync_parent(path)
    };
    write_and_rename().map_err(FileError::new(path, "writing"))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{lchown, symlink};

    use tempfile::TempDir;

    use super::*;

    /// The ID of the user `nobody`.
    const NOBODY: u32 = 65534;

    #[test]
    fn writing_through_symbolic_links_replaces_the_target_and_keeps_the_links() {
        let dir = TempDir::new().unwrap();
        let [first, second, target] = ["first", "second", "target"].map(|n| dir.path().join(n));
        symlink("second", &first).unwrap();
        symlink(&target, &second).unwrap();
        for text in ["created", "replaced"] {
            write(&first, text, Readable::ByAll).unwrap();
            assert_eq!(fs::read_to_string(&target).unwrap(), text);
            assert!(first.is_symlink() && second.is_symlink());
        }
    }

    #[test]
    fn a_loop_of_links_is_an_error() {
        let dir = TempDir::new().unwrap();
        let link = dir.path().join("link");
        symlink("link", &link).unwrap();
        let error = write(&link, "", Readable::ByAll).unwrap_err().to_string();
        assert!(error.contains("symbolic links") && link.is_symlink(), "{error}");
    }

    #[test]
    fn another_users_link_is_followed_only_into_their_own_folder() {
        if !nix::unistd::Uid::effective().is_root() {
            return; // only root can create files for another user
        }
        let dir = TempDir::new().unwrap();
        let link = dir.path().join("link");
        symlink("target", &link).unwrap();
        lchown(&link, Some(NOBODY), None).unwrap();
        let error = follow_links(&link).unwrap_err().to_string();
        assert!(error.contains("another user's link"), "{error}");

        lchown(dir.path(), Some(NOBODY), None).unwrap();
        assert_eq!(follow_links(&link).unwrap(), dir.path().join("target"));
    }
}
