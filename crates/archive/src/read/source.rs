//! Gives access to the files of an export, whether that is a ZIP file, a folder, or a single JSON
//! Lines file with some folders beside it.
//!
//! A [`Source`] first lists all the files. A file's *name* in that list is its path within the
//! export, such as `general/2024-05-01.json`. The paths that an export's records contain are only
//! ever looked up in the list, never opened, so an export can't reach any file outside itself.
//!
//! The list also records which files the import has *used*, so that the others can be reported.
//!
//! The files that an export only links to can be downloaded to a folder, the *download cache*. They
//! are then listed too.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use chatty_protocol::types::strings::name::composed;
use zip::ZipArchive;

use super::{Error, Limits};
use crate::tally::Tally;

/// The maximum number of files in an export.
const FILES_MAX: usize = 2_000_000;
/// How many levels of a folder are searched.
const DEPTH_MAX: usize = 16;
/// The first bytes of every ZIP file.
const ZIP_SIGNATURE: [u8; 2] = *b"PK";
/// Precedes the names of the files in the download cache.
pub(super) const CACHE_PREFIX: &str = "(downloads)/";

/// Where a file's bytes are.
enum Location {
    /// The index of a ZIP entry.
    Zip(usize),
    Disk(PathBuf),
}

struct ListedFile {
    location: Location,
    /// The uncompressed size in bytes.
    size: u64,
    /// Whether the file was read, or a record refers to it. An unused file is reported.
    is_used: AtomicBool,
}

/// Lists an export's files, reads them by name, and remembers which ones the import has used.
pub(crate) struct Source {
    /// The export's file or folder, as the operator gave it.
    path: PathBuf,
    /// `None` unless the export is a ZIP file.
    zip: Option<Mutex<ZipArchive<BufReader<File>>>>,
    /// The list of files, by their [normalized](normalize) names.
    files: BTreeMap<String, ListedFile>,
    /// Counts what was left out of `files`, such as symbolic links.
    unlisted: Tally,
    /// Whether some names are not UTF-8, as in a ZIP file that Windows has made.
    pub(crate) has_legacy_names: bool,
}

impl Source {
    /// Lists a ZIP file or a folder. For any other file, the list stays empty until the caller
    /// calls [`Self::list_single_file`].
    pub(super) fn open(path: &Path, limits: Limits) -> Result<Self, Error> {
        let mut source = Self {
            path: path.to_owned(),
            zip: None,
            files: BTreeMap::new(),
            unlisted: Tally::default(),
            has_legacy_names: false,
        };

        let metadata = fs::metadata(path).map_err(Error::io(path))?;
        if metadata.is_dir() {
            source.list_folder(path, "", DEPTH_MAX)?;
            return Ok(source);
        }
        // A pipe, for example, can only be read once.
        if !metadata.is_file() {
            return Err(source.invalid("an export is read more than once; save it to a file first"));
        }

        let mut file = File::open(path).map_err(Error::io(path))?;
        let mut signature = [0; 2];
        let has_signature = file.read_exact(&mut signature).is_ok();
        if has_signature && signature == ZIP_SIGNATURE {
            source.list_zip(file, limits)?;
        }
        Ok(source)
    }

    /// Lists an export that is a single file under `name`, along with the contents of those
    /// `folders` that exist beside it. Returns `false`, and lists nothing, if the export is a ZIP
    /// file or a folder.
    pub(crate) fn list_single_file(&mut self, name: &str, folders: &[&str]) -> Result<bool, Error> {
        let metadata = fs::metadata(&self.path).map_err(Error::io(&self.path))?;
        if self.zip.is_some() || metadata.is_dir() {
            return Ok(false);
        }

        self.add(name, Location::Disk(self.path.clone()), metadata.len())?;
        for folder in folders {
            let path = self.path.with_file_name(folder);
            // A symbolic link to a folder doesn't count.
            if fs::symlink_metadata(&path).is_ok_and(|metadata| metadata.is_dir()) {
                self.list_folder(&path, &format!("{folder}/"), DEPTH_MAX)?;
            }
        }
        Ok(true)
    }

    /// Adds the files in the download cache, if that folder exists.
    pub(super) fn list_cache(&mut self, folder: &Path) -> Result<(), Error> {
        // The cache has no subfolders.
        let depth = 1;
        if folder.is_dir() { self.list_folder(folder, CACHE_PREFIX, depth) } else { Ok(()) }
    }

    /// Lists a folder's files under `prefix`, down to `depth` levels. Symbolic links are left out,
    /// so that an export can't publish other files from the computer that imports it.
    fn list_folder(&mut self, folder: &Path, prefix: &str, depth: usize) -> Result<(), Error> {
        for entry in fs::read_dir(folder).map_err(Error::io(folder))? {
            let entry = entry.map_err(Error::io(folder))?;
            let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
            self.has_legacy_names |= entry.file_name().to_str().is_none();

            let kind = entry.file_type().map_err(Error::io(folder))?;
            if kind.is_file() {
                let size = entry.metadata().map_err(Error::io(entry.path()))?.len();
                self.add(&name, Location::Disk(entry.path()), size)?;
            } else if kind.is_dir() && depth > 1 {
                self.list_folder(&entry.path(), &format!("{name}/"), depth - 1)?;
            } else {
                self.unlisted
                    .add("symbolic link, special file or deeply nested folder left out", || name);
            }
        }
        Ok(())
    }

    /// Lists the files in a ZIP file, and refuses it if their declared sizes exceed the limit.
    fn list_zip(&mut self, file: File, limits: Limits) -> Result<(), Error> {
        let path = self.path.clone();
        let damaged = |error| Error::Invalid {
            path: path.clone(),
            problem: format!("the ZIP file is damaged or incomplete ({error}); download it again"),
        };
        let mut zip = ZipArchive::new(BufReader::new(file)).map_err(damaged)?;

        let mut expanded: u64 = 0;
        for index in 0..zip.len() {
            let entry = zip.by_index_raw(index).map_err(damaged)?;
            expanded = expanded.saturating_add(entry.size());
            self.has_legacy_names |= str::from_utf8(entry.name_raw()).is_err();
            if entry.is_file() {
                self.add(&entry.name().map_err(damaged)?, Location::Zip(index), entry.size())?;
            }
        }

        if expanded > limits.expanded_bytes {
            return Err(Error::TooLarge { path, expanded, limit: limits.expanded_bytes });
        }

        self.zip = Some(Mutex::new(zip));
        Ok(())
    }

    /// Adds a file to the list. Fails if the list is full.
    fn add(&mut self, name: &str, location: Location, size: u64) -> Result<(), Error> {
        if self.files.len() >= FILES_MAX {
            return Err(self.invalid(format!("it has over {FILES_MAX} files; export it in parts")));
        }
        let name = normalize(name);

        // macOS adds this folder for extended attributes.
        if name.split('/').any(|part| part == "__MACOSX") {
            return Ok(());
        }

        // These files start out as used, because they are not worth reporting.
        let is_used = AtomicBool::new(is_metadata(&name) || name.starts_with(CACHE_PREFIX));
        self.files.insert(name, ListedFile { location, size, is_used });
        Ok(())
    }

    /// Makes the outermost folder that holds a file named `marker` the root: all names become
    /// relative to it, and the files outside it are dropped. Returns `false`, and changes nothing,
    /// if there is no such folder.
    pub(crate) fn enter_folder_of(&mut self, marker: &str) -> Result<bool, Error> {
        let Some(root) = self.outermost_folder_of(marker)? else { return Ok(false) };

        for (name, file) in std::mem::take(&mut self.files) {
            if let Some(relative_name) = name.strip_prefix(root.as_str()) {
                self.files.insert(relative_name.to_owned(), file);
            } else if !file.is_used.into_inner() {
                self.unlisted
                    .add("file left out, because it is outside the export's folder", || name);
            }
        }
        Ok(true)
    }

    /// The outermost folder that holds a file named `marker`, as a prefix of names: it is empty, or
    /// ends with a slash. Fails if several folders are equally far out.
    fn outermost_folder_of(&self, marker: &str) -> Result<Option<String>, Error> {
        let prefixes = self.files.keys().filter_map(|name| name.strip_suffix(marker));
        let folders = prefixes.filter(|prefix| prefix.is_empty() || prefix.ends_with('/'));
        let mut by_depth: Vec<(usize, &str)> =
            folders.map(|folder| (folder.matches('/').count(), folder)).collect();
        by_depth.sort();

        match by_depth.as_slice() {
            [] => Ok(None),
            [(depth, one), (other_depth, other), ..] if depth == other_depth => {
                let problem = format!("it holds several exports ({one:?}, {other:?}); choose one");
                Err(self.invalid(problem))
            }
            [(_, outermost), ..] => Ok(Some((*outermost).to_owned())),
        }
    }

    /// The names of all files, sorted.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.files.keys().map(String::as_str)
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        self.files.contains_key(&normalize(name))
    }

    /// Looks up a file, and marks it as used.
    fn use_file(&self, name: &str) -> Option<&ListedFile> {
        let file = self.files.get(&normalize(name))?;
        file.is_used.store(true, Ordering::Relaxed);
        Some(file)
    }

    /// Marks a file as used, so that [`Self::note_unused`] doesn't report it.
    pub(crate) fn mark_used(&self, name: &str) {
        self.use_file(name);
    }

    /// Marks a file as used, and returns its size in bytes. `None` if the export lacks the file.
    pub(crate) fn size(&self, name: &str) -> Option<u64> {
        self.use_file(name).map(|file| file.size)
    }

    /// Adds the files that were left out of the list or never used to `notes`, for the report.
    pub(super) fn note_unused(&self, notes: &mut Tally) {
        notes.merge(&self.unlisted);
        let unused = self.files.iter().filter(|(_, file)| !file.is_used.load(Ordering::Relaxed));
        let names: Vec<_> = unused.map(|(name, _)| name.as_str()).collect();
        notes.add_paths("file left out, because nothing refers to it", &names);
    }

    /// Marks a file as used, opens it, and passes its contents to `read`.
    pub(crate) fn read<T>(
        &self,
        name: &str,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        let location = self.use_file(name).map(|file| &file.location);
        let result = match (location, &self.zip) {
            (Some(Location::Disk(path)), _) => {
                File::open(path).and_then(|mut file| read(&mut file))
            }
            (Some(Location::Zip(index)), Some(zip)) => {
                let mut zip = zip.lock().unwrap_or_else(PoisonError::into_inner);
                let entry = zip.by_index(*index).map_err(io::Error::other);
                entry.and_then(|entry| read(&mut BoundedEntry { bytes_left: entry.size(), entry }))
            }
            _ => Err(io::Error::new(io::ErrorKind::NotFound, "it is not in the export")),
        };
        result.map_err(Error::io(name))
    }

    /// The error that refuses the whole export. `problem` is shown after the export's path.
    pub(crate) fn invalid(&self, problem: impl Into<String>) -> Error {
        Error::Invalid { path: self.path.clone(), problem: problem.into() }
    }
}

/// Whether a file is one that macOS or Windows creates by itself, such as `.DS_Store`.
pub(crate) fn is_metadata(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    name.starts_with("._") || [".DS_Store", "Thumbs.db"].contains(&name)
}

/// Converts a path to the form in which files are listed: with forward slashes, without a leading
/// `./`, and in NFC. Some Windows programs write backslashes, and macOS decomposes accents.
pub(crate) fn normalize(name: &str) -> String {
    composed(name.replace('\\', "/").trim_start_matches("./"))
}

/// Reads a ZIP entry, and fails if it is longer than its header declares. The check of
/// [`Limits::expanded_bytes`] relies on the declared sizes.
struct BoundedEntry<R> {
    entry: R,
    /// How much of the declared size was not read yet.
    bytes_left: u64,
}

impl<R: Read> Read for BoundedEntry<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.entry.read(buffer)?;
        let too_long = || io::Error::other("it expands beyond the size that the ZIP file declares");
        self.bytes_left = self.bytes_left.checked_sub(length as u64).ok_or_else(too_long)?;
        Ok(length)
    }
}
