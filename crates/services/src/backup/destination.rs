//! Writes a backup to the place that `chatty-server backup --out` names, and verifies it.
//!
//! - A regular file is replaced atomically. The backup is written to `NAME.part`, read back to
//!   verify it, and then renamed to `NAME`.
//! - A *stream*, such as standard output or a named pipe, can't be read back. Its bytes are
//!   verified while they are written.
//!
//! [`Destination::open`] finds out which of these a path is, and refuses anything else.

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

/// The file or stream that a backup is written to.
#[derive(Debug)]
pub struct Destination {
    /// The name to use in messages. For a regular file, this is its path with links resolved.
    path: PathBuf,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    /// A regular file, which need not exist yet.
    RegularFile,
    /// Standard output. It is treated as a stream, even if it is redirected to a file.
    StandardOutput(File),
    /// A named pipe or a character device.
    Stream(File),
}

impl Destination {
    /// Finds out what is at `out`, and opens it if it is a stream. `-` stands for standard output.
    ///
    /// # Errors
    /// A backup can't be written there. Nothing was changed.
    pub fn open(out: &Path) -> Result<Self, FileError> {
        let is_dash = out == Path::new("-");
        let name = if is_dash { Path::new("standard output") } else { out };
        Self::classify(name, is_dash).map_err(FileError::new(name, "writing"))
    }

    /// Does the work of [`Self::open`]. If `is_dash` is set, `name` is only for messages.
    fn classify(name: &Path, is_dash: bool) -> io::Result<Self> {
        let refuse = |reason: &str| Err(io::Error::new(ErrorKind::InvalidInput, reason));
        let file_id = |metadata: &Metadata| (metadata.dev(), metadata.ino());

        let stdout = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        let metadata = if is_dash { stdout.metadata() } else { fs::metadata(name) };
        let kind = match metadata {
            Ok(metadata) if metadata.is_dir() => {
                return refuse("it is a folder; name a file in it");
            }
            Ok(metadata) if metadata.file_type().is_block_device() => {
                return refuse("it is a block device; mount it and name a file on it");
            }
            // Standard output may also be given by another name, such as /dev/stdout.
            Ok(metadata) if file_id(&metadata) == file_id(&stdout.metadata()?) => {
                Kind::StandardOutput(stdout)
            }
            Ok(metadata) if !metadata.is_file() => {
                // This only checks that no other user's symbolic link redirects the backup.
                files::follow_links(name)?;
                Kind::Stream(File::options().write(true).open(name)?)
            }
            // The path is a regular file, or there is nothing at it yet.
            _ => return Ok(Self { path: files::follow_links(name)?, kind: Kind::RegularFile }),
        };

        if let Kind::StandardOutput(stream) | Kind::Stream(stream) = &kind
            && stream.is_terminal()
        {
            return refuse("it is a terminal; redirect the backup to a file or a pipe");
        }
        Ok(Self { path: name.to_owned(), kind })
    }

    /// What to call the destination in messages.
    pub fn name(&self) -> &Path {
        &self.path
    }

    /// Whether the backup goes to standard output. If so, nothing else may be printed there.
    pub fn is_standard_output(&self) -> bool {
        matches!(self.kind, Kind::StandardOutput(_))
    }

    /// Fails if the backup would replace a file that the server needs.
    pub(super) fn refuse_server_files(&self, config: &Config) -> Result<(), FileError> {
        // A path that can't be resolved doesn't exist yet, so nothing would be replaced.
        let Ok(out) = self.path.canonicalize() else { return Ok(()) };

        // The last of these is a folder, and everything in it counts.
        let server_paths = [
            &config.file,
            &config.certificate,
            &config.key,
            &config.authority,
            &config.token_key,
            &config.data,
        ];
        let belongs_to_server = server_paths
            .iter()
            .any(|path| path.canonicalize().is_ok_and(|path| out.starts_with(path)));

        // An earlier backup in the data folder may be replaced. `read_head` recognizes backups.
        if belongs_to_server && read_head(out).is_none() {
            let reason = "it is one of the server's own files; name another";
            let to_file_error = FileError::new(&self.path, "replacing");
            return Err(to_file_error(io::Error::other(reason)));
        }
        Ok(())
    }

    /// The device number of the file system on which the backup takes up space. `None` for a pipe
    /// or a device, and if it can't be determined.
    pub(super) fn volume(&self) -> Option<u64> {
        let metadata = match &self.kind {
            // The file may not exist yet, so look at its folder.
            Kind::RegularFile => fs::metadata(self.path.with_file_name(".")).ok(),
            Kind::StandardOutput(stream) | Kind::Stream(stream) => {
                stream.metadata().ok().filter(Metadata::is_file)
            }
        };
        metadata.map(|metadata| metadata.dev())
    }

    /// Stores the backup that `write` produces, and verifies it.
    pub(super) fn save(
        &self,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<Summary, BackupError> {
        match &self.kind {
            Kind::RegularFile => save_to_file(&self.path, write),
            Kind::StandardOutput(stream) | Kind::Stream(stream) => {
                save_to_stream(&self.path, stream, write)
            }
        }
    }
}

/// Saves a backup as the regular file `out`. After a failure, no partial file is left.
fn save_to_file(
    out: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<Summary, BackupError> {
    let mut name = out.file_name().unwrap_or_default().to_owned();
    name.push(".part");
    let partial = out.with_file_name(name);

    let saved = write_and_rename(&partial, out, write);
    if saved.is_err() {
        // An incomplete backup is useless.
        let _ = fs::remove_file(&partial);
    }
    saved
}

/// Writes the backup to `partial`, verifies it there, and renames it to `out`.
fn write_and_rename(
    partial: &Path,
    out: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<Summary, BackupError> {
    write_partial(partial, write).map_err(FileError::new(partial, "writing"))?;
    let summary = verify(partial)?;

    let renamed = fs::rename(partial, out).and_then(|()| files::sync_parent(out));
    renamed.map_err(FileError::new(out, "renaming"))?;
    Ok(summary)
}

/// Writes the backup to a new file, and syncs that to disk.
fn write_partial(
    partial: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    // Create a new, private file, because a backup holds everybody's messages. A leftover file
    // could have another mode or be a link.
    files::remove(partial)?;
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(partial)?;
    let mut file = BufWriter::new(file);
    write(&mut file)?;
    file.into_inner()?.sync_all()
}

/// Writes a backup to a stream. A stream can't be read back, so a second thread verifies a copy of
/// the bytes, which it gets through a pipe. `name` is what errors call the stream.
fn save_to_stream(
    name: &Path,
    stream: &File,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<Summary, BackupError> {
    let write_error = |error| FileError::new(name, "writing")(error);
    let (mut pipe_reader, pipe_writer) = io::pipe().map_err(write_error)?;
    std::thread::scope(|scope| {
        let verifier = scope.spawn(move || {
            let verified = verify_from(name, BufReader::new(&mut pipe_reader));
            // Read on after an error, so that the writer neither blocks nor reports a broken pipe.
            let _ = io::copy(&mut pipe_reader, &mut io::sink());
            verified
        });

        // The end of this statement closes the pipe, which lets the verifier finish.
        write(&mut Tee(stream, pipe_writer)).map_err(write_error)?;

        // Standard output may be redirected to a file.
        if stream.metadata().is_ok_and(|metadata| metadata.is_file()) {
            stream.sync_all().map_err(write_error)?;
        }
        verifier.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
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
