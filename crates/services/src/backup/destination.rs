//! Where a backup is written: a file, which is replaced atomically, or a stream.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, BufReader, BufWriter, ErrorKind, IsTerminal as _, Write};
use std::os::fd::AsFd as _;
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use chatty_runtime::system::files::{self, FileError};

use super::BackupError;
use super::folder::read_head;
use super::format::{Summary, verify, verify_from};
use crate::config::Config;

/// What `backup --out` names.
#[derive(Debug)]
pub struct Destination {
    /// The name to use in messages. For a regular file, this is its path with links resolved.
    path: PathBuf,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    RegularFile,
    StandardOutput(File),
    /// A named pipe or a character device.
    Stream(File),
}

impl Destination {
    /// Finds out what is at `out`. `-` is standard output.
    ///
    /// # Errors
    /// A backup can't be written there. Nothing was changed.
    pub fn open(out: &Path) -> Result<Self, FileError> {
        let is_dash = out == Path::new("-");
        let name = if is_dash { Path::new("standard output") } else { out };
        Self::classify(name, is_dash).map_err(FileError::new(name, "writing"))
    }

    fn classify(name: &Path, is_dash: bool) -> io::Result<Self> {
        let refuse = |reason: &str| Err(io::Error::new(ErrorKind::InvalidInput, reason));
        let stdout = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        let inode = |found: &Metadata| (found.dev(), found.ino());
        let found = if is_dash { stdout.metadata() } else { fs::metadata(name) };
        let kind = match found {
            Ok(found) if found.is_dir() => return refuse("it is a folder; name a file in it"),
            Ok(found) if found.file_type().is_block_device() => {
                return refuse("it is a block device; mount it and name a file on it");
            }
            // Standard output may also be given by another name, such as /dev/stdout.
            Ok(found) if inode(&found) == inode(&stdout.metadata()?) => {
                Kind::StandardOutput(stdout)
            }
            Ok(found) if !found.is_file() => {
                files::follow_links(name)?;
                Kind::Stream(File::options().write(true).open(name)?)
            }
            _ => return Ok(Self { path: files::follow_links(name)?, kind: Kind::RegularFile }),
        };

        if matches!(&kind, Kind::StandardOutput(to) | Kind::Stream(to) if to.is_terminal()) {
            return refuse("it is a terminal; redirect the backup to a file or a pipe");
        }
        Ok(Self { path: name.to_owned(), kind })
    }

    /// What to call it in messages.
    pub fn name(&self) -> &Path {
        &self.path
    }

    /// Whether the backup goes to standard output, where nothing else may be printed then.
    pub fn is_standard_output(&self) -> bool {
        matches!(self.kind, Kind::StandardOutput(_))
    }

    /// Fails if the backup would replace a file that the server needs.
    pub(super) fn spare_files_of(&self, config: &Config) -> Result<(), FileError> {
        let Ok(out) = self.path.canonicalize() else { return Ok(()) };
        let needed = [
            &config.file,
            &config.certificate,
            &config.key,
            &config.authority,
            &config.token_key,
            &config.data,
        ];
        let is_needed =
            needed.iter().any(|path| path.canonicalize().is_ok_and(|path| out.starts_with(path)));

        // Earlier backups may be in the data folder.
        if is_needed && read_head(out).is_none() {
            let reason = "it is one of the server's own files; name another";
            return Err(FileError::new(&self.path, "replacing")(io::Error::other(reason)));
        }
        Ok(())
    }

    /// The file system on which the backup takes up space, if any.
    pub(super) fn volume(&self) -> Option<u64> {
        let found = match &self.kind {
            Kind::RegularFile => fs::metadata(self.path.with_file_name(".")).ok(),
            Kind::StandardOutput(to) | Kind::Stream(to) => {
                to.metadata().ok().filter(Metadata::is_file)
            }
        };
        found.map(|found| found.dev())
    }

    /// Stores the backup that `write` produces, and verifies it.
    pub(super) fn save(
        &self,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<Summary, BackupError> {
        match &self.kind {
            Kind::RegularFile => replace(&self.path, write),
            Kind::StandardOutput(to) | Kind::Stream(to) => stream(&self.path, to, write),
        }
    }
}

/// Writes a file beside `out`, verifies it, and renames it to `out`.
fn replace(
    out: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<Summary, BackupError> {
    let mut name = out.file_name().unwrap_or_default().to_owned();
    name.push(".part");
    let part = out.with_file_name(name);

    let created = write_and_rename(&part, out, write);
    if created.is_err() {
        // An incomplete backup is useless.
        let _ = fs::remove_file(&part);
    }
    created
}

fn write_and_rename(
    part: &Path,
    out: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<Summary, BackupError> {
    write_part(part, write).map_err(FileError::new(part, "writing"))?;
    let summary = verify(part)?;

    let renamed = fs::rename(part, out).and_then(|()| files::sync_parent(out));
    renamed.map_err(FileError::new(out, "renaming"))?;
    Ok(summary)
}

fn write_part(part: &Path, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    // Create a new, private file, because a backup holds everybody's messages. A leftover file
    // could have another mode or be a link.
    files::remove(part)?;
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(part)?;
    let mut file = BufWriter::new(file);
    write(&mut file)?;
    file.into_inner()?.sync_all()
}

/// Writes to a stream. A stream can't be read back, so a second thread verifies a copy of the bytes
/// as they pass.
fn stream(
    name: &Path,
    to: &File,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<Summary, BackupError> {
    let failed = |error| FileError::new(name, "writing")(error);
    let (mut copy, to_verifier) = io::pipe().map_err(failed)?;
    std::thread::scope(|scope| {
        let verifying = scope.spawn(move || {
            let verified = verify_from(name, BufReader::new(&mut copy));
            // Read on after an error, so that the writer neither blocks nor reports a broken pipe.
            let _ = io::copy(&mut copy, &mut io::sink());
            verified
        });
        write(&mut Tee(to, to_verifier)).map_err(failed)?;
        if to.metadata().is_ok_and(|found| found.is_file()) {
            to.sync_all().map_err(failed)?;
        }
        verifying.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Writes the same bytes to two writers.
struct Tee<A, B>(A, B);

impl<A: Write, B: Write> Write for Tee<A, B> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write_all(bytes)?;
        self.1.write_all(bytes)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush().and_then(|()| self.1.flush())
    }
}
