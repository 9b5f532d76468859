//! Drains a server, so that it can stop without losing anything.
//!
//! In a *drain*, the server moves its clients away, and waits until its events and files are on the
//! disks of every linked server and of a majority of the voters. The replica does that work. This
//! module starts it, polls its [`DrainStatus`], and stops the server at the end.
//!
//! [`drain`] executes the operator's command, and reports the progress to them. If they disconnect,
//! the drain is cancelled and the server accepts clients again. [`stop_after_drain`] is used when a
//! signal asks the server to stop. It only logs, and always stops the server.

use std::time::{Duration, Instant};

use chatty_core::replica::DrainStatus;
use chatty_runtime::inbox::{InboxEvent, InboxSender, ReplicaRequest};

use super::ControlConnection;
use crate::control::{OnTimeout, Reply};

/// How often the progress is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Cancels the drain on drop, unless the server is about to stop.
struct DrainGuard<'a> {
    inbox: &'a InboxSender,
    is_stopping: bool,
}

impl Drop for DrainGuard<'_> {
    fn drop(&mut self) {
        if !self.is_stopping {
            tracing::warn!("drain cancelled: accepting clients again");
            self.inbox.send(InboxEvent::Request(ReplicaRequest::Resume));
        }
    }
}

/// Drains and stops the server, and reports the progress to the operator. If the drain takes longer
/// than `limit`, `on_timeout` decides whether the server stops anyway or keeps running.
pub(super) async fn drain(
    connection: &mut ControlConnection,
    inbox: &InboxSender,
    limit: Duration,
    on_timeout: OnTimeout,
) -> std::io::Result<()> {
    let began = Instant::now();
    tracing::info!("draining");
    inbox.send(InboxEvent::Request(ReplicaRequest::Drain));

    let mut guard = DrainGuard { inbox, is_stopping: false };
    let mut last_reported = String::new();
    loop {
        // `Replica::drain` only reports the status.
        let Some(status) = inbox.request(|replica, _| replica.drain()).await else {
            return connection.reply(&Reply::Error("the server is stopping".into())).await;
        };
        if status.is_done() {
            guard.is_stopping = true;
            inbox.send(InboxEvent::Stop);
            return connection.reply(&Reply::Done(describe_done(&status))).await;
        }

        let pending = describe_pending(&status);
        if began.elapsed() >= limit {
            let report = format!("not drained in {} s: {pending}", limit.as_secs_f64());
            if on_timeout == OnTimeout::Stop {
                guard.is_stopping = true;
                tracing::warn!("{report}; stopping anyway");
                inbox.send(InboxEvent::Stop);
                return connection.reply(&Reply::Done(report)).await;
            }

            // Cancel the drain before the reply says so.
            drop(guard);
            let reason = format!(
                "{report}; the server keeps running and accepts clients again (--force stops it anyway)"
            );
            return connection.reply(&Reply::Error(reason)).await;
        }

        if pending != last_reported {
            connection.reply(&Reply::Progress(pending.clone())).await?;
            tracing::info!("draining: {pending}");
            last_reported = pending;
        }

        tokio::select! {
            () = tokio::time::sleep(POLL_INTERVAL) => {}
            // Returning drops the guard, which cancels the drain.
            () = connection.closed() => return Ok(()),
        }
    }
}

/// Stops the server once it is drained, or when `limit` has passed. With a limit of zero, the
/// server stops without draining.
pub(crate) async fn stop_after_drain(inbox: InboxSender, limit: Duration) {
    if !limit.is_zero() {
        let began = Instant::now();
        inbox.send(InboxEvent::Request(ReplicaRequest::Drain));
        while let Some(status) = inbox.request(|replica, _| replica.drain()).await {
            if status.is_done() {
                tracing::info!("drained: {}", describe_done(&status));
                break;
            }
            if began.elapsed() >= limit {
                tracing::warn!("not drained: {}; stopping anyway", describe_pending(&status));
                break;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    inbox.send(InboxEvent::Stop);
}

/// Lists what a drain is still waiting for.
fn describe_pending(status: &DrainStatus) -> String {
    let mut parts = Vec::new();
    match status.sessions {
        0 => {}
        1 => parts.push("1 client is still connected".to_owned()),
        sessions => parts.push(format!("{sessions} clients are still connected")),
    }

    // Events and files are described alike. `missing` has a count for each linked server that lacks
    // some, and `not_replicated` counts those that are not on a majority of the voters' disks.
    for (noun, missing, not_replicated) in [
        ("event", &status.missing, status.not_replicated),
        ("file", &status.missing_files, status.files_not_replicated),
    ] {
        for (server_name, count) in missing {
            let subject = count_with_verb(*count, noun);
            parts.push(format!("{subject} not on the disk of {server_name} yet"));
        }

        if not_replicated > 0 {
            let subject = count_with_verb(not_replicated, noun);
            let unreachable = describe_unreachable(status);
            parts.push(format!("{subject} not stored by a majority of voters yet{unreachable}"));
        }
    }
    parts.join(", ")
}

/// Returns the start of a sentence, such as "1 file is" or "7 files are".
fn count_with_verb(count: u64, noun: &str) -> String {
    match count {
        1 => format!("1 {noun} is"),
        _ => format!("{count} {noun}s are"),
    }
}

/// Describes a finished drain.
fn describe_done(status: &DrainStatus) -> String {
    let summary = "no clients are left, and all its data is stored by a majority of voters and by \
                   every linked server";
    format!("{summary}{}", describe_unreachable(status))
}

/// Returns a suffix such as " (not linked: s3)", or an empty text if all servers are linked.
fn describe_unreachable(status: &DrainStatus) -> String {
    if status.unreachable.is_empty() {
        return String::new();
    }
    let names: Vec<_> = status.unreachable.iter().map(ToString::to_string).collect();
    format!(" (not linked: {})", names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::id::ServerName;

    #[test]
    fn pending_work_is_described() {
        let server_name = |name: &str| ServerName::new(name).unwrap();
        let status = DrainStatus {
            sessions: 2,
            missing: vec![(server_name("s2"), 7)],
            not_replicated: 1,
            missing_files: vec![(server_name("s2"), 1)],
            files_not_replicated: 2,
            unreachable: vec![server_name("s3")],
        };
        assert!(!status.is_done());
        assert_eq!(
            describe_pending(&status),
            "2 clients are still connected, 7 events are not on the disk of s2 yet, 1 event is not stored by \
             a majority of voters yet (not linked: s3), 1 file is not on the disk of s2 yet, 2 files are not \
             stored by a majority of voters yet (not linked: s3)"
        );
        assert!(describe_done(&status).ends_with("every linked server (not linked: s3)"));
    }
}
