//! Whose the server's data is, also when root works on it.
//!
//! The service runs as a user of its own, and an operator types commands as root. A file that root
//! leaves in the data folder keeps the service from starting again.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use nix::unistd::{Gid, Uid, User, setfsgid, setfsuid};

/// If this is root, runs something as the user who owns the folder (or the one above, if it does not exist yet). What
/// it writes is then his, and so is what the threads write that it starts.
pub fn as_owner_of<T>(folder: &Path, run: impl FnOnce() -> T) -> T {
    let other = nearest(folder).filter(|(_, owner)| owner.uid() != 0 && Uid::effective().is_root());
    let _before = other.and_then(|(path, owner)| {
        // The group first: afterwards this is no longer root.
        let group = setfsgid(Gid::from_raw(owner.gid()));
        let before = Before(setfsuid(Uid::from_raw(owner.uid())), group);
        // A user who may not enter the folders above runs no server here.
        fs::metadata(path).is_ok().then_some(before)
    });
    run()
}

/// What is there of a path: all of it, or the folder above what is not.
fn nearest(path: &Path) -> Option<(&Path, fs::Metadata)> {
    // A name alone lies in the folder that one is in.
    let is_here = |folder: &Path| folder.as_os_str().is_empty();
    let mut folders = path.ancestors().map(|at| if is_here(at) { Path::new(".") } else { at });
    folders.find_map(|path| Some((path, fs::metadata(path).ok()?)))
}

/// Who this thread was to the file system; it is again when this is dropped.
struct Before(Uid, Gid);

impl Drop for Before {
    fn drop(&mut self) {
        setfsuid(self.0);
        setfsgid(self.1);
    }
}

/// An error with a file. If the file is somebody else's, the error says so: root may have put it there.
pub fn told(path: &Path, error: io::Error) -> io::Error {
    if error.kind() != io::ErrorKind::PermissionDenied {
        return error;
    }
    let seen = nearest(path).map(|(path, found)| (path, found.uid()));
    // There is no such user: it changes nothing, and tells who this thread is to the file system.
    let me = setfsuid(Uid::from_raw(u32::MAX));
    match seen.map(|(path, owner)| (path, Uid::from_raw(owner))) {
        Some((path, owner)) if owner != me => {
            let (path, owner, me) = (path.display(), name(owner), name(me));
            let why = format!(
                "{error}; {path} belongs to {owner}: change its owner to {me} (chown), or run this as {owner}"
            );
            io::Error::new(io::ErrorKind::PermissionDenied, why)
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
    fn what_is_named_without_a_folder_lies_where_one_is() {
        let (path, _) = nearest(Path::new("no such folder/data")).unwrap();
        assert_eq!(path, Path::new("."));
    }

    #[test]
    fn what_root_writes_in_the_folder_of_another_is_his() {
        if !Uid::effective().is_root() {
            return; // nobody else can write for others, nor has to
        }
        let folder = tempfile::TempDir::new().unwrap();
        let (his, new) = (folder.path().join("his"), folder.path().join("his/data"));
        fs::create_dir(&his).unwrap();
        std::os::unix::fs::chown(&his, Some(65534), Some(65534)).unwrap();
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
    fn whoever_may_not_use_a_file_is_told_whose_it_is() {
        if !Uid::effective().is_root() {
            return; // nobody else can give files away
        }
        let folder = tempfile::TempDir::new().unwrap();
        std::os::unix::fs::chown(folder.path(), Some(65534), Some(65534)).unwrap();
        let file = folder.path().join("server.key");
        fs::write(&file, "").unwrap();
        fs::set_permissions(&file, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();

        let error = as_owner_of(folder.path(), || fs::read(&file).map_err(|e| told(&file, e)));

        let why = format!("{} belongs to root: change its owner to ", file.display());
        assert!(error.unwrap_err().to_string().contains(&why), "{why}");
    }
}
