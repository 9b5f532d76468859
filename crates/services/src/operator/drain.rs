//! Drains a server, so that it can stop without losing anything.
//!
//! Its clients move away, all local data reaches the disk of every linked server and of a majority
//! of voters, and then the server stops. If the operator's connection closes first, the drain is
//! cancelled and the server accepts clients again.

use std::time::{Duration, Instant};

use chatty_core::replica::DrainStatus;
use chatty_runtime::inbox::{InboxEvent, InboxSender, ReplicaRequest};

use super::ControlConnection;
use crate::control::{OnTimeout, Reply};

/// How often the progress is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Cancels the drain on drop, unless the server is about to stop.
struct Draining<'a> {
    inbox: &'a InboxSender,
    is_stopping: bool,
}

impl Drop for Draining<'_> {
    fn drop(&mut self) {
        if !self.is_stopping {
            tracing::warn!("drain cancelled: accepting clients again");
            self.inbox.send(InboxEvent::Request(ReplicaRequest::Resume));
        }
    }
}

/// Drains the server, reporting progress to the operator.
pub(super) async fn drain(
    link: &mut ControlConnection,
    inbox: &InboxSender,
    limit: Duration,
    on_timeout: OnTimeout,
) -> std::io::Result<()> {
    let began = Instant::now();
    tracing::info!("draining");
    inbox.send(InboxEvent::Request(ReplicaRequest::Drain));

    let mut draining = Draining { inbox, is_stopping: false };
    let mut last_reported = String::new();
    loop {
        let Some(state) = inbox.request(|replica, _| replica.drain()).await else {
            return link.reply(&Reply::Error("the server is stopping".into())).await;
        };
        if state.is_done() {
            draining.is_stopping = true;
            inbox.send(InboxEvent::Stop);
            return link.reply(&Reply::Done(describe_done(&state))).await;
        }

        let left = describe_pending(&state);
        if began.elapsed() >= limit {
            let what = format!("not drained in {} s: {left}", limit.as_secs_f64());
            if on_timeout == OnTimeout::Stop {
                draining.is_stopping = true;
                tracing::warn!("{what}; stopping anyway");
                inbox.send(InboxEvent::Stop);
                return link.reply(&Reply::Done(what)).await;
            }

            drop(draining);
            let reason = format!(
                "{what}; the server keeps running and accepts clients again (--force stops it anyway)"
            );
            return link.reply(&Reply::Error(reason)).await;
        }

        if left != last_reported {
            link.reply(&Reply::Progress(left.clone())).await?;
            tracing::info!("draining: {left}");
            last_reported = left;
        }

        tokio::select! {
            () = tokio::time::sleep(POLL_INTERVAL) => {}
            () = link.closed() => return Ok(()),
        }
    }
}

/// Stops the server once it is drained, or when `limit` has passed. With a limit of zero, the
/// server stops without draining.
pub(crate) async fn stop_after_drain(inbox: InboxSender, limit: Duration) {
    if !limit.is_zero() {
        let began = Instant::now();
        inbox.send(InboxEvent::Request(ReplicaRequest::Drain));
        while let Some(state) = inbox.request(|replica, _| replica.drain()).await {
            if state.is_done() {
                tracing::info!("drained: {}", describe_done(&state));
                break;
            }
            if began.elapsed() >= limit {
                tracing::warn!("not drained: {}; stopping anyway", describe_pending(&state));
                break;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    inbox.send(InboxEvent::Stop);
}

fn describe_pending(state: &DrainStatus) -> String {
    let mut parts = Vec::new();
    match state.sessions {
        0 => {}
        1 => parts.push("1 client is still connected".to_owned()),
        sessions => parts.push(format!("{sessions} clients are still connected")),
    }

    let kinds = [
        ("event", &state.missing, state.not_replicated),
        ("file", &state.missing_files, state.files_not_replicated),
    ];

    for (kind, missing, not_replicated) in kinds {
        let are = |count: u64| match count {
            1 => format!("1 {kind} is"),
            _ => format!("{count} {kind}s are"),
        };
        for (server_name, count) in missing {
            parts.push(format!("{} not on the disk of {server_name} yet", are(*count)));
        }

        if not_replicated > 0 {
            let away = describe_unreachable(state);
            parts.push(format!(
                "{} not stored by a majority of voters yet{away}",
                are(not_replicated)
            ));
        }
    }
    parts.join(", ")
}

fn describe_done(state: &DrainStatus) -> String {
    let all = "no clients are left, and all its data is stored by a majority of voters and by every linked server";
    format!("{all}{}", describe_unreachable(state))
}

fn describe_unreachable(state: &DrainStatus) -> String {
    if state.unreachable.is_empty() {
        return String::new();
    }
    let names: Vec<_> = state.unreachable.iter().map(ToString::to_string).collect();
    format!(" (not linked: {})", names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::id::ServerName;

    #[test]
    fn pending_work_is_described() {
        let server_name = |name: &str| ServerName::new(name).unwrap();
        let state = DrainStatus {
            sessions: 2,
            missing: vec![(server_name("s2"), 7)],
            not_replicated: 1,
            missing_files: vec![(server_name("s2"), 1)],
            files_not_replicated: 2,
            unreachable: vec![server_name("s3")],
        };
        assert!(!state.is_done());
        assert_eq!(
            describe_pending(&state),
            "2 clients are still connected, 7 events are not on the disk of s2 yet, 1 event is not stored by \
             a majority of voters yet (not linked: s3), 1 file is not on the disk of s2 yet, 2 files are not \
             stored by a majority of voters yet (not linked: s3)"
        );
        assert!(describe_done(&state).ends_with("every linked server (not linked: s3)"));
    }
}
