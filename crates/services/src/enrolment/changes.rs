//! Executes a change of the roster for a caller, and reports its progress.
//!
//! The roster is the numbered list of the cluster's servers, and a `disk` is the ID of one of them.
//! The caller is an operator's command or a joining server, and receives [`Reply`] lines.
//!
//! The replica, which is the server's state machine, makes the change step by step. This module
//! polls it through its `inbox` until the change is done, refused or stalled.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use chatty_core::id::ServerId;
use chatty_core::node::membership::{Progress, RosterChange};
use chatty_core::node::setting_table::PUBLIC_NAME;
use chatty_core::replica::Replica;
use chatty_core::time::Now;
use chatty_core::types::audit::AuditAction;
use chatty_core::types::roster::StoredRoster;
use chatty_runtime::inbox::InboxSender;
use tokio::io::AsyncWrite;

use crate::control::Reply;
use crate::monitoring::is_about_space;

/// How often the replica is asked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The shortest interval between progress messages.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait while the progress stays the same. The cluster reverts a stalled change sooner
/// than this.
const STALL_LIMIT: Duration = Duration::from_secs(60);
/// How long a refusal must last before it is reported. Links need a moment to come up after a
/// restart or another change.
const REFUSAL_WAIT: Duration = Duration::from_millis(1500);

/// The error for when `inbox.request` returns `None`.
pub(crate) const STOPPING: &str = "the server is stopping";

/// The roster on this server's disk.
///
/// # Errors
/// The server has no roster or is stopping. The text says what to do.
pub(crate) async fn stored_roster(inbox: &InboxSender) -> Result<Arc<StoredRoster>, String> {
    let stored = inbox.request(|replica, _| replica.membership().saved().cloned()).await;
    stored.ok_or(STOPPING)?.ok_or_else(|| {
        "this cluster has a fixed server list; convert it once with `chatty-server adopt`".into()
    })
}

/// Waits until this server has a link to a member, or, if `is_linked` is false, until it has none.
/// Returns whether that happened within `limit`.
pub(crate) async fn await_link(
    inbox: &InboxSender,
    disk: ServerId,
    is_linked: bool,
    limit: Duration,
) -> bool {
    let is_reached = || async move {
        let current = inbox.request(move |replica, _| replica.membership().is_linked(disk));
        current.await == Some(is_linked)
    };
    poll_until(limit, is_reached).await
}

/// Asks until the answer is `true` or `limit` has passed, and returns the last answer. The first
/// answer is awaited even if `limit` is zero, so that a busy server is not taken for a "no".
async fn poll_until<F: Future<Output = bool>>(limit: Duration, ask: impl Fn() -> F) -> bool {
    /// How long the event loop may take to answer, if `limit` is shorter.
    const ANSWER_WAIT: Duration = Duration::from_secs(5);

    let deadline = tokio::time::Instant::now() + limit;
    let reached = async {
        while !ask().await {
            if tokio::time::Instant::now() >= deadline {
                return false;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        true
    };
    tokio::time::timeout(limit.max(ANSWER_WAIT), reached).await.unwrap_or(false)
}

/// Makes a change, records it in the audit log, and writes progress messages to `caller`.
///
/// # Errors
/// The change was refused or made no progress, or the caller is gone.
pub(crate) async fn apply(
    inbox: &InboxSender,
    change: RosterChange,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<(), String> {
    // The closure is cloned for each poll, so its state is shared through `Arc`s.
    let change = Arc::new(change);
    let has_started = Arc::new(AtomicBool::new(false));
    follow(inbox, caller, move |replica, now| {
        let progress = replica.change_roster(now, &change);

        // A change is audited when it is done, but a removal when it starts: a server that has
        // removed itself can't write a record afterwards. A change that is done at the first poll
        // is not audited.
        let is_removal = matches!(*change, RosterChange::Remove(_));
        let is_record_due = match progress {
            Progress::Working(_) => {
                let had_started = has_started.swap(true, Ordering::Relaxed);
                is_removal && !had_started
            }
            Progress::Done => has_started.load(Ordering::Relaxed) && !is_removal,
            Progress::Refused(_) => false,
        };
        if is_record_due {
            audit(replica, now, &change);
        }
        progress
    })
    .await
}

/// Records a change in the audit log.
fn audit(replica: &mut Replica, now: Now, change: &RosterChange) {
    // The key in a `SetAddress` may be derived from a disk. `member_with_key` accepts both kinds.
    let name_of = |key: &ServerId| {
        let member = replica
            .membership()
            .saved()
            .and_then(|stored| stored.view.roster.member_with_key(*key));
        member.map(|member| member.name.to_string()).unwrap_or_default()
    };

    let (action, detail) = match change {
        RosterChange::Add(candidate) => (AuditAction::ServerAdded, name_of(&candidate.disk)),
        RosterChange::Remove(disk) => (AuditAction::ServerRemovalStarted, name_of(disk)),
        RosterChange::SetAddress(disk, _) | RosterChange::SetSite(disk, _) => {
            (AuditAction::ServerMoved, name_of(disk))
        }
        RosterChange::RevokeLinks(_) => (AuditAction::JoinLinksRevoked, String::new()),
        RosterChange::SetPublicName(_) => (AuditAction::SettingChanged, PUBLIC_NAME.key.to_owned()),
        RosterChange::Recover { .. } => (AuditAction::ClusterRecovered, String::new()),
    };
    replica.audit(now, action, &detail);
}

/// Runs `step` on the replica again and again until it returns [`Progress::Done`], and writes its
/// progress to `caller`.
///
/// # Errors
/// As for [`apply`].
pub(crate) async fn follow(
    inbox: &InboxSender,
    caller: &mut (impl AsyncWrite + Unpin),
    step: impl Fn(&mut Replica, Now) -> Progress + Clone + Send + 'static,
) -> Result<(), String> {
    // The latest result of `step`, and since when it has been the same. The first poll replaces
    // this initial value.
    let mut progress = Progress::Done;
    let mut progress_since = Instant::now();
    // The last message that the caller got, and when.
    let mut reported = String::new();
    let mut reported_at = Instant::now();

    loop {
        let mut polled = inbox.request(step.clone()).await.ok_or(STOPPING)?;
        if let Progress::Working(message) = &mut polled {
            append_space_problem(inbox, message).await;
        }
        if polled != progress {
            progress = polled;
            progress_since = Instant::now();
        }

        match &progress {
            Progress::Done => return Ok(()),
            Progress::Refused(reason) => {
                if progress_since.elapsed() >= REFUSAL_WAIT {
                    return Err(reason.clone());
                }
            }
            Progress::Working(message) => {
                if progress_since.elapsed() >= STALL_LIMIT {
                    return Err(format!(
                        "no progress for a minute ({message}). It may still happen: check with \
                         `chatty health`, and repeat this command"
                    ));
                }
                if *message != reported && reported_at.elapsed() >= REPORT_INTERVAL {
                    reported = message.clone();
                    reported_at = Instant::now();
                    let reply = Reply::Progress(message.clone());
                    reply.send(caller).await.map_err(|error| error.to_string())?;
                }
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Appends this server's problem with disk space, if it has one, to a progress message.
async fn append_space_problem(inbox: &InboxSender, message: &mut String) {
    let problems = inbox.request(|replica, _| replica.problems()).await.unwrap_or_default();
    if let Some(problem) = problems.iter().find(|problem| is_about_space(problem)) {
        *message = format!("{message}. {} {}", problem.summary, problem.action);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn slow_first_answer_counts_even_without_time_to_wait() {
        for answer in [true, false] {
            let ask = || async move {
                tokio::time::sleep(Duration::from_millis(10)).await;
                answer
            };
            assert_eq!(poll_until(Duration::ZERO, ask).await, answer);
        }
    }
}
