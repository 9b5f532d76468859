//! The steps that one server takes for a purge, which removes deleted text from its files.
//!
//! [`LocalPurge::prepare`] makes sure that the linked servers know of every deletion.
//! [`LocalPurge::purge`] then has the replica erase the deleted events, and rewrites the database
//! so that no file still holds their text.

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
use crate::search::SearchIndex;

/// How often the replica's progress is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long other servers have to store what this one holds.
const REPLICATION_LIMIT: Duration = Duration::from_secs(15);
/// The same limit in a cluster with sites, which report what they have stored only in their pings.
const SITE_REPLICATION_LIMIT: Duration = Duration::from_secs(60);
/// How long the replica has to scan its disk for what is expired or deleted.
const SCAN_LIMIT: Duration = Duration::from_mins(30);

/// The parts of this server that a purge needs.
#[derive(Clone)]
pub(crate) struct LocalPurge {
    pub(crate) inbox: InboxSender,
    pub(crate) store: Purger,
    pub(crate) search: SearchIndex,
    pub(crate) files: Files,
}

impl LocalPurge {
    /// Applies retention, and waits until the linked servers have all deletions known here.
    pub(super) async fn prepare(&self) -> Outcome {
        self.request(Replica::apply_retention).await?;
        self.wait_for_scan(|replica| !replica.is_applying_retention()).await?;

        let held = Arc::new(self.request(|replica, _| replica.broadcast().held()).await?);
        let events = held.clone();
        let limit = self.replication_limit().await?;
        self.wait(limit, move |replica| replica.servers_behind(&events).is_empty()).await?;

        let behind = self.request(move |replica, _| replica.servers_behind(&held)).await?;
        if behind.is_empty() {
            return Ok(String::new());
        }

        Err(format!(
            "{} may not have received all deletions yet; try again after catch-up",
            list(&behind)
        ))
    }

    /// Erases what is deleted, with its attachments, and rewrites the database.
    pub(super) async fn purge(&self) -> Outcome {
        let began = Instant::now();
        self.on_disk(|store| store.check_space()).await?;
        let is_all_erased = self.erase().await?;
        let attachments_deleted = self.files.delete_removed().await;

        let search = self.search.clone();
        let rewrite = move |store: &Purger| {
            let copy = store.begin()?;
            // The index is purged after the copy has begun, so that both cover the same deletions.
            // It is purged before the copy replaces the database, because that step records that no
            // purge is needed any more.
            search.purge().map_err(PurgeError::Delete)?;
            copy.finish()
        };

        let PurgeSummary { bytes, pause } = self.on_disk(rewrite).await?;
        let done = format!(
            "purged in {:.1} s; the database has {:.1} MiB, and writes paused for {} ms",
            began.elapsed().as_secs_f64(),
            bytes as f64 / f64::from(1 << 20),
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

        if let Err(error) = attachments_deleted {
            problems.push(format!("The attachment of a deleted message remains, because {error}"));
        }

        for damaged in self.on_disk(|store| Ok(store.unrecovered())).await? {
            problems.push(format!(
                "{} may still hold deleted text. It was kept because it may also hold messages that no server has; \
                 delete it if you don't need them",
                damaged.display()
            ));
        }

        if problems.is_empty() { Ok(done) } else { Err(format!("{done}. {}", problems.join(". "))) }
    }

    async fn replication_limit(&self) -> Result<Duration, String> {
        self.request(|replica, _| {
            if replica.members().has_sites() { SITE_REPLICATION_LIMIT } else { REPLICATION_LIMIT }
        })
        .await
    }

    /// Has the replica erase what is deleted or expired. Returns whether that included all of it.
    async fn erase(&self) -> Result<bool, String> {
        let held = Arc::new(self.request(|replica, _| replica.broadcast().held()).await?);
        let events = held.clone();
        let limit = self.replication_limit().await?;
        self.wait(limit, move |replica| {
            // Without a quorum, waiting for replication would be in vain.
            let awaits_replication =
                replica.has_quorum() && replica.broadcast().not_replicated(&events) > 0;
            replica.durable().covers_all(&events) && !awaits_replication
        })
        .await?;

        let start_erasing = move |replica: &mut Replica, now| {
            replica.erase_now(now);
            replica.durable().covers_all(&held) && replica.broadcast().not_replicated(&held) == 0
        };
        let is_replicated = self.request(start_erasing).await?;
        self.wait_for_scan(|replica| !replica.is_erasing()).await?;
        if is_replicated {
            return Ok(true);
        }

        // Some events are not replicated. That matters only if something still waits to be erased.
        let has_cutoffs = self.request(|replica, _| replica.has_pending_cutoffs()).await?;
        Ok(!has_cutoffs && !self.on_disk(|store| Ok(store.has_queued_deletions()?)).await?)
    }

    /// Resumes erasing what an earlier run or a restore has queued. The replica would wait for its
    /// next retention check, which a server that restarts often never reaches.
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
        let run = move || as_owner_of(store.data_folder(), || work(&store));
        let done = tokio::task::spawn_blocking(run).await;
        let result = done.map_err(|panic| format!("internal error: {panic}"))?;

        result.map_err(|error| {
            self.stop_if_fatal(&error);
            error.to_string()
        })
    }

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

    /// Waits for a condition, and returns whether it was met in time.
    async fn wait(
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

    async fn wait_for_scan(&self, is_done: fn(&Replica) -> bool) -> Result<(), String> {
        if self.wait(SCAN_LIMIT, is_done).await? {
            return Ok(());
        }
        Err("erasing deleted messages is taking too long; check the server's log and disk"
            .to_owned())
    }
}

/// Server names, separated by commas.
pub(super) fn list(servers: &[ServerName]) -> String {
    servers.iter().map(ServerName::as_str).collect::<Vec<_>>().join(", ")
}
