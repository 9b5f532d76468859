//! The task that executes purge requests and starts the daily purge, one at a time.

use std::time::{Duration, SystemTime};

use chatty_core::id::ServerName;
use chatty_runtime::system::wall_clock::unix_ms;
use tokio::time::{Instant, sleep, sleep_until};

use super::protocol::{Outcome, PurgeBoard, Request, Response, Step};
use super::steps::LocalPurge;

/// The time from the start until the first check, in which links come up.
const FIRST_CHECK: Duration = Duration::from_secs(3);
/// How often to check whether a purge is due.
const CHECK_INTERVAL: Duration = Duration::from_mins(1);
/// The time until a purge that failed or left deleted text is tried again.
const RETRY_INTERVAL: Duration = Duration::from_mins(30);
/// How long an announcement has to reach the other servers.
const ANNOUNCE_TIME: Duration = Duration::from_secs(1);
/// How long a due purge waits for those of other servers.
const POSTPONE_LIMIT: Duration = Duration::from_hours(1);

/// Runs until it is aborted. A purge starts once files have held erased text for `delay`.
pub(crate) async fn run(board: PurgeBoard, local: LocalPurge, delay: Duration) {
    let mut watch = board.watch();
    let mut worker = Worker { board, local, delay, postponed_since: None };
    let mut check_at = Instant::now() + FIRST_CHECK;
    loop {
        while let Some((from, request)) = worker.next_request() {
            worker.execute(from, request).await;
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

struct Worker {
    board: PurgeBoard,
    local: LocalPurge,
    delay: Duration,
    /// Since when a due purge has waited for other servers.
    postponed_since: Option<Instant>,
}

impl Worker {
    /// A request to this server that it has not answered, and its sender.
    fn next_request(&self) -> Option<(ServerName, Request)> {
        let responses = self.board.own().responses;
        self.board.servers().into_iter().find_map(|(from, status)| {
            let request = status?.request.filter(|request| request.server == self.board.me)?;
            let is_new = responses.get(&from).is_none_or(|response| response.id != request.id);
            is_new.then_some((from, request))
        })
    }

    async fn execute(&self, from: ServerName, request: Request) {
        let outcome = match request.step {
            Step::Prepare => self.local.prepare().await,
            Step::Purge => self.purge().await,
        };
        if let Err(error) = &outcome {
            tracing::warn!("purge requested on {from}: {error}");
        }

        let linked = self.board.servers();
        self.board.update(|status| {
            status.responses.retain(|server, _| linked.contains_key(server));
            status.responses.insert(from, Response { id: request.id, outcome });
        });
    }

    async fn purge(&self) -> Outcome {
        self.board.update(|status| status.is_purging = true);
        tracing::info!("purging");
        let outcome = self.local.purge().await.inspect(|done| tracing::info!("{done}"));
        self.board.update(|status| status.is_purging = false);
        outcome
    }

    /// Returns the time until the next check.
    async fn purge_if_due(&mut self) -> Result<Duration, String> {
        self.local.resume_erasing().await?;
        let now_ms = unix_ms(SystemTime::now());
        let since_ms = self.local.needed_since_ms().await?;
        if since_ms.is_some_and(|since_ms| is_due(since_ms, now_ms, self.delay)) {
            let waited = self.postponed_since.get_or_insert_with(Instant::now).elapsed();
            if waited < POSTPONE_LIMIT && !self.take_turn().await {
                return Ok(ANNOUNCE_TIME);
            }
            self.postponed_since = None;
            // A server that lags behind gets the deletions later, and then purges by itself.
            let _ = self.local.prepare().await;
            self.purge().await?;
        }
        self.postponed_since = None;
        Ok(CHECK_INTERVAL.min(self.delay))
    }

    /// Announces a purge unless another server is purging. Of two that announce one at the same
    /// time, the one with the smaller name goes first.
    async fn take_turn(&self) -> bool {
        if self.first_purging().is_some() {
            return false;
        }
        self.board.update(|status| status.is_purging = true);
        sleep(ANNOUNCE_TIME).await;
        let is_first = self.first_purging().as_ref() == Some(&self.board.me);
        self.board.update(|status| status.is_purging = is_first);
        is_first
    }

    fn first_purging(&self) -> Option<ServerName> {
        let mut servers = self.board.servers().into_iter();
        servers.find_map(|(name, status)| status?.is_purging.then_some(name))
    }
}

/// A time in the future means that the clock was set back, so the text's age is unknown.
fn is_due(since_ms: u64, now_ms: u64, delay: Duration) -> bool {
    let Some(age_ms) = now_ms.checked_sub(since_ms) else {
        return Duration::from_millis(since_ms - now_ms) > CHECK_INTERVAL;
    };
    Duration::from_millis(age_ms) >= delay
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
