//! The steps that one server takes for a purge, which removes deleted text from its files.
//!
//! A message is first *deleted* by a user, or *expires* when its room's retention cutoff passes it.
//! Once that is replicated, the replica *erases* the message from the database. The old bytes stay
//! in the database's files until a purge *rewrites* the database, by copying its current data.
//!
//! [`LocalPurge::prepare`] makes sure that the linked servers know of every deletion and expiry.
//! [`LocalPurge::purge`] then has the replica erase those messages, and rewrites the database. The
//! task in `worker` calls both. All errors are texts for the operator.

use std::sync::Arc;
use std::time::{Duration, Instant};

use chatty_core::id::ServerName;
use chatty_core::replica::Replica;
use chatty_core::store::StoreError;
use chatty_core::time::Now;
use chatty_runtime::files::Files;
use chatty_runtime::inbox::{InboxEvent, InboxSender};
use chatty_runtime::store::purge::{PurgeError, PurgeSummary, Purger};
use chatty_runtime::system::file_owner::as_owner_of;

use super::protocol::Outcome;
use crate::checkpoint_file::CheckpointFile;
use crate::search::SearchIndex;

/// How often the replica's progress is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long to wait for other servers to store the events that this one holds.
const REPLICATION_LIMIT: Duration = Duration::from_secs(15);
/// Replaces [`REPLICATION_LIMIT`] in a cluster with several sites. Servers at other sites are
/// slower to report what they have stored, because they do so only in their pings.
const SITE_REPLICATION_LIMIT: Duration = Duration::from_secs(60);
/// How long the replica has to scan its disk for what is expired or deleted.
const SCAN_LIMIT: Duration = Duration::from_mins(30);
const BYTES_PER_MIB: f64 = 1024.0 * 1024.0;

/// The parts of this server that a purge needs.
#[derive(Clone)]
pub(crate) struct LocalPurge {
    pub(crate) inbox: InboxSender,
    /// Inspects and rewrites the database.
    pub(crate) store: Purger,
    pub(crate) search: SearchIndex,
    /// The attachments of messages.
    pub(crate) files: Files,
    /// The read positions that are not in the database yet.
    pub(crate) checkpoint_file: CheckpointFile,
}

impl LocalPurge {
    /// Expires the messages that are past their retention, and waits until the linked servers have
    /// all deletions known here. On success there is nothing to report, so the text is empty.
    pub(super) async fn prepare(&self) -> Outcome {
        self.request(Replica::apply_retention).await?;
        self.wait_for_scan(|replica| !replica.is_applying_retention()).await?;

        // `held` is the vector of all events that this server has now, including the deletions.
        let held = Arc::new(self.request(|replica, _| replica.broadcast().held()).await?);
        let limit = self.replication_limit().await?;
        let has_spread = {
            let held = held.clone();
            move |replica: &Replica| replica.servers_behind(&held).is_empty()
        };
        self.wait_until(limit, has_spread).await?;

        let behind = self.request(move |replica, _| replica.servers_behind(&held)).await?;
        if behind.is_empty() {
            return Ok(String::new());
        }

        Err(format!(
            "{} may not have received all deletions yet; try again after catch-up",
            join_names(&behind)
        ))
    }

    /// Erases the deleted messages with their attachments, and rewrites the database. If some text
    /// remains, the error first reports the rewrite and then says what remains.
    pub(super) async fn purge(&self) -> Outcome {
        let has_delayed_deletions =
            self.request(|replica, _| replica.has_delayed_deletions()).await?;
        let began = Instant::now();
        self.on_disk(|store| store.check_space()).await?;
        let is_all_erased = self.erase().await?;
        let attachment_deletion = self.files.delete_removed().await;
        let position_deletion = self.checkpoint_file.purge().await;

        let search = self.search.clone();
        let rewrite = move |store: &Purger| {
            let copy = store.begin()?;
            // The search index is purged after `begin`, so that it covers the same deletions as the
            // copy. It is purged before `finish`, which replaces the database with the copy and
            // records that no purge is needed any more.
            search.purge().map_err(PurgeError::Delete)?;
            copy.finish()
        };

        let PurgeSummary { bytes, pause } = self.on_disk(rewrite).await?;
        let report = format!(
            "purged in {:.1} s; the database has {:.1} MiB, and writes paused for {} ms",
            began.elapsed().as_secs_f64(),
            bytes as f64 / BYTES_PER_MIB,
            pause.as_millis()
        );

        let mut problems = Vec::new();
        if !is_all_erased {
            problems.push(
                "Some deleted text remains, because a majority of the servers has not stored its deletion yet; try \
                 again when they are reachable"
                    .to_owned(),
            );
        }

        if has_delayed_deletions {
            problems.push(
                "The messages of a deleted room remain, because a server that is away may have a private room with \
                 the same name; try again when all servers are reachable"
                    .to_owned(),
            );
        }

        if let Err(error) = attachment_deletion {
            problems.push(format!("The attachment of a deleted message remains, because {error}"));
        }

        if let Err(error) = position_deletion {
            problems.push(format!("Read positions of deleted users and rooms may remain: {error}"));
        }

        // A repair moves a damaged database aside, and it stays until its events are recovered.
        let damaged_databases = self.on_disk(|store| Ok(store.unrecovered())).await?;
        for damaged in damaged_databases {
            problems.push(format!(
                "{} may still hold deleted text. It was kept because it may also hold messages that no server has; \
                 delete it if you don't need them",
                damaged.display()
            ));
        }

        if problems.is_empty() {
            Ok(report)
        } else {
            Err(format!("{report}. {}", problems.join(". ")))
        }
    }

    /// How long to wait for the other servers of this cluster to store events.
    async fn replication_limit(&self) -> Result<Duration, String> {
        self.request(|replica, _| {
            if replica.members().has_sites() { SITE_REPLICATION_LIMIT } else { REPLICATION_LIMIT }
        })
        .await
    }

    /// Has the replica erase what is deleted or expired. Returns `false` if some text remains,
    /// because its deletion or expiry is not replicated yet.
    async fn erase(&self) -> Result<bool, String> {
        // Only replicated deletions can be erased. So first wait, for a limited time, until all
        // events that this server holds now are on its own disk and replicated.
        let held = Arc::new(self.request(|replica, _| replica.broadcast().held()).await?);
        let limit = self.replication_limit().await?;
        let can_start = {
            let held = held.clone();
            move |replica: &Replica| {
                // Without a quorum, waiting for replication would be in vain.
                let awaits_replication =
                    replica.has_quorum() && replica.broadcast().not_replicated(&held) > 0;
                replica.durable().covers_all(&held) && !awaits_replication
            }
        };
        self.wait_until(limit, can_start).await?;

        // Start erasing, and note whether all those events were replicated at that moment.
        let start_erasing = move |replica: &mut Replica, now| {
            replica.erase_now(now);
            replica.durable().covers_all(&held) && replica.broadcast().not_replicated(&held) == 0
        };
        let was_all_replicated = self.request(start_erasing).await?;
        self.wait_for_scan(|replica| !replica.is_erasing()).await?;
        if was_all_replicated {
            return Ok(true);
        }

        // Some events are not replicated. That matters only if expired or deleted messages still
        // wait to be erased.
        let has_expired = self.request(|replica, _| replica.has_pending_cutoffs()).await?;
        if has_expired {
            return Ok(false);
        }
        let has_deleted = self.on_disk(|store| Ok(store.has_queued_deletions()?)).await?;
        Ok(!has_deleted)
    }

    /// Resumes erasing the deleted messages that an earlier run or a restore has left on the disk.
    /// By itself, the replica would wait for its next retention check, which a server that restarts
    /// often never reaches.
    pub(super) async fn resume_erasing(&self) -> Result<(), String> {
        if self.on_disk(|store| Ok(store.has_queued_deletions()?)).await? {
            self.request(Replica::erase_now).await?;
        }
        Ok(())
    }

    /// Since when a purge has been needed, in Unix milliseconds. `None` if no file holds erased
    /// text.
    pub(super) async fn needed_since_ms(&self) -> Result<Option<u64>, String> {
        self.on_disk(|store| Ok(store.needed_since_ms()?)).await
    }

    /// Runs blocking work on the store. If the database is damaged, or its rewritten copy can't be
    /// swapped in, this also stops the server.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Purger) -> Result<T, PurgeError> + Send + 'static,
    ) -> Result<T, String> {
        let store = self.store.clone();
        // If the server runs as root, new files must still belong to the owner of the data folder.
        let run = move || as_owner_of(store.data_folder(), || work(&store));
        let joined = tokio::task::spawn_blocking(run).await;
        let result = joined.map_err(|panic| format!("internal error: {panic}"))?;

        if let Err(error) = &result {
            self.stop_if_fatal(error);
        }
        result.map_err(|error| error.to_string())
    }

    /// Tells the event loop about an error after which the database can no longer be used.
    fn stop_if_fatal(&self, error: &PurgeError) {
        match error {
            PurgeError::Read(StoreError::Corrupt(reason)) => {
                self.inbox.send(InboxEvent::Damaged(reason.clone()));
            }
            PurgeError::Swap(_) => self.inbox.send(InboxEvent::Fatal(error.to_string())),
            _ => {}
        }
    }

    /// Runs `call` on the replica, and returns its result.
    async fn request<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut Replica, Now) -> T + Send + 'static,
    ) -> Result<T, String> {
        self.inbox.request(call).await.ok_or_else(|| "the server is stopping".to_owned())
    }

    /// Polls the replica until `is_done` holds, and returns whether that happened within `limit`.
    async fn wait_until(
        &self,
        limit: Duration,
        is_done: impl Fn(&Replica) -> bool + Clone + Send + 'static,
    ) -> Result<bool, String> {
        let began = Instant::now();
        while began.elapsed() < limit {
            let is_done = is_done.clone();
            if self.request(move |replica, _| is_done(replica)).await? {
                return Ok(true);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(false)
    }

    /// Waits until `is_done` says that the replica has finished a scan of its disk. Fails after
    /// [`SCAN_LIMIT`].
    async fn wait_for_scan(&self, is_done: fn(&Replica) -> bool) -> Result<(), String> {
        if self.wait_until(SCAN_LIMIT, is_done).await? {
            return Ok(());
        }
        Err("erasing deleted messages is taking too long; check the server's log and disk"
            .to_owned())
    }
}

/// Joins server names with commas.
pub(super) fn join_names(servers: &[ServerName]) -> String {
    servers.iter().map(ServerName::as_str).collect::<Vec<_>>().join(", ")
}
