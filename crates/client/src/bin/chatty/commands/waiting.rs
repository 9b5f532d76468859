//! Tells the user on standard error why a command is taking long.
//!
//! The `start` functions wrap those of [`Chat`]. They add a background task that prints a notice
//! whenever the session is without a server for more than a moment. [`with_notice`] prints a notice
//! for any other slow future.

use std::future::Future;
use std::time::Duration;

use chatty_client::{Chat, Cluster, ConnectError, Events, Options};
use chatty_protocol::types::secret::Secret;
use tokio::time::timeout;

use crate::output::printer;

/// Shorter waits are not reported.
const NOTICE_AFTER: Duration = Duration::from_secs(2);

/// Starts a session, and prints one notice, with the reason, for each period without a server.
///
/// # Errors
/// See [`Chat::start`].
pub async fn start(cluster: &Cluster, options: Options) -> Result<(Chat, Events), ConnectError> {
    start_with_notices(Chat::start(cluster, options)).await
}

/// Like [`start`], for a program whose output no user reads: see
/// [`Chat::start_unattended`].
///
/// # Errors
/// See [`Chat::start`].
pub async fn start_unattended(
    cluster: &Cluster,
    options: Options,
) -> Result<(Chat, Events), ConnectError> {
    start_with_notices(Chat::start_unattended(cluster, options)).await
}

/// Like [`start`], for a user who has the secret of a link: see [`Chat::start_invited`].
///
/// # Errors
/// See [`Chat::start`].
pub async fn start_invited(
    cluster: &Cluster,
    options: Options,
    secret: Secret,
) -> Result<(Chat, Events), ConnectError> {
    start_with_notices(Chat::start_invited(cluster, options, secret)).await
}

/// Waits for a session to start, and spawns the task that reports its outages.
async fn start_with_notices(
    starting: impl Future<Output = Result<(Chat, Events), ConnectError>>,
) -> Result<(Chat, Events), ConnectError> {
    // Starting needs no server. It only takes long if another process is creating the account.
    let notice = "another chatty is creating this account: waiting until it has reached a server";
    let (chat, events) = with_notice(notice, starting).await?;
    tokio::spawn(report_outages(chat.clone()));
    Ok((chat, events))
}

/// Awaits a future, and prints `notice` if that takes long.
pub async fn with_notice<T>(notice: &str, future: impl Future<Output = T>) -> T {
    tokio::pin!(future);
    if let Ok(output) = timeout(NOTICE_AFTER, &mut future).await {
        return output;
    }
    printer::note(notice);
    future.await
}

/// Prints a notice each time that the session is slow to attach. Returns when the session ends.
async fn report_outages(chat: Chat) {
    loop {
        let mut is_slow = timeout(NOTICE_AFTER, chat.attached()).await.is_err();
        // `troubles` describes the servers' connection errors. Without any, a server is answering
        // but first fetches what this account has seen elsewhere, so give it more time.
        if is_slow && chat.troubles().is_empty() {
            is_slow = timeout(NOTICE_AFTER, chat.attached()).await.is_err();
        }

        if is_slow {
            printer::note(&format!("no server of the cluster answers yet{}", chat.troubles()));
            // Wait for the outage to end. `attached` can time out while the session keeps trying.
            while matches!(chat.attached().await, Err(ConnectError::NoServer(_))) {}
        }

        if chat.state().ended.is_some() {
            return;
        }
        // Wait for the next outage.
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
