//! Prints the output of `chatty-server`: results on standard output, and messages for the operator
//! on standard error.
//!
//! Use these functions instead of `println!` and `eprintln!`. Those macros panic on a closed pipe,
//! as with `| grep -q`, or on a full disk.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::Path;

use chatty_runtime::system::files::FileError;

use crate::logging;

/// Prints a line on standard output. A closed pipe is not an error.
///
/// # Errors
/// The line could not be written, for example because the disk is full. This does not mean that the
/// command whose result the line reports has failed.
pub fn print_out(line: impl Display) -> Result<(), FileError> {
    let mut out = io::stdout().lock();
    let written = writeln!(out, "{line}").and_then(|()| out.flush());
    match written {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            // Standard output has no path, so its name takes the path's place in the message.
            let to_file_error = FileError::new(Path::new("standard output"), "writing");
            Err(to_file_error(error))
        }
        _ => Ok(()),
    }
}

/// Prints a line on standard error, ignoring failures.
pub fn print_err(line: impl Display) {
    logging::write_stderr(line);
}

/// Prints a warning if this program is a *quick build*: one made with Cargo's `dev` profile, which
/// is not fully optimised. The commands that start a server call this.
#[doc(hidden)]
pub fn warn_of_quick_build() {
    if let Some(notice) = chatty_net::build_profile::QUICK_BUILD_NOTICE {
        print_err(notice);
    }
}
