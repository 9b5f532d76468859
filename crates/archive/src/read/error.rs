//! Why an archive can't be read at all. A bad record is only skipped.

use std::io;
use std::path::PathBuf;

use chatty_protocol::types::file::format_size;

/// Why an archive can't be read.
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
        /// Its folder.
        folder: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// It is not an export in the given format.
    #[error("{}: {problem}", path.display())]
    Invalid {
        /// The archive.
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
        /// The archive.
        path: PathBuf,
        /// The size of its contents.
        expanded: u64,
        /// The limit.
        limit: u64,
    },
}

impl Error {
    pub(crate) fn io(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { path: path.into(), source }
    }
}
