//! The files of an export, whether it is a ZIP file or a folder.
//!
//! Names in an export are only ever looked up in the list of its files, never opened as paths.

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
/// Precedes the names of the files in the download cache.
pub(super) const CACHE_PREFIX: &str = "(downloads)/";

/// Where a file's bytes are.
enum Location {
    /// The index of a ZIP entry.
    Zip(usize),
    Disk(PathBuf),
}

struct Entry {
    location: Location,
    size: u64,
    /// Whether it was read, or a record refers to it.
    is_used: AtomicBool,
}

/// Lists an export's files, reads them by name, and remembers which ones the import has used.
pub(crate) struct Source {
    path: PathBuf,
    zip: Option<Mutex<ZipArchive<BufReader<File>>>>,
    /// By their [normalized](normalize) paths.
    files: BTreeMap<String, Entry>,
    /// Counts what was left out of `files`, such as symbolic links.
    unlisted: Tally,
    /// Whether some names are not UTF-8, as in a ZIP file that Windows has made.
    pub(crate) has_legacy_names: bool,
}

impl Source {
    /// Lists a ZIP file or a folder. For any other file, see [`Self::list_single_file`].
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
        if !metadata.is_file() {
            return Err(source.invalid("an export is read more than once; save it to a file first"));
        }

        let mut file = File::open(path).map_err(Error::io(path))?;
        let mut magic = [0; 2];
        if file.read_exact(&mut magic).is_ok() && magic == *b"PK" {
            source.list_zip(file, limits)?;
        }
        Ok(source)
    }

    /// If the export is neither a ZIP file nor a folder, lists it under this name, along with these
    /// folders beside it. Returns whether it is such a file.
    pub(crate) fn list_single_file(&mut self, name: &str, folders: &[&str]) -> Result<bool, Error> {
        let metadata = fs::metadata(&self.path).map_err(Error::io(&self.path))?;
        if self.zip.is_some() || metadata.is_dir() {
            return Ok(false);
        }

        self.add(name, Location::Disk(self.path.clone()), metadata.len())?;
        for folder in folders {
            let path = self.path.with_file_name(folder);
            if fs::symlink_metadata(&path).is_ok_and(|folder| folder.is_dir()) {
                self.list_folder(&path, &format!("{folder}/"), DEPTH_MAX)?;
            }
        }
        Ok(true)
    }

    /// Adds the files in the download cache, if that folder exists.
    pub(super) fn list_cache(&mut self, folder: &Path) -> Result<(), Error> {
        if folder.is_dir() { self.list_folder(folder, CACHE_PREFIX, 1) } else { Ok(()) }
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

    fn add(&mut self, name: &str, location: Location, size: u64) -> Result<(), Error> {
        if self.files.len() >= FILES_MAX {
            return Err(self.invalid(format!("it has over {FILES_MAX} files; export it in parts")));
        }
        let name = normalize(name);

        // macOS adds this folder for extended attributes.
        if !name.split('/').any(|part| part == "__MACOSX") {
            let is_used = AtomicBool::new(is_metadata(&name) || name.starts_with(CACHE_PREFIX));
            self.files.insert(name, Entry { location, size, is_used });
        }
        Ok(())
    }

    /// Makes the outermost folder that holds a file named `marker` the root, and drops the files
    /// outside it. Returns whether there is such a folder.
    pub(crate) fn enter_folder_of(&mut self, marker: &str) -> Result<bool, Error> {
        let folders = self.files.keys().filter_map(|name| name.strip_suffix(marker));
        let folders = folders.filter(|folder| folder.is_empty() || folder.ends_with('/'));
        let mut folders: Vec<_> =
            folders.map(|folder| (folder.matches('/').count(), folder.to_owned())).collect();
        folders.sort();

        let root = match folders.as_slice() {
            [] => return Ok(false),
            [(depth, one), (other_depth, other), ..] if depth == other_depth => {
                let problem = format!("it holds several exports ({one:?}, {other:?}); choose one");
                return Err(self.invalid(problem));
            }
            [(_, root), ..] => root,
        };

        for (name, entry) in std::mem::take(&mut self.files) {
            if let Some(inside) = name.strip_prefix(root) {
                self.files.insert(inside.to_owned(), entry);
            } else if !entry.is_used.into_inner() {
                self.unlisted
                    .add("file left out, because it is outside the export's folder", || name);
            }
        }
        Ok(true)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.files.keys().map(String::as_str)
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        self.files.contains_key(&normalize(name))
    }

    /// Looks up a file, and marks it as used.
    fn use_entry(&self, name: &str) -> Option<&Entry> {
        let entry = self.files.get(&normalize(name))?;
        entry.is_used.store(true, Ordering::Relaxed);
        Some(entry)
    }

    /// Marks a file as used, so that [`Self::note_unused`] doesn't report it. Reading a file or
    /// asking for its size also marks it.
    pub(crate) fn mark_used(&self, name: &str) {
        self.use_entry(name);
    }

    pub(crate) fn size(&self, name: &str) -> Option<u64> {
        self.use_entry(name).map(|entry| entry.size)
    }

    /// Counts the files that the import ignores.
    pub(super) fn note_unused(&self, notes: &mut Tally) {
        notes.merge(&self.unlisted);
        let unused = self.files.iter().filter(|(_, file)| !file.is_used.load(Ordering::Relaxed));
        let paths: Vec<_> = unused.map(|(path, _)| path.as_str()).collect();
        notes.add_paths("file left out, because nothing refers to it", &paths);
    }

    pub(crate) fn read<T>(
        &self,
        name: &str,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        let location = self.use_entry(name).map(|entry| &entry.location);
        let result = match (location, &self.zip) {
            (Some(Location::Disk(path)), _) => {
                File::open(path).and_then(|mut file| read(&mut file))
            }
            (Some(Location::Zip(index)), Some(zip)) => {
                let mut zip = zip.lock().unwrap_or_else(PoisonError::into_inner);
                let entry = zip.by_index(*index).map_err(io::Error::other);
                entry.and_then(|entry| read(&mut Declared { left: entry.size(), entry }))
            }
            _ => Err(io::Error::new(io::ErrorKind::NotFound, "it is not in the export")),
        };
        result.map_err(Error::io(name))
    }

    pub(crate) fn invalid(&self, problem: impl Into<String>) -> Error {
        Error::Invalid { path: self.path.clone(), problem: problem.into() }
    }
}

/// Whether a file is one that macOS or Windows creates by itself, such as `.DS_Store`.
pub(crate) fn is_metadata(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    name.starts_with("._") || [".DS_Store", "Thumbs.db"].contains(&name)
}

/// A path as it is listed. Some Windows programs write backslashes, and macOS decomposes accents.
pub(crate) fn normalize(name: &str) -> String {
    composed(name.replace('\\', "/").trim_start_matches("./"))
}

/// Reads a ZIP entry, and fails if it is longer than its header declares. The check of
/// [`Limits::expanded_bytes`] relies on the declared sizes.
struct Declared<R> {
    entry: R,
    left: u64,
}

impl<R: Read> Read for Declared<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.entry.read(buffer)?;
        let too_long = || io::Error::other("it expands beyond the size that the ZIP file declares");
        self.left = self.left.checked_sub(read as u64).ok_or_else(too_long)?;
        Ok(read)
    }
}
