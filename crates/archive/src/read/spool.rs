//! The *spool*: a temporary copy of the lines of an export that hold messages. Any line can be read
//! from it directly.
//!
//! An import reads messages in time order, a batch at a time, but an export's lines may be in any
//! order. A compressed file can only be read from its start, so without the spool, every batch
//! would cost a pass over the whole file.

use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use super::Error;
use super::index::Position;

/// A temporary file with the lines one after another, and a table of where each one ends.
pub(super) struct Spool {
    /// The folder that the file is in, for error messages.
    folder: PathBuf,
    /// The file has no name, so it disappears even if the process is killed.
    file: Mutex<BufWriter<File>>,
    /// The lines in the order of the file, which is also the order of their positions.
    lines: Vec<SpooledLine>,
}

struct SpooledLine {
    /// Where the line is in the export.
    position: Position,
    /// The offset in the spool's file at which the line ends, and the next one starts.
    end: u64,
}

/// Returns a function for `map_err`, which makes the error about a temporary file in `folder`.
fn temporary_error(folder: &Path) -> impl FnOnce(io::Error) -> Error {
    move |source| Error::Temporary { folder: folder.to_owned(), source }
}

impl Spool {
    pub(super) fn new(folder: PathBuf) -> Result<Self, Error> {
        let file = tempfile::tempfile_in(&folder).map_err(temporary_error(&folder))?;
        Ok(Self { folder, file: Mutex::new(BufWriter::new(file)), lines: Vec::new() })
    }

    /// Appends a line. All lines must be added in order of position, before the first is read.
    pub(super) fn push(&mut self, position: Position, line: &[u8]) -> Result<(), Error> {
        let start = self.start_of_line(self.lines.len());
        self.lines.push(SpooledLine { position, end: start + line.len() as u64 });

        let file = self.file.get_mut().unwrap_or_else(PoisonError::into_inner);
        file.write_all(line).map_err(temporary_error(&self.folder))
    }

    /// Reads the line at a position of the export. That line must have been added.
    pub(super) fn read(&self, position: Position) -> Result<Vec<u8>, Error> {
        let index = self.lines.partition_point(|line| line.position < position);
        let start = self.start_of_line(index);
        let length = self.lines[index].end - start;
        let mut line = vec![0; usize::try_from(length).unwrap_or_default()];

        // Seeking flushes the `BufWriter`, so the file inside it can then be read directly.
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        file.seek(SeekFrom::Start(start)).map_err(temporary_error(&self.folder))?;
        file.get_mut().read_exact(&mut line).map_err(temporary_error(&self.folder))?;
        Ok(line)
    }

    /// The offset in the file at which the line with this index starts.
    fn start_of_line(&self, index: usize) -> u64 {
        self.lines[..index].last().map_or(0, |previous| previous.end)
    }
}
