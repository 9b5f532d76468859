//! Progress notices on standard error while a command waits for a server.

use std::future::Future;
use std::time::Duration;

use chatty_client::{Chat, Cluster, ConnectError, Events, Options};
use chatty_protocol::types::secret::Secret;
use tokio::time::timeout;

use crate::output::printer;

/// Shorter waits are not reported.
const NOTICE_AFTER: Duration = Duration::from_secs(2);

/// Starts a session. Each time that no server answers, this is reported once, with the reason.
///
/// # Errors
/// See [`Chat::start`].
pub async fn start(cluster: &Cluster, options: Options) -> Result<(Chat, Events), ConnectError> {
    start_watched(Chat::start(cluster, options)).await
}

/// Like [`start`], for a session that no user reads: see [`Chat::start_unattended`].
///
/// # Errors
/// See [`Chat::start`].
pub async fn start_unattended(
    cluster: &Cluster,
    options: Options,
) -> Result<(Chat, Events), ConnectError> {
    start_watched(Chat::start_unattended(cluster, options)).await
}

/// Like [`start`], for a user with a link: see [`Chat::start_invited`].
///
/// # Errors
/// See [`Chat::start`].
pub async fn start_invited(
    cluster: &Cluster,
    options: Options,
    secret: Secret,
) -> Result<(Chat, Events), ConnectError> {
    start_watched(Chat::start_invited(cluster, options, secret)).await
}

async fn start_watched(
    starting: impl Future<Output = Result<(Chat, Events), ConnectError>>,
) -> Result<(Chat, Events), ConnectError> {
    let other = "another chatty is creating this account: waiting until it has reached a server";
    let (chat, events) = with_notice(other, starting).await?;
    tokio::spawn(watch(chat.clone()));
    Ok((chat, events))
}

/// Awaits a future, and prints `what` if it takes long.
pub async fn with_notice<T>(what: &str, wait: impl Future<Output = T>) -> T {
    tokio::pin!(wait);
    if let Ok(done) = timeout(NOTICE_AFTER, &mut wait).await {
        return done;
    }
    printer::note(what);
    wait.await
}

async fn watch(chat: Chat) {
    loop {
        let mut waits = timeout(NOTICE_AFTER, chat.attached()).await.is_err();
        if waits && chat.troubles().is_empty() {
            // A server is answering, but first fetches what this account has seen elsewhere.
            waits = timeout(NOTICE_AFTER, chat.attached()).await.is_err();
        }

        if waits {
            printer::note(&format!("no server of the cluster answers yet{}", chat.troubles()));
            // `attached` times out sooner than a session that was attached before gives up.
            while matches!(chat.attached().await, Err(ConnectError::NoServer(_))) {}
        }

        if chat.state().ended.is_some() {
            return;
        }
        chat.lost().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn with_notice_returns_the_result() {
        assert_eq!(with_notice("never said", async { 1 }).await, 1);
    }
}
