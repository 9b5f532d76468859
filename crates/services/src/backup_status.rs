//! What the two backup tasks report to each other and to monitoring. `backup::schedule` saves
//! backups in a folder, and `backup::offsite` gives them to the operator's backup command, which
//! makes off-site copies.
//!
//! A backup is *partial* if it lacks attachments that its server should have had, and *complete*
//! otherwise. It can include the cluster's secret *keys*, which the operator replaces after a
//! theft.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

/// The state of a server's backups.
#[derive(Clone, Debug, Default)]
pub(crate) struct BackupStatus {
    /// The time between scheduled backups. It is zero while none are scheduled.
    pub(crate) interval: Duration,
    /// Whether the last try to check or save a backup has failed, or is taking longer than
    /// `interval`.
    pub(crate) is_overdue: bool,
    /// Whether this server's newest backup is partial.
    pub(crate) lacks_files: bool,
    /// Whether the folder shows that another server has replaced the keys. This server then takes
    /// no backups.
    pub(crate) has_old_keys: bool,
    /// Whether backups omit the keys although the operator asked for them, because the keys have
    /// been replaced since.
    pub(crate) withholds_keys: bool,
    /// This server's latest complete backup, if it has passed verification.
    pub(crate) last_complete: Option<Saved>,
    /// The [`Saved::prefix`] of each backup of this cluster that no server will ever delete, such
    /// as those of a removed server.
    pub(crate) orphans: BTreeSet<String>,
    /// Whether the last backup that this server copied off-site is less than two intervals old.
    pub(crate) has_recent_copy: bool,
    /// Whether the last try to make an off-site copy has failed.
    pub(crate) has_copy_failed: bool,
}

/// A scheduled backup in the folder, as its file name describes it. Its contents may be damaged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Saved {
    pub(crate) file: PathBuf,
    /// When the backup was taken, in Unix milliseconds. This comes from the file's name, because
    /// the clock of a network drive may be wrong.
    pub(crate) taken_ms: u64,
    /// The file's modification time, in Unix milliseconds. It is only compared, to tell whether the
    /// file has changed since it was verified.
    pub(crate) modified_ms: u64,
    pub(crate) has_keys: bool,
    pub(crate) is_partial: bool,
    /// The part of the file's name before the time. It identifies the cluster and the server, and
    /// changes with each restore or replacement of the keys.
    pub(crate) prefix: String,
    /// Whether the name ends in `.part`: the file is still being written, or that was interrupted.
    pub(crate) is_unfinished: bool,
}
