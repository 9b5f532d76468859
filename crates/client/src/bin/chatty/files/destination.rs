//! Saves a download, so that a partial file never appears under the final name.
//!
//! [`Destination::create`] opens a hidden temporary file in the final folder. The caller fills it
//! through [`Destination::writer`], and [`Destination::finish`] renames it.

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
    /// The open temporary file.
    file: File,
    temporary_path: PathBuf,
    /// The final path, before any number is added.
    path: PathBuf,
    conflict: Conflict,
}

/// What happens if the final name is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Conflict {
    Fail,
    /// Use the first free name with a number, such as `deck (2).jpg`.
    AddNumber,
    Replace,
}

impl Destination {
    /// Prepares to save an attachment, which its sender called `name`. `wanted` is the file or
    /// folder that the user chose, or `None` for the current folder. In a folder the attachment
    /// keeps its name. If that is taken and may not be overwritten, a number is added.
    ///
    /// Errors name the path. If `wanted` is a file that may not be replaced, the error's kind is
    /// [`io::ErrorKind::AlreadyExists`].
    pub fn create(wanted: Option<&Path>, name: &str, overwrite: Overwrite) -> io::Result<Self> {
        let (path, mut conflict) = final_path(wanted, name)?;
        if overwrite == Overwrite::Allowed {
            conflict = Conflict::Replace;
        }

        // Fail before anything is downloaded. `finish` checks again.
        if conflict == Conflict::Fail && path.symlink_metadata().is_ok() {
            return Err(error_with_path(&path, &io::ErrorKind::AlreadyExists.into()));
        }

        let random = chatty_client::chat::seed().map_err(io::Error::other)?;
        let temporary_path = path.with_file_name(format!(".chatty-{random:016x}.part"));
        let file =
            File::create_new(&temporary_path).map_err(|error| error_with_path(&path, &error))?;
        Ok(Self { file, temporary_path, path, conflict })
    }

    /// Returns a handle to the temporary file, to write the download to.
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

        // Renaming replaces any existing file. Unless that is allowed, reserve a free name first.
        let path = match self.conflict {
            Conflict::Replace => self.path.clone(),
            Conflict::Fail => reserve(self.path.clone())?,
            Conflict::AddNumber => reserve_numbered(&self.path)?,
        };
        fs::rename(&self.temporary_path, &path)?;
        Ok(path)
    }
}

impl Drop for Destination {
    fn drop(&mut self) {
        // After a successful rename this fails, because the temporary file no longer exists.
        let _ = fs::remove_file(&self.temporary_path);
    }
}

/// Returns where to save an attachment, and what to do if that path is taken and may not be
/// overwritten. See [`Destination::create`] for the arguments.
fn final_path(wanted: Option<&Path>, name: &str) -> io::Result<(PathBuf, Conflict)> {
    let Some(wanted) = wanted else {
        return Ok((PathBuf::from(safe_name(name)), Conflict::AddNumber));
    };

    // Follow a symbolic link to a file only here, where the user named it. A link that merely has
    // the name that the sender chose is never followed.
    if wanted.is_symlink() && !wanted.is_dir() {
        let target = wanted.canonicalize().map_err(|error| error_with_path(wanted, &error))?;
        return Ok((target, Conflict::Fail));
    }

    let is_folder = wanted.is_dir() || wanted.to_string_lossy().ends_with('/');
    if is_folder {
        Ok((wanted.join(safe_name(name)), Conflict::AddNumber))
    } else {
        Ok((wanted.to_owned(), Conflict::Fail))
    }
}

/// Reserves a path atomically, by creating an empty file there. Fails if the path is taken. A hard
/// link to the temporary file would do the same, but not every file system has those.
fn reserve(path: PathBuf) -> io::Result<PathBuf> {
    File::create_new(&path).map(|_| path)
}

/// Reserves the first free name among `path` and its numbered variants.
fn reserve_numbered(path: &Path) -> io::Result<PathBuf> {
    for number in 1..=NUMBERS_MAX {
        match reserve(numbered(path, number)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            result => return result,
        }
    }
    Err(io::ErrorKind::AlreadyExists.into())
}

/// Adds a number to a file name: `deck.jpg` stays the same for 1, and becomes `deck (2).jpg` for 2.
fn numbered(path: &Path, number: u32) -> PathBuf {
    if number == 1 {
        return path.to_owned();
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    // A double extension such as `.tar.gz` stays together.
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
