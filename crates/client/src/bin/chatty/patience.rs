//! What a command says on standard error while it waits for a server.

use std::future::Future;
use std::time::Duration;

use chatty_client::{Chat, Cluster, ConnectError, Events, Options};
use chatty_core::types::secret::Secret;
use tokio::time::timeout;

use crate::out;

/// Nobody is told of a wait that is shorter.
const QUIET: Duration = Duration::from_secs(2);

/// Begins a session. From then on it is told, once each time, that no server answers, and why.
///
/// # Errors
/// See [`Chat::start`].
pub async fn start(cluster: &Cluster, options: Options) -> Result<(Chat, Events), ConnectError> {
    begin(Chat::start(cluster, options)).await
}

/// The same for a session that no person reads: see [`Chat::start_unattended`].
///
/// # Errors
/// See [`Chat::start`].
pub async fn start_unattended(
    cluster: &Cluster,
    options: Options,
) -> Result<(Chat, Events), ConnectError> {
    begin(Chat::start_unattended(cluster, options)).await
}

/// The same for somebody with a link: see [`Chat::start_invited`].
///
/// # Errors
/// See [`Chat::start`].
pub async fn start_invited(
    cluster: &Cluster,
    options: Options,
    secret: Secret,
) -> Result<(Chat, Events), ConnectError> {
    begin(Chat::start_invited(cluster, options, secret)).await
}

async fn begin(
    starting: impl Future<Output = Result<(Chat, Events), ConnectError>>,
) -> Result<(Chat, Events), ConnectError> {
    let other = "another chatty is creating this account: waiting until it has reached a server";
    let (chat, events) = or_say(other, starting).await?;
    tokio::spawn(watch(chat.clone()));
    Ok((chat, events))
}

/// Waits for something, and says what if it takes long.
pub async fn or_say<T>(what: &str, wait: impl Future<Output = T>) -> T {
    tokio::pin!(wait);
    if let Ok(done) = timeout(QUIET, &mut wait).await {
        return done;
    }
    out::note(what);
    wait.await
}

async fn watch(chat: Chat) {
    loop {
        let mut waits = timeout(QUIET, chat.attached()).await.is_err();
        if waits && chat.troubles().is_empty() {
            // Somebody answers, and first fetches what this account has seen elsewhere.
            waits = timeout(QUIET, chat.attached()).await.is_err();
        }
        if waits {
            out::note(&format!("no server of the cluster answers yet{}", chat.troubles()));
            // Its patience ends before that of a session that was attached before.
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
    async fn what_is_waited_for_comes_whether_it_takes_long_or_not() {
        assert_eq!(or_say("never said", async { 1 }).await, 1);
    }
}
