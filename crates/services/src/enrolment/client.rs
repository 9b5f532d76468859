//! The calling side of the enrolment protocol.

use std::time::Duration;

use chatty_net::{Connection, DialError, Endpoint, Fingerprint, Trust};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};

use super::Request;
use crate::control::Reply;

/// How long a server has to complete the handshake.
pub(super) const DIAL_LIMIT: Duration = Duration::from_secs(4);
/// The longest reply, in bytes. It may hold a full roster.
const REPLY_BYTES: u64 = 1024 * 1024;

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The server refused, for this reason.
    #[error("{0}")]
    Refused(String),
    /// The server could not be reached. Another one may work.
    #[error(transparent)]
    Dial(#[from] DialError),
    /// The connection failed. Another server may work.
    #[error("{0}")]
    Interrupted(String),
}

fn interrupted(error: impl std::fmt::Display) -> CallError {
    CallError::Interrupted(format!("the connection was interrupted: {error}"))
}

/// Sends a request to the server at `address` and returns its final reply. `report` receives progress
/// messages.
pub fn call(
    address: &str,
    authority: Fingerprint,
    request: &Request,
    report: impl FnMut(&str),
) -> Result<String, CallError> {
    let trust = Trust::for_enrolment(authority).map_err(interrupted)?;
    call_checked(address, &trust, |_| Ok(()), request, report)
}

/// Like [`call`], but sends the request only if `check` accepts the connection.
pub fn call_checked(
    address: &str,
    trust: &Trust,
    check: impl FnOnce(&Connection) -> Result<(), String>,
    request: &Request,
    report: impl FnMut(&str),
) -> Result<String, CallError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(interrupted)?.block_on(async {
        let endpoint = Endpoint::client().map_err(interrupted)?;
        let (_, connection) = endpoint.dial_name(address, trust, DIAL_LIMIT).await?;
        let outcome = match check(&connection) {
            Ok(()) => exchange(&connection, request, report).await,
            Err(error) => Err(CallError::Refused(error)),
        };
        endpoint.close("done");

        // Otherwise the server waits for a timeout, which does no harm.
        let _ = endpoint.wait_idle(Duration::from_millis(100)).await;
        outcome
    })
}

pub(super) async fn exchange(
    connection: &Connection,
    request: &Request,
    mut report: impl FnMut(&str),
) -> Result<String, CallError> {
    let (mut send, receive) = connection.open_bi().await.map_err(interrupted)?;
    send.write_all(&serde_json::to_vec(request).map_err(interrupted)?)
        .await
        .map_err(interrupted)?;
    send.finish().map_err(interrupted)?;

    let mut replies = BufReader::new(receive);
    loop {
        let mut line = String::new();
        (&mut replies).take(REPLY_BYTES).read_line(&mut line).await.map_err(interrupted)?;
        match serde_json::from_str(&line) {
            Ok(Reply::Progress(what)) => report(&what),
            Ok(Reply::Done(what)) => return Ok(what),
            Ok(Reply::Error(reason)) => return Err(CallError::Refused(reason)),
            Ok(Reply::Bytes) | Err(_) => return Err(interrupted("the reply is incomplete")),
        }
    }
}
