//! Keeps the server's files owned by its user, even when root runs a command.
//!
//! The service runs as its own user, and operators run commands as root. A root-owned file in the
//! data folder would keep the service from starting. So commands write inside [`as_owner_of`],
//! which switches the thread's "file system IDs". Those are the user and group by which Linux
//! checks file access and assigns new files (see `setfsuid(2)`).
//!
//! If a file has the wrong owner anyway, [`with_owner_hint`] tells the operator how to repair that.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use nix::unistd::{Gid, Uid, User, setfsgid, setfsuid};

/// Calls `run`. If this process is root, `run` accesses files as the owner of `folder`, or of its
/// nearest existing ancestor. Files that `run` or its threads create then belong to that user.
pub fn as_owner_of<T>(folder: &Path, run: impl FnOnce() -> T) -> T {
    let _restore_on_drop = switch_to_owner_of(folder);
    run()
}

/// Gives this thread the file system IDs of the folder's owner. Returns `None` if the IDs stay as
/// they were.
fn switch_to_owner_of(folder: &Path) -> Option<SavedFsIds> {
    let (path, metadata) = nearest_existing(folder)?;
    if metadata.uid() == 0 || !Uid::effective().is_root() {
        return None;
    }

    // Change the group first, while this thread is still root. Each call returns the previous ID.
    let group = setfsgid(Gid::from_raw(metadata.gid()));
    let user = setfsuid(Uid::from_raw(metadata.uid()));
    let saved = SavedFsIds { user, group };

    // Look the path up again, now as its owner. A user who cannot enter the parent folders cannot
    // be running a server here. In that case, dropping `saved` switches back to root.
    if fs::metadata(path).is_err() {
        return None;
    }
    Some(saved)
}

/// Returns the path and its metadata if it exists, or else those of its nearest existing ancestor.
fn nearest_existing(path: &Path) -> Option<(&Path, fs::Metadata)> {
    path.ancestors().find_map(|ancestor| {
        // The last ancestor of a relative path is empty, and stands for the current folder.
        let ancestor = if ancestor.as_os_str().is_empty() { Path::new(".") } else { ancestor };
        let metadata = fs::metadata(ancestor).ok()?;
        Some((ancestor, metadata))
    })
}

/// The thread's previous file system IDs, restored on drop.
struct SavedFsIds {
    user: Uid,
    group: Gid,
}

impl Drop for SavedFsIds {
    fn drop(&mut self) {
        setfsuid(self.user);
        setfsgid(self.group);
    }
}

/// Adds advice to a permission error if `path`, or its nearest existing ancestor, belongs to
/// another user. That happens if root has created the file. Any other error is returned unchanged.
pub fn with_owner_hint(path: &Path, error: io::Error) -> io::Error {
    if error.kind() != io::ErrorKind::PermissionDenied {
        return error;
    }
    let Some((path, metadata)) = nearest_existing(path) else { return error };
    let owner = Uid::from_raw(metadata.uid());

    // An invalid ID changes nothing and returns the thread's current file system ID.
    let me = setfsuid(Uid::from_raw(u32::MAX));
    if owner == me {
        return error;
    }

    let path = path.display();
    let owner = user_name(owner);
    let me = user_name(me);
    let reason = format!(
        "{error}; {path} belongs to {owner}: change its owner to {me} (chown), or run this as {owner}"
    );
    io::Error::new(io::ErrorKind::PermissionDenied, reason)
}

/// The user's login name, or a text such as "user 1000" if the system knows none.
fn user_name(uid: Uid) -> String {
    let account = User::from_uid(uid).ok().flatten();
    account.map_or_else(|| format!("user {uid}"), |account| account.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ID of the user `nobody`, and of their group.
    const NOBODY: u32 = 65534;

    #[test]
    fn bare_name_is_in_the_current_folder() {
        let (path, _) = nearest_existing(Path::new("no such folder/data")).unwrap();
        assert_eq!(path, Path::new("."));
    }

    #[test]
    fn files_written_by_root_belong_to_the_folder_owner() {
        if !Uid::effective().is_root() {
            return; // only root can write files for another user
        }
        let folder = tempfile::TempDir::new().unwrap();
        let theirs = folder.path().join("his");
        let data = folder.path().join("his/data");
        fs::create_dir(&theirs).unwrap();
        std::os::unix::fs::chown(&theirs, Some(NOBODY), Some(NOBODY)).unwrap();
        std::os::unix::fs::chown(folder.path(), Some(NOBODY), None).unwrap();
        as_owner_of(&data, || {
            fs::create_dir(&data).unwrap();
            std::thread::scope(|scope| scope.spawn(|| fs::write(data.join("file"), "")).join())
                .unwrap()
                .unwrap();
        });
        for path in [&data, &data.join("file")] {
            assert_eq!(fs::metadata(path).unwrap().uid(), NOBODY, "{}", path.display());
        }

        // Outside the closure, this thread creates files as root again.
        let mine = folder.path().join("mine");
        fs::write(&mine, "").unwrap();
        assert_eq!(fs::metadata(mine).unwrap().uid(), 0);
    }

    #[test]
    fn permission_error_names_the_file_owner() {
        if !Uid::effective().is_root() {
            return; // only root can change a file's owner
        }
        let folder = tempfile::TempDir::new().unwrap();
        std::os::unix::fs::chown(folder.path(), Some(NOBODY), Some(NOBODY)).unwrap();
        let file = folder.path().join("server.key");
        fs::write(&file, "").unwrap();
        fs::set_permissions(&file, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();

        let error =
            as_owner_of(folder.path(), || fs::read(&file).map_err(|e| with_owner_hint(&file, e)));

        let reason = format!("{} belongs to root: change its owner to ", file.display());
        assert!(error.unwrap_err().to_string().contains(&reason), "{reason}");
    }
}
