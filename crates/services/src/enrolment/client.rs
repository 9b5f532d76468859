//! The calling side of the enrolment protocol: sends one [`Request`] to a server, and reads its
//! replies.
//!
//! Commands such as `chatty-server join` use [`call`] or [`call_checked`]. These block, and start a
//! tokio runtime of their own. Async code opens the connection itself, and uses [`exchange`].

use std::time::Duration;

use chatty_net::{Connection, DialError, Endpoint, Fingerprint, Trust};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};

use super::Request;
use crate::control::Reply;

/// How long a server has to complete the handshake.
pub(super) const DIAL_LIMIT: Duration = Duration::from_secs(4);
/// The longest reply, in bytes. It may hold a full roster.
const REPLY_BYTES_MAX: u64 = 1024 * 1024;
/// How long to wait for the closing of the connection to reach the server.
const CLOSE_LIMIT: Duration = Duration::from_millis(100);

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The server refused for this reason, or the check in [`call_checked`] refused the server.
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

/// Sends a request to the server at `address`, and returns the text of its final reply. The
/// server's certificate must come from the certificate authority with the fingerprint `authority`.
/// `report` receives progress messages.
pub fn call(
    address: &str,
    authority: Fingerprint,
    request: &Request,
    report: impl FnMut(&str),
) -> Result<String, CallError> {
    let trust = Trust::for_enrolment(authority).map_err(interrupted)?;
    call_checked(address, &trust, |_connection| Ok(()), request, report)
}

/// Like [`call`], but `trust` says which certificates to accept, and the request is sent only if
/// `check` also accepts the connection.
pub fn call_checked(
    address: &str,
    trust: &Trust,
    check: impl FnOnce(&Connection) -> Result<(), String>,
    request: &Request,
    report: impl FnMut(&str),
) -> Result<String, CallError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(interrupted)?;
    runtime.block_on(async {
        let endpoint = Endpoint::client().map_err(interrupted)?;
        let (_, connection) = endpoint.dial_name(address, trust, DIAL_LIMIT).await?;
        let outcome = match check(&connection) {
            Ok(()) => exchange(&connection, request, report).await,
            Err(error) => Err(CallError::Refused(error)),
        };
        endpoint.close("done");

        // If the server misses the close, it only keeps the connection until a timeout.
        let _ = endpoint.wait_idle(CLOSE_LIMIT).await;
        outcome
    })
}

/// Sends a request on an open connection, and returns the text of the final reply. `report`
/// receives progress messages.
pub(super) async fn exchange(
    connection: &Connection,
    request: &Request,
    mut report: impl FnMut(&str),
) -> Result<String, CallError> {
    let (mut send, receive) = connection.open_bi().await.map_err(interrupted)?;
    let json = serde_json::to_vec(request).map_err(interrupted)?;
    send.write_all(&json).await.map_err(interrupted)?;
    // The end of the stream marks the end of the request.
    send.finish().map_err(interrupted)?;

    let mut replies = BufReader::new(receive);
    loop {
        let mut line = String::new();
        (&mut replies).take(REPLY_BYTES_MAX).read_line(&mut line).await.map_err(interrupted)?;
        match serde_json::from_str(&line) {
            Ok(Reply::Progress(message)) => report(&message),
            Ok(Reply::Done(outcome)) => return Ok(outcome),
            Ok(Reply::Error(reason)) => return Err(CallError::Refused(reason)),
            // No request here is answered with `Bytes`. A line fails to parse if it was cut off.
            Ok(Reply::Bytes) | Err(_) => return Err(interrupted("the reply is incomplete")),
        }
    }
}
