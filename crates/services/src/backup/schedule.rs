//! Scheduled backups. Each server saves its own in `backup.folder`, and keeps the last few.
//!
//! A backup is *partial* if it lacks attachments that it should have. A *successor* is a chat that
//! was recovered from this one, and whose backups are in the same folder.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use chatty_core::id::ServerName;
use chatty_core::node::setting_table::{
    BACKUP_FOLDER, BACKUP_HOURS, BACKUP_KEEP, BACKUP_WITH_KEYS,
};
use chatty_core::replica::Replica;
use chatty_core::session::ServerState;

use chatty_core::types::time::Now;
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::files::{self, FileError};
use chatty_runtime::system::wall_clock::unix_ms;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::timeout;

use super::folder::backups_in;
use super::folder::read_head;
use super::format::lost_files;
use super::series::{PARTIAL_MAX, Series};
use super::setup::Coverage;
use super::verify;
use super::{BackupError, Destination, Source, backup};
use crate::backup_status::{BackupStatus, Saved};
use crate::config::Config;
use crate::identity::new_keys;
use crate::lineage::Lineage;
use crate::lineage::Recovery;

/// How often the settings are checked.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How often the folder is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// How soon a failed backup or copy is tried again.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_mins(5);
/// How long a server that has just linked needs to learn which files its peers have.
const FILE_LIST_DELAY: Duration = Duration::from_secs(2);

/// The settings and members that decide which backups to take. Whenever they change, the folder is
/// checked at once.
#[derive(Clone, PartialEq)]
struct Schedule {
    series: Series,
    servers: Vec<ServerName>,
    interval: Duration,
    keep: usize,
    with_keys: bool,
    /// Whether the keys are left out because they were replaced after the operator asked for them.
    /// Whoever stole the old keys may still be able to read the folder.
    withholds_keys: bool,
}

/// Takes backups whenever they are due, and publishes their `status`, until the server stops.
pub(crate) async fn run(
    config: Config,
    source: Source,
    inbox: InboxSender,
    status: watch::Sender<BackupStatus>,
) {
    let lineage = match Lineage::read(&config.data) {
        Ok(lineage) => lineage,
        Err(error) => {
            tracing::error!("no backups are taken: {error}");
            return status.send_modify(|status| status.is_overdue = true);
        }
    };

    let mut followed = None;
    let mut check_at = Instant::now();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if new_keys::is_pending(&config.data) {
            continue;
        }

        let source = source.clone();
        let lineage = lineage.clone();
        let read =
            inbox.request(|replica, _| (replica.state(), Schedule::of(replica, source, lineage)));
        let Some((state, schedule)) = read.await else { return };
        if state == ServerState::CatchingUp {
            continue;
        }
        if schedule == followed && Instant::now() < check_at {
            continue;
        }

        followed.clone_from(&schedule);
        let Some(schedule) = schedule else {
            status.send_replace(BackupStatus::default());
            continue;
        };

        let is_done = schedule.supervise(config.clone(), inbox.clone(), &status).await;
        status.send_modify(|status| status.is_overdue = !is_done);
        check_at = Instant::now() + if is_done { CHECK_INTERVAL } else { RETRY_INTERVAL };
    }
}

impl Schedule {
    /// Returns `None` if scheduled backups are off.
    fn of(replica: &Replica, source: Source, lineage: Lineage) -> Option<Self> {
        let folder = replica.settings().stored.get(BACKUP_FOLDER)?.into();
        let values = replica.settings().effective();
        let wants_keys = values.switch(BACKUP_WITH_KEYS)?;
        let withholds_keys =
            wants_keys && lineage.has_new_keys() && replica.predates_keys(BACKUP_WITH_KEYS);
        Some(Self {
            series: Series { folder, cluster: source.cluster, lineage, server: source.slot },
            servers: replica.members().all.iter().map(|server| server.name.clone()).collect(),
            interval: Duration::from_hours(values.number(BACKUP_HOURS)?),
            keep: values.number(BACKUP_KEEP)?,
            with_keys: wants_keys && !withholds_keys,
            withholds_keys,
        })
    }

    /// Follows the schedule on a blocking thread, and returns whether that succeeded.
    async fn supervise(
        self,
        config: Config,
        inbox: InboxSender,
        status: &watch::Sender<BackupStatus>,
    ) -> bool {
        let limit = self.interval;
        status.send_modify(|status| {
            status.interval = limit;
            status.withholds_keys = self.withholds_keys;
        });
        let shared = status.clone();
        let mut work = tokio::task::spawn_blocking(move || {
            self.follow(&config, &inbox, &shared)
                .inspect_err(|error| tracing::error!("the scheduled backup failed: {error}"))
        });

        // A network drive can hang for ever, so report the backup as overdue while still waiting.
        let done = match timeout(limit, &mut work).await {
            Ok(done) => done,
            Err(_) => {
                status.send_modify(|status| status.is_overdue = true);
                work.await
            }
        };
        matches!(done, Ok(Ok(())))
    }

    /// Saves a backup if one is due or the latest is damaged, and updates the status.
    fn follow(
        &self,
        config: &Config,
        inbox: &InboxSender,
        status: &watch::Sender<BackupStatus>,
    ) -> Result<(), BackupError> {
        let orphans = self.series.orphans(&self.servers)?;
        let successors = if orphans.is_empty() { Vec::new() } else { self.successors() };
        if successors.iter().any(Recovery::is_after_theft) {
            // A new backup or copy would look like the latest, and bring the stolen keys back.
            status.send_replace(BackupStatus { has_old_keys: true, ..BackupStatus::default() });
            return Ok(());
        }

        let verified = status.borrow().last_complete.clone();
        let is_intact = |saved: &Saved| {
            Some(saved) == verified.as_ref()
                || verify(&saved.file).inspect_err(|error| tracing::error!("{error}")).is_ok()
        };
        let is_damaged = self.latest_complete()?.is_some_and(|latest| !is_intact(&latest));
        let saved = if is_damaged || self.is_due(inbox, &successors)? {
            self.save(config, inbox)
        } else {
            Ok(())
        };

        let last_complete = self.latest_complete()?.filter(is_intact);
        let own = self.series.own()?;
        status.send_modify(|status| {
            status.orphans = orphans;
            status.has_old_keys = false;
            status.lacks_files = own.first().is_some_and(|newest| newest.is_partial);
            status.last_complete = last_complete;
        });
        saved
    }

    /// This server's latest complete backup that has or lacks the keys as the schedule says.
    fn latest_complete(&self) -> Result<Option<Saved>, FileError> {
        let now_ms = unix_ms(SystemTime::now());
        let mut own = self.series.own()?;
        own.retain(|saved| !saved.is_partial && saved.has_keys == self.with_keys);

        // Prefer a recent one, because the clock may have been ahead when an older one was saved.
        Ok(own.into_iter().max_by_key(|saved| (self.is_recent(saved, now_ms), saved.taken_ms)))
    }

    /// Whether a backup's time is less than one interval before or after `now_ms`.
    fn is_recent(&self, saved: &Saved, now_ms: u64) -> bool {
        Duration::from_millis(now_ms.abs_diff(saved.taken_ms)) < self.interval
    }

    /// The recoveries by which other backups in the folder descend from this server's history.
    fn successors(&self) -> Vec<Recovery> {
        let mut others = backups_in(&self.series.folder);
        others.retain(|other| other.source.cluster == self.series.cluster);
        others
            .iter()
            .filter_map(|other| other.lineage.since(&self.series.lineage).first().copied())
            .collect()
    }

    /// A backup is due if there is no recent one, or if the newest may lack files or messages and
    /// the server has caught up.
    fn is_due(&self, inbox: &InboxSender, successors: &[Recovery]) -> Result<bool, FileError> {
        let now_ms = unix_ms(SystemTime::now());

        // A copy that was restored for practice looks like this chat's successor, until this chat
        // has a later backup. So only backups from after that restore count.
        let copied_ms =
            successors.iter().map(|recovery| recovery.at_ms).filter(|at_ms| *at_ms < now_ms).max();
        let mut recent = self.series.own()?;
        recent.retain(|saved| {
            saved.has_keys == self.with_keys
                && self.is_recent(saved, now_ms)
                && Some(saved.taken_ms) > copied_ms
        });
        let Some(newest) = recent.first() else { return Ok(true) };

        let lacks_files = newest.is_partial && recent.len() < PARTIAL_MAX;
        let before = read_head(newest.file.clone()).and_then(|head| head.coverage);
        let can_do_better = move |replica: &mut Replica, now: Now| {
            // A server that has joined or returned may have brought messages of any age.
            let links = Coverage::of(replica, now).links;
            let lacks_messages =
                before.is_some_and(|before| before.is_cut_off || before.links < links);
            let server = replica.observe(now);
            let has_caught_up = server.has_quorum && server.lag == 0 && server.files.to_fetch == 0;
            (lacks_files || lacks_messages) && has_caught_up
        };
        Ok(Handle::current().block_on(inbox.request(can_do_better)) == Some(true))
    }

    /// Whether the `new` backup lacks a file that the last complete one has. To the servers, a file
    /// that they have all lost looks like an unfinished upload, so only a backup can reveal it.
    fn has_lost_files(&self, new: &Path) -> Result<bool, BackupError> {
        // A site drops files that it can fetch again.
        let is_at_site = read_head(new.to_owned()).is_some_and(|head| head.site.is_some());
        let earlier = self.series.own()?.into_iter().find(|saved| !saved.is_partial);
        let Some(earlier) = earlier else { return Ok(false) };
        if is_at_site {
            return Ok(false);
        }

        let lost = lost_files(new, &earlier.file)?;
        for name in &lost {
            tracing::error!(
                "no server has the file {name:?}, but {} has it",
                earlier.file.display()
            );
        }
        Ok(!lost.is_empty())
    }

    /// Whether the `new` backup, which lacks `missing_files` files, should have had some of them.
    fn lacks_expected_files(
        &self,
        new: &Path,
        missing_files: u64,
        inbox: &InboxSender,
    ) -> Result<bool, BackupError> {
        if missing_files == 0 {
            return Ok(false);
        }

        std::thread::sleep(FILE_LIST_DELAY);
        let coverage = Handle::current().block_on(inbox.request(Coverage::of));
        if coverage.is_none_or(|coverage| missing_files > coverage.unavailable_files) {
            return Ok(true);
        }
        self.has_lost_files(new)
    }

    /// Takes a backup, which is named as partial until it is known to be complete. Older backups
    /// are deleted only afterwards.
    fn save(&self, config: &Config, inbox: &InboxSender) -> Result<(), BackupError> {
        let now_ms = unix_ms(SystemTime::now());
        let partial = self.series.path(now_ms, true, self.with_keys);
        let summary = backup(config, &Destination::open(&partial)?, self.with_keys)?;
        let is_partial = self.lacks_expected_files(&partial, summary.missing_files, inbox)?;

        let new = self.series.path(now_ms, is_partial, self.with_keys);
        fs::rename(&partial, &new)
            .and_then(|()| files::sync_parent(&new))
            .map_err(FileError::new(&new, "renaming"))?;
        tracing::info!("saved {} in {}", summary.contents(), new.display());
        Ok(self.series.rotate(&new, self.keep)?)
    }
}
