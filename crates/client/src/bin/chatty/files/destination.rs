//! Saves a download under a temporary name, so that the final name only ever has the whole file.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use chatty_protocol::types::file::safe_name;

/// How many numbered names are tried, such as `deck (2).jpg`.
const NUMBERS_MAX: u32 = 10_000;

/// Whether an existing file may be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overwrite {
    Never,
    Allowed,
}

/// A file that is being downloaded. Dropping it before [`Self::finish`] removes what was written.
#[derive(Debug)]
pub struct Destination {
    file: File,
    temporary: PathBuf,
    path: PathBuf,
    conflict: Conflict,
}

/// What happens if the final name is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Conflict {
    Fail,
    Number,
    Replace,
}

impl Destination {
    /// Prepares to save the attachment called `name`. If `wanted` is a folder, or `None` for the
    /// current one, the file keeps its name, with a number if that is taken.
    ///
    /// Errors name the path. If `wanted` is a file that may not be replaced, the kind is
    /// [`io::ErrorKind::AlreadyExists`].
    pub fn create(wanted: Option<&Path>, name: &str, overwrite: Overwrite) -> io::Result<Self> {
        let is_folder = |path: &Path| path.is_dir() || path.to_string_lossy().ends_with('/');
        let (path, conflict) = match wanted {
            // A symbolic link that the user named is followed. One that merely has the name that
            // the sender chose is not.
            Some(path) if path.is_symlink() && !path.is_dir() => (
                path.canonicalize().map_err(|error| error_with_path(path, &error))?,
                Conflict::Fail,
            ),
            Some(path) if !is_folder(path) => (path.to_owned(), Conflict::Fail),
            folder => (folder.unwrap_or(Path::new("")).join(safe_name(name)), Conflict::Number),
        };
        let conflict = if overwrite == Overwrite::Allowed { Conflict::Replace } else { conflict };
        if conflict == Conflict::Fail && path.symlink_metadata().is_ok() {
            return Err(error_with_path(&path, &io::ErrorKind::AlreadyExists.into()));
        }

        let random = chatty_client::chat::seed().map_err(io::Error::other)?;
        let temporary = path.with_file_name(format!(".chatty-{random:016x}.part"));
        let file = File::create_new(&temporary).map_err(|error| error_with_path(&path, &error))?;
        Ok(Self { file, temporary, path, conflict })
    }

    /// The sink for the download.
    pub fn writer(&self) -> io::Result<File> {
        self.file.try_clone()
    }

    /// Syncs the file and gives it its final name, which is returned.
    pub async fn finish(self) -> io::Result<PathBuf> {
        let finish =
            move || self.sync_and_rename().map_err(|error| error_with_path(&self.path, &error));
        tokio::task::spawn_blocking(finish).await?
    }

    fn sync_and_rename(&self) -> io::Result<PathBuf> {
        self.file.sync_all()?;
        let path = match self.conflict {
            Conflict::Replace => self.path.clone(),
            Conflict::Fail => reserve(self.path.clone())?,
            Conflict::Number => reserve_numbered(&self.path)?,
        };
        fs::rename(&self.temporary, &path)?;
        Ok(path)
    }
}

impl Drop for Destination {
    fn drop(&mut self) {
        // After a successful rename this fails, because the temporary file no longer exists.
        let _ = fs::remove_file(&self.temporary);
    }
}

/// Takes a free name atomically, by creating an empty file. Unlike a hard link, this works on every
/// file system.
fn reserve(path: PathBuf) -> io::Result<PathBuf> {
    File::create_new(&path).map(|_| path)
}

/// Takes the first free name among `path` and its numbered variants.
fn reserve_numbered(path: &Path) -> io::Result<PathBuf> {
    for number in 1..=NUMBERS_MAX {
        match reserve(numbered(path, number)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            result => return result,
        }
    }
    Err(io::ErrorKind::AlreadyExists.into())
}

/// `deck.jpg` for the first number, then `deck (2).jpg` and so on.
fn numbered(path: &Path, number: u32) -> PathBuf {
    if number == 1 {
        return path.to_owned();
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let dot = name.rfind(".tar.").or_else(|| name.rfind('.'));
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    path.with_file_name(format!("{stem} ({number}){extension}"))
}

/// Rewords an error so that it names the path, and keeps its kind.
fn error_with_path(path: &Path, error: &io::Error) -> io::Error {
    let text = match error.kind() {
        io::ErrorKind::AlreadyExists => format!("{} already exists", path.display()),
        _ => format!("can't write {}: {error}", path.display()),
    };
    io::Error::new(error.kind(), text)
}
