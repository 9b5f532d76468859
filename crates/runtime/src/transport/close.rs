//! The application error codes with which this server closes connections. Codes below 16 belong to
//! `chatty_net`.

use chatty_net::Connection;
use quinn::VarInt;

/// The two servers are already linked by another connection.
pub const DUPLICATE: u32 = 16;
/// This server refuses to link with the peer.
pub const REFUSED: u32 = 17;
/// The other side violated the protocol.
pub const PROTOCOL: u32 = 18;
/// A normal close.
pub const DONE: u32 = 19;
/// Too many connections; try another server.
pub const FULL: u32 = 20;

/// Another run with the same server ID is linked and responding.
pub const DUPLICATE_DISK: u32 = 21;

/// The servers' configurations are incompatible.
pub const CONFIG_MISMATCH: u32 = 22;

/// How a connection ended.
#[derive(Debug)]
pub struct CloseReason {
    /// The remote close code, if the other side closed the connection.
    pub(crate) code: Option<u32>,
    /// A description for the log.
    pub(crate) reason: String,
}

impl CloseReason {
    pub(crate) fn of(error: &chatty_net::ConnectionError) -> Self {
        let code = match error {
            chatty_net::ConnectionError::ApplicationClosed(close) => {
                u32::try_from(close.error_code.into_inner()).ok()
            }
            _ => None,
        };
        Self { code, reason: reason(error) }
    }
}

/// The prefix of a reason that the other side gave.
pub(crate) const REMOTE_CLOSE_PREFIX: &str = "closed by the other side: ";

/// Closes a connection. If it is already closed, the first reason is kept.
pub fn close(connection: &Connection, code: u32, reason: &str) {
    if connection.close_reason().is_none() {
        connection.close(VarInt::from_u32(code), reason.as_bytes());
    }
}

/// Describes why a connection ended, for the log.
pub fn reason(error: &chatty_net::ConnectionError) -> String {
    match error {
        chatty_net::ConnectionError::ApplicationClosed(close) => {
            let text = String::from_utf8_lossy(&close.reason);
            let text: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
            format!("{REMOTE_CLOSE_PREFIX}{text}")
        }
        chatty_net::ConnectionError::LocallyClosed => "closed here".into(),
        error => error.to_string(),
    }
}
