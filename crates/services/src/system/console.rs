//! Prints results on standard output and messages on standard error. `println!` and `eprintln!`
//! would panic on a closed pipe, as with `| grep -q`, or on a full disk.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::Path;

use chatty_runtime::system::files::FileError;

use crate::logging;

/// Prints a line on standard output. A closed pipe is not an error.
///
/// # Errors
/// The line could not be written. The action that it reports has still happened.
pub fn print_out(line: impl Display) -> Result<(), FileError> {
    let mut out = io::stdout().lock();
    match writeln!(out, "{line}").and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(FileError::new(Path::new("standard output"), "writing")(error))
        }
        _ => Ok(()),
    }
}

/// Prints a line on standard error, ignoring failures.
pub fn print_err(line: impl Display) {
    logging::write_stderr(line);
}

/// Tells the operator who has just started a server if this is a quick build.
#[doc(hidden)]
pub fn warn_of_quick_build() {
    if let Some(notice) = chatty_net::build_profile::QUICK_BUILD_NOTICE {
        print_err(notice);
    }
}
