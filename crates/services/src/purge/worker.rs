//! Each server's task for purges, which remove deleted text from its files. The task does two
//! things, never at the same time:
//!
//! - It executes the requests that `chatty-server purge` makes, on this server or a linked one.
//! - It starts a *scheduled* purge once the files have held erased text for a configured delay.
//!
//! The servers communicate through the [`PurgeBoard`], on which each announces its requests, its
//! responses and whether it is purging. A purge briefly pauses writes, so a scheduled one waits
//! while another server is purging.

use std::time::{Duration, SystemTime};

use chatty_core::id::ServerName;
use chatty_runtime::system::wall_clock::unix_ms;
use tokio::time::{Instant, sleep, sleep_until};

use super::protocol::{Outcome, PurgeBoard, Request, Response, Step};
use super::steps::LocalPurge;

/// The time until the first check whether a purge is due. It lets the links come up.
const FIRST_CHECK_DELAY: Duration = Duration::from_secs(3);
/// How often to check whether a purge is due.
const CHECK_INTERVAL: Duration = Duration::from_mins(1);
/// The time until a purge that failed or left deleted text is tried again.
const RETRY_INTERVAL: Duration = Duration::from_mins(30);
/// How long an announcement has to reach the other servers.
const ANNOUNCE_TIME: Duration = Duration::from_secs(1);
/// How long a due purge waits for those of other servers.
const POSTPONE_LIMIT: Duration = Duration::from_hours(1);

/// Runs the task until it is aborted. A scheduled purge starts once the files have held erased
/// text for `delay`.
pub(crate) async fn run(board: PurgeBoard, local: LocalPurge, delay: Duration) {
    let mut watch = board.watch();
    let mut worker = Worker { board, local, delay, postponed_since: None };
    let mut check_at = Instant::now() + FIRST_CHECK_DELAY;
    loop {
        while let Some((requester, request)) = worker.next_request() {
            worker.execute(requester, request).await;
        }

        tokio::select! {
            () = watch.changed() => {}
            () = sleep_until(check_at) => {
                let wait = worker.purge_if_due().await.unwrap_or_else(|error| {
                    tracing::warn!("scheduled purge: {error}");
                    RETRY_INTERVAL.min(delay)
                });
                check_at = Instant::now() + wait;
            }
        }
    }
}

/// The state of the purge task.
struct Worker {
    board: PurgeBoard,
    /// Executes the steps of a purge on this server.
    local: LocalPurge,
    /// How long the files may hold erased text before a purge is due.
    delay: Duration,
    /// Since when a due purge has waited for other servers, or `None` if none is waiting.
    postponed_since: Option<Instant>,
}

impl Worker {
    /// Finds a request to this server that it has not answered yet. Returns the name of the
    /// requesting server, and the request.
    fn next_request(&self) -> Option<(ServerName, Request)> {
        let responses = self.board.own_status().responses;
        self.board.statuses().into_iter().find_map(|(requester, status)| {
            let request = status?.request.filter(|request| request.server == self.board.me)?;
            let is_new = responses.get(&requester).is_none_or(|response| response.id != request.id);
            is_new.then_some((requester, request))
        })
    }

    /// Executes a request, and announces the response.
    async fn execute(&self, requester: ServerName, request: Request) {
        let outcome = match request.step {
            Step::Prepare => self.local.prepare().await,
            Step::Purge => self.purge().await,
        };
        if let Err(error) = &outcome {
            tracing::warn!("purge requested on {requester}: {error}");
        }

        // Responses to servers that are no longer linked are dropped.
        let linked = self.board.statuses();
        self.board.update(|status| {
            status.responses.retain(|server, _| linked.contains_key(server));
            status.responses.insert(requester, Response { id: request.id, outcome });
        });
    }

    /// Purges this server, whose status meanwhile says that it is purging.
    async fn purge(&self) -> Outcome {
        self.board.update(|status| status.is_purging = true);
        tracing::info!("purging");
        let outcome = self.local.purge().await.inspect(|done| tracing::info!("{done}"));
        self.board.update(|status| status.is_purging = false);
        outcome
    }

    /// Runs a scheduled purge, if one is due and it is this server's turn. Returns the time until
    /// the next check.
    async fn purge_if_due(&mut self) -> Result<Duration, String> {
        self.local.resume_erasing().await?;

        let now_ms = unix_ms(SystemTime::now());
        let needed_since_ms = self.local.needed_since_ms().await?;
        if needed_since_ms.is_some_and(|since_ms| is_due(since_ms, now_ms, self.delay)) {
            // After `POSTPONE_LIMIT`, this server purges even if another one is purging too.
            let waited = self.postponed_since.get_or_insert_with(Instant::now).elapsed();
            if waited < POSTPONE_LIMIT {
                let has_turn = self.try_take_turn().await;
                if !has_turn {
                    return Ok(ANNOUNCE_TIME);
                }
            }

            // This is reset before the purge too, because a failed purge returns early.
            self.postponed_since = None;

            // The preparation fails if another server lags behind. That is no reason to stop: it
            // gets the deletions later, and then purges by itself.
            let _ = self.local.prepare().await;
            self.purge().await?;
        }

        self.postponed_since = None;
        Ok(CHECK_INTERVAL.min(self.delay))
    }

    /// Announces a purge unless another server is purging, and returns whether this server may go
    /// ahead. Of two servers that announce one at the same time, the one whose name sorts first
    /// goes ahead, and the other takes its announcement back.
    async fn try_take_turn(&self) -> bool {
        if self.first_purging_server().is_some() {
            return false;
        }

        self.board.update(|status| status.is_purging = true);
        sleep(ANNOUNCE_TIME).await;

        let is_first = self.first_purging_server().as_ref() == Some(&self.board.me);
        self.board.update(|status| status.is_purging = is_first);
        is_first
    }

    /// The alphabetically first of the servers that are purging or about to, including this one.
    fn first_purging_server(&self) -> Option<ServerName> {
        let mut statuses = self.board.statuses().into_iter();
        statuses.find_map(|(name, status)| status?.is_purging.then_some(name))
    }
}

/// Whether a purge is due, if the files have held erased text since `since_ms`. Both times are Unix
/// milliseconds.
fn is_due(since_ms: u64, now_ms: u64, delay: Duration) -> bool {
    if since_ms > now_ms {
        // The clock was set back, so the text's age is unknown. Purge, unless the step was small.
        return Duration::from_millis(since_ms - now_ms) > CHECK_INTERVAL;
    }
    Duration::from_millis(now_ms - since_ms) >= delay
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn purge_is_due_after_the_delay_or_when_the_clock_was_set_back() {
        let hour = 3_600_000;
        let since = 1_700_000_000_000;
        let is_due = |now_ms| is_due(since, now_ms, Duration::from_hours(20));
        assert!(!is_due(since) && !is_due(since + 20 * hour - 1) && !is_due(since - 5));
        assert!(is_due(since + 20 * hour) && is_due(since - hour));
    }
}
