//! Results on standard output, and words for people on standard error. `println!` and `eprintln!` end the program with
//! a panic where nobody reads them any more, as behind `| grep -q`, and where their disk is full.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::Path;

use crate::files::FileError;
use crate::logging;

/// Writes a line. A reader who has gone wants no more, which is no failure.
///
/// # Errors
/// The system's: the line is lost. What it tells of is done.
pub(crate) fn say(line: impl Display) -> Result<(), FileError> {
    let mut out = io::stdout().lock();
    match writeln!(out, "{line}").and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(FileError::new(Path::new("standard output"), "writing")(error))
        }
        _ => Ok(()),
    }
}

/// Writes a line for a person on standard error. If nobody can read it, the command goes on.
pub(crate) fn tell(line: impl Display) {
    logging::write_stderr(line);
}
