//! The errors that stop an export from being read at all. Their texts are shown to the operator.
//!
//! A single bad record is not an error. It is skipped, and counted in the import's report.

use std::io;
use std::path::PathBuf;

use chatty_protocol::types::file::format_size;

/// Why an export can't be read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A file can't be read.
    #[error("can't read {path:?}: {source}")]
    Io {
        /// The file, or an entry of a ZIP file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The temporary copy of the messages can't be written or read.
    #[error("can't use a temporary file in {folder:?}: {source}")]
    Temporary {
        /// The folder for temporary files.
        folder: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The export is refused as a whole, for example because it is not in the expected format.
    #[error("{}: {problem}", path.display())]
    Invalid {
        /// The export's file or folder.
        path: PathBuf,
        /// What is wrong, and what to do.
        problem: String,
    },
    /// A ZIP file's contents exceed [`Limits::expanded_bytes`](super::Limits::expanded_bytes).
    #[error(
        "{}: it expands to {}, and the limit is {}; raise the limit if you trust this file",
        path.display(), format_size(*expanded), format_size(*limit)
    )]
    TooLarge {
        /// The ZIP file.
        path: PathBuf,
        /// The uncompressed size of its contents, in bytes.
        expanded: u64,
        /// The limit, in bytes.
        limit: u64,
    },
}

impl Error {
    /// Returns a function for `map_err`, which makes an [`Error::Io`] about this path.
    pub(crate) fn io(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { path: path.into(), source }
    }
}
