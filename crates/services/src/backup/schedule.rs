//! Scheduled backups. Each server saves its own in `backup.folder`, and keeps the last few.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use chatty_core::node::setting_table::{
    BACKUP_FOLDER, BACKUP_HOURS, BACKUP_KEEP, BACKUP_WITH_KEYS, SettingValues,
};
use chatty_core::session::ServerState;
use chatty_core::types::strings::calendar::utc_minute;
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::files::{self, FileError};
use chatty_runtime::system::wall_clock::unix_ms;
use tokio::sync::watch;
use tokio::time::timeout;

use super::{BackupError, Destination, Source, backup};
use crate::config::Config;

/// How often the folder is checked, and a failed backup is tried again.
const CHECK_INTERVAL: Duration = Duration::from_mins(5);
/// How often a server that is catching up is checked.
const READY_INTERVAL: Duration = Duration::from_secs(1);
/// The shape of the time in a file's name.
const TIME_PATTERN: &str = "0000-00-00-000000";

#[derive(Clone, PartialEq)]
struct Schedule {
    folder: PathBuf,
    /// The start of this server's file names. Other servers and clusters may share the folder.
    prefix: String,
    interval: Duration,
    keep: usize,
    with_keys: bool,
}

/// Runs until the server stops.
pub(crate) async fn run(
    config: Config,
    source: Source,
    inbox: InboxSender,
    mut cluster: ClusterWatch,
    is_overdue: watch::Sender<bool>,
) {
    while let Some((settings, state)) =
        inbox.request(|replica, _| (replica.settings().clone(), replica.state())).await
    {
        if state == ServerState::CatchingUp {
            tokio::time::sleep(READY_INTERVAL).await;
            continue;
        }
        let mut has_failed = false;
        if let Some(schedule) = Schedule::of(&settings.effective(), &source) {
            let (config, limit) = (config.clone(), schedule.interval);
            let mut work = tokio::task::spawn_blocking(move || {
                schedule
                    .follow(&config)
                    .inspect_err(|error| tracing::error!("the scheduled backup failed: {error}"))
            });
            // A network drive can hang for ever.
            let done = match timeout(limit, &mut work).await {
                Ok(done) => done,
                Err(_) => {
                    is_overdue.send_replace(true);
                    work.await
                }
            };
            has_failed = !matches!(done, Ok(Ok(())));
        }
        is_overdue.send_replace(has_failed);
        drop(timeout(CHECK_INTERVAL, cluster.wait_for(|it| it.settings != settings.stored)).await);
    }
}

impl Schedule {
    fn of(values: &SettingValues, source: &Source) -> Option<Self> {
        Some(Self {
            folder: values.get(BACKUP_FOLDER)?.into(),
            prefix: format!("chatty-{:.8}-{}-", source.cluster.to_string(), source.slot),
            interval: Duration::from_hours(values.number(BACKUP_HOURS)?),
            keep: values.number(BACKUP_KEEP)?,
            with_keys: values.switch(BACKUP_WITH_KEYS)?,
        })
    }

    /// Takes a backup if one is due. Older ones are deleted only once it is complete.
    fn follow(&self, config: &Config) -> Result<(), BackupError> {
        let ending = if self.with_keys { "-keys.backup" } else { ".backup" };
        let now = SystemTime::now();
        // The clock of a network drive may be ahead.
        let is_recent = |file: &PathBuf| {
            file.metadata().and_then(|it| it.modified()).is_ok_and(|at| {
                now.duration_since(at).unwrap_or_else(|it| it.duration()) < self.interval
            })
        };
        if self.files(&[ending])?.iter().any(is_recent) {
            return Ok(());
        }
        let delete = |file: &Path| files::remove(file).map_err(FileError::new(file, "deleting"));
        self.files(&[".backup.part", "-keys.backup.part"])?.iter().try_for_each(|it| delete(it))?;
        let minute =
            utc_minute(unix_ms(now)).replace(" UTC", "").replace(' ', "-").replace(':', "");
        let new = self.folder.join(format!(
            "{}{minute}{:02}{ending}",
            self.prefix,
            unix_ms(now) / 1000 % 60
        ));
        let summary = backup(config, &Destination::open(&new)?, self.with_keys)?;
        tracing::info!("saved {} in {}", summary.contents(), new.display());
        let all = self.files(&[".backup", "-keys.backup"])?;
        Ok(all
            .iter()
            .rev()
            .filter(|it| **it != new)
            .skip(self.keep.saturating_sub(1))
            .try_for_each(|it| delete(it))?)
    }

    /// This server's files with one of these endings, oldest first.
    fn files(&self, endings: &[&str]) -> Result<Vec<PathBuf>, FileError> {
        let is_own = |name: &str| {
            let parts = name
                .strip_prefix(&self.prefix)
                .and_then(|it| it.split_at_checked(TIME_PATTERN.len()));
            parts.is_some_and(|(time, ending)| {
                time.replace(|c: char| c.is_ascii_digit(), "0") == TIME_PATTERN
                    && endings.contains(&ending)
            })
        };
        let entries =
            fs::read_dir(&self.folder).map_err(FileError::new(&self.folder, "reading"))?.flatten();
        let mut found = Vec::from_iter(
            entries.filter(|it| it.file_name().to_str().is_some_and(is_own)).map(|it| it.path()),
        );
        found.sort();
        Ok(found)
    }
}
