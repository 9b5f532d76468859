//! Keeps the server's files owned by its user, even when root runs a command.
//!
//! The service runs as its own user, and operators run commands as root. A root-owned file in the
//! data folder would keep the service from starting.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use nix::unistd::{Gid, Uid, User, setfsgid, setfsuid};

/// When running as root, runs a closure as the owner of the folder (or of its nearest existing
/// ancestor). Files that the closure or its threads create belong to that user.
pub fn as_owner_of<T>(folder: &Path, run: impl FnOnce() -> T) -> T {
    let _restore_on_drop = switch_to_owner_of(folder);
    run()
}

/// Gives this thread the file system IDs of the folder's owner. Returns `None` if the IDs stay as
/// they were.
fn switch_to_owner_of(folder: &Path) -> Option<SavedFsIds> {
    let (path, metadata) = nearest(folder)?;
    if metadata.uid() == 0 || !Uid::effective().is_root() {
        return None;
    }

    // Change the group first, while this thread is still root.
    let group = setfsgid(Gid::from_raw(metadata.gid()));
    let user = setfsuid(Uid::from_raw(metadata.uid()));
    let saved = SavedFsIds { user, group };

    // A user who cannot enter the parent folders cannot be running a server here. In that case,
    // dropping `saved` switches back to root.
    if fs::metadata(path).is_err() {
        return None;
    }
    Some(saved)
}

/// Returns the path if it exists, or else its nearest existing ancestor.
fn nearest(path: &Path) -> Option<(&Path, fs::Metadata)> {
    // A bare name is relative to the current folder.
    let is_here = |folder: &Path| folder.as_os_str().is_empty();
    let mut folders = path.ancestors().map(|at| if is_here(at) { Path::new(".") } else { at });
    folders.find_map(|path| Some((path, fs::metadata(path).ok()?)))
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

/// Adds the file's owner to a permission error if that is another user. Root may have created the
/// file.
pub fn with_owner_hint(path: &Path, error: io::Error) -> io::Error {
    if error.kind() != io::ErrorKind::PermissionDenied {
        return error;
    }
    let seen = nearest(path).map(|(path, found)| (path, Uid::from_raw(found.uid())));

    // An invalid ID changes nothing and returns the thread's current file system ID.
    let me = setfsuid(Uid::from_raw(u32::MAX));
    match seen {
        Some((path, owner)) if owner != me => {
            let path = path.display();
            let owner = name(owner);
            let me = name(me);
            let reason = format!(
                "{error}; {path} belongs to {owner}: change its owner to {me} (chown), or run this as {owner}"
            );
            io::Error::new(io::ErrorKind::PermissionDenied, reason)
        }
        _ => error,
    }
}

fn name(user: Uid) -> String {
    let known = User::from_uid(user).ok().flatten();
    known.map_or_else(|| format!("user {user}"), |user| user.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bare_name_is_in_the_current_folder() {
        let (path, _) = nearest(Path::new("no such folder/data")).unwrap();
        assert_eq!(path, Path::new("."));
    }

    #[test]
    fn files_written_by_root_belong_to_the_folder_owner() {
        if !Uid::effective().is_root() {
            return; // only root can write files for another user
        }
        let folder = tempfile::TempDir::new().unwrap();
        let theirs = folder.path().join("his");
        let new = folder.path().join("his/data");
        fs::create_dir(&theirs).unwrap();
        std::os::unix::fs::chown(&theirs, Some(65534), Some(65534)).unwrap();
        std::os::unix::fs::chown(folder.path(), Some(65534), None).unwrap();
        as_owner_of(&new, || {
            fs::create_dir(&new).unwrap();
            std::thread::scope(|scope| scope.spawn(|| fs::write(new.join("file"), "")).join())
                .unwrap()
                .unwrap();
        });
        for path in [&new, &new.join("file")] {
            assert_eq!(fs::metadata(path).unwrap().uid(), 65534, "{}", path.display());
        }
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
        std::os::unix::fs::chown(folder.path(), Some(65534), Some(65534)).unwrap();
        let file = folder.path().join("server.key");
        fs::write(&file, "").unwrap();
        fs::set_permissions(&file, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();

        let error =
            as_owner_of(folder.path(), || fs::read(&file).map_err(|e| with_owner_hint(&file, e)));

        let reason = format!("{} belongs to root: change its owner to ", file.display());
        assert!(error.unwrap_err().to_string().contains(&reason), "{reason}");
    }
}
