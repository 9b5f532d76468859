//! The files of an export, whether it is a ZIP file or a folder.
//!
//! Names in an export are only ever looked up in the list of its files, never opened as paths.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use chatty_core::types::strings::name::composed;
use zip::ZipArchive;

use super::{Error, Limits};
use crate::record::{FILES_FOLDER, RECORDS_FILE};

/// The maximum number of files in an export.
const FILES_MAX: usize = 2_000_000;
/// How many levels of a folder are searched.
const DEPTH_MAX: usize = 6;

/// Where a file's bytes are.
enum Location {
    /// The index of a ZIP entry.
    Zip(usize),
    Disk(PathBuf),
}

pub(crate) struct Source {
    path: PathBuf,
    zip: Option<Mutex<ZipArchive<BufReader<File>>>>,
    /// By their [normalized](normalize) paths.
    files: BTreeMap<String, Location>,
}

impl Source {
    /// Lists a ZIP file or a folder. Any other file is taken for the [`RECORDS_FILE`].
    pub(super) fn open(path: &Path, limits: Limits) -> Result<Self, Error> {
        let mut source = Self { path: path.to_owned(), zip: None, files: BTreeMap::new() };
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
            return Ok(source);
        }
        source.add(RECORDS_FILE, Location::Disk(path.to_owned()))?;
        let files = path.with_file_name(FILES_FOLDER);
        if fs::symlink_metadata(&files).is_ok_and(|folder| folder.is_dir()) {
            source.list_folder(&files, &format!("{FILES_FOLDER}/"), DEPTH_MAX)?;
        }
        Ok(source)
    }

    /// Symbolic links are left out, so that an export can't publish other files of this machine.
    fn list_folder(&mut self, folder: &Path, prefix: &str, depth: usize) -> Result<(), Error> {
        for entry in fs::read_dir(folder).map_err(Error::io(folder))? {
            let entry = entry.map_err(Error::io(folder))?;
            let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
            let kind = entry.file_type().map_err(Error::io(folder))?;
            if kind.is_file() {
                self.add(&name, Location::Disk(entry.path()))?;
            } else if kind.is_dir() && depth > 1 {
                self.list_folder(&entry.path(), &format!("{name}/"), depth - 1)?;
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
            if entry.is_file() {
                self.add(&entry.name().map_err(damaged)?, Location::Zip(index))?;
            }
        }
        if expanded > limits.expanded_bytes {
            return Err(Error::TooLarge { path, expanded, limit: limits.expanded_bytes });
        }
        self.zip = Some(Mutex::new(zip));
        Ok(())
    }

    fn add(&mut self, name: &str, location: Location) -> Result<(), Error> {
        if self.files.len() >= FILES_MAX {
            return Err(self.invalid(format!("it has over {FILES_MAX} files; export it in parts")));
        }
        let name = normalize(name);
        // macOS adds this folder for extended attributes.
        if !name.split('/').any(|part| part == "__MACOSX") {
            self.files.insert(name, location);
        }
        Ok(())
    }

    /// Makes the folder that holds a file of this name the root. Returns whether there is one.
    pub(super) fn enter_folder_of(&mut self, marker: &str) -> Result<bool, Error> {
        let folders = self.files.keys().filter_map(|name| name.strip_suffix(marker));
        let folders = folders.filter(|folder| folder.is_empty() || folder.ends_with('/'));
        let mut folders: Vec<_> =
            folders.map(|it| (it.matches('/').count(), it.to_owned())).collect();
        folders.sort();
        let root = match folders.as_slice() {
            [] => return Ok(false),
            [(depth, one), (same, other), ..] if depth == same => {
                let problem = format!("it holds several exports ({one:?}, {other:?}); choose one");
                return Err(self.invalid(problem));
            }
            [(_, root), ..] => root,
        };
        let files = std::mem::take(&mut self.files).into_iter();
        let inside = files.filter_map(|(name, at)| Some((name.strip_prefix(root)?.to_owned(), at)));
        self.files = inside.collect();
        Ok(true)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.files.keys().map(String::as_str)
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        self.files.contains_key(&normalize(name))
    }

    pub(crate) fn read<T>(
        &self,
        name: &str,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        let result = match (self.files.get(&normalize(name)), &self.zip) {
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

/// A path as it is listed. Some Windows programs write backslashes, and macOS decomposes accents.
pub(crate) fn normalize(name: &str) -> String {
    composed(name.replace('\\', "/").trim_start_matches("./"))
}

/// A ZIP entry that fails if it is longer than its header says, on which the limit relies.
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
