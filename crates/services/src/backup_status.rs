//! What the backup tasks report to each other and to monitoring.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

/// The state of a server's backups.
#[derive(Clone, Debug, Default)]
pub(crate) struct BackupStatus {
    pub(crate) interval: Duration,
    pub(crate) is_overdue: bool,
    pub(crate) lacks_files: bool,
    /// Whether the folder shows that another server has replaced the keys.
    pub(crate) has_old_keys: bool,
    pub(crate) withholds_keys: bool,
    pub(crate) last_complete: Option<Saved>,
    /// The starts of the names of the backups that no server rotates.
    pub(crate) orphans: BTreeSet<String>,
    pub(crate) has_recent_copy: bool,
    pub(crate) has_copy_failed: bool,
}

/// A file with the name of a scheduled backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Saved {
    pub(crate) file: PathBuf,
    /// From its name, because the clock of a network drive may be wrong.
    pub(crate) taken_ms: u64,
    /// It shows whether the file has changed since it was verified.
    pub(crate) modified_ms: u64,
    pub(crate) has_keys: bool,
    /// Whether it lacks files that its server should have had.
    pub(crate) is_partial: bool,
    pub(crate) prefix: String,
    pub(crate) is_unfinished: bool,
}
