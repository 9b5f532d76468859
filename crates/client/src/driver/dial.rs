//! Dials a server over QUIC first, and over TCP if there is no answer.
//!
//! Many networks block UDP, and some allow only port 443. So TCP tries the server's own port, then
//! the ports that it announced, then 443. The first to answer wins. A server that has given any
//! answer over QUIC is not tried over TCP.

use std::time::Duration;

use chatty_net::tcp::Port;
use chatty_net::{DialError, Endpoint, Trust, tcp};
use chatty_protocol::client::Conn;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::Sockets;
use super::connection::{Quic, ServerConnection};
use super::custom_transport::Opening;

/// The state machine times out dials itself. This only cleans up forgotten ones.
pub(crate) const DIAL_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for QUIC before also trying TCP.
pub(super) const HEAD_START: Duration = Duration::from_secs(1);
/// The head start if the last server was reached over TCP, which suggests that UDP is blocked.
pub(super) const HEAD_START_OVER_TCP: Duration = Duration::from_millis(100);
/// How long to wait for the server's own port before also trying port 443.
const HTTPS_AFTER: Duration = Duration::from_secs(2);

/// A server, and everything needed to dial it.
#[derive(Clone)]
pub(crate) struct DialTarget {
    pub(crate) sockets: Sockets,
    pub(crate) trust: Trust,
    /// host:port.
    pub(crate) addr: String,
    /// The other TCP listeners that it has announced, as host:port.
    pub(crate) listeners: Vec<String>,
}

impl DialTarget {
    /// The other addresses that are tried together with this port.
    pub(crate) fn listeners_on(&self, port: Port) -> &[String] {
        match port {
            Port::Named => &self.listeners,
            Port::Https => &[],
        }
    }
}

/// Why a dial failed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum DialFailure {
    /// The peer does not belong to this cluster.
    WrongCluster(String),
    /// The server answered but is currently unavailable.
    Refused(String),
    /// There was no answer. Another transport may work.
    NoAnswer(String),
}

impl From<DialError> for DialFailure {
    fn from(error: DialError) -> Self {
        let reason = error.to_string();
        match error {
            DialError::WrongCluster { .. } => Self::WrongCluster(reason),
            DialError::Unresolved { .. }
            | DialError::OutOfTime { .. }
            | DialError::CertificateRefused { .. }
            | DialError::Busy { .. }
            | DialError::Refused { .. }
            | DialError::Unintelligible { .. }
            | DialError::NotAServer
            | DialError::Stopped => Self::Refused(reason),
            DialError::Unreachable { .. }
            | DialError::NoWay { .. }
            | DialError::TimedOut { .. }
            | DialError::Tcp { .. }
            | DialError::Transport { .. } => Self::NoAnswer(reason),
        }
    }
}

/// Dials a server over all transports. Benchmarks with shared sockets use only QUIC.
pub(super) async fn dial(
    target: DialTarget,
    conn: Conn,
    head_start: Duration,
) -> Result<Box<ServerConnection>, DialFailure> {
    let quic = async { open(conn, connect_quic(&target).await?).await };
    if matches!(target.sockets, Sockets::Shared(_)) {
        return quic.await;
    }
    race_transports(quic, |port| over_tcp(&target, conn, port), head_start).await
}

/// Tries QUIC, and after its head start the TCP ports.
pub(crate) async fn race_transports<T, F: Future<Output = Result<T, DialFailure>>>(
    quic: impl Future<Output = Result<T, DialFailure>>,
    tcp: impl Fn(Port) -> F,
    head_start: Duration,
) -> Result<T, DialFailure> {
    race(quic, race(tcp(Port::Named), tcp(Port::Https), HTTPS_AFTER), head_start).await
}

/// Waits for a custom transport to connect.
pub(super) async fn dial_custom(
    conn: Conn,
    opening: Opening,
) -> Result<Box<ServerConnection>, DialFailure> {
    let streams = opening.await.map_err(DialFailure::NoAnswer)?;
    Ok(Box::new(ServerConnection::over_custom(conn, streams)))
}

/// Performs the QUIC handshake.
pub(super) async fn connect_quic(target: &DialTarget) -> Result<Quic, DialFailure> {
    let endpoint = match &target.sockets {
        // A machine without UDP may have TCP.
        Sockets::Own => {
            Endpoint::client().map_err(|error| DialFailure::NoAnswer(error.to_string()))?
        }
        Sockets::Shared(endpoint) => endpoint.clone(),
    };
    let (addr, connection) = endpoint.dial_name(&target.addr, &target.trust, DIAL_TIMEOUT).await?;
    Ok(Quic::new(endpoint, addr, connection))
}

/// Opens the session's stream.
pub(super) async fn open(conn: Conn, quic: Quic) -> Result<Box<ServerConnection>, DialFailure> {
    let opened = quic.connection.open_bi().await;
    let streams = opened.map_err(|error| DialFailure::Refused(error.to_string()))?;
    Ok(Box::new(ServerConnection::over_quic(conn, quic, streams)))
}

/// Anything may answer on TCP, such as a proxy, so a failure says nothing about the server.
async fn over_tcp(
    target: &DialTarget,
    conn: Conn,
    port: Port,
) -> Result<Box<ServerConnection>, DialFailure> {
    let others = target.listeners_on(port);
    let dialled = tcp::dial_name(&target.addr, port, others, &target.trust, DIAL_TIMEOUT).await;
    let (from, to) = dialled.map_err(|error| DialFailure::NoAnswer(error.to_string()))?;
    Ok(Box::new(ServerConnection::over_tcp(conn, target.addr.clone(), from, to)))
}

/// Returns whichever of two attempts connects first. The second starts when the first has failed
/// without an answer or has had its head start. If neither connects, the first one's error is
/// returned.
async fn race<T>(
    one: impl Future<Output = Result<T, DialFailure>>,
    other: impl Future<Output = Result<T, DialFailure>>,
    head_start: Duration,
) -> Result<T, DialFailure> {
    let is_over = Notify::new();
    // `try_join!` stops at the first `Err`, so `Err` here carries any final result.
    let one = async {
        match one.await {
            Err(DialFailure::NoAnswer(reason)) => {
                is_over.notify_one();
                Ok(reason)
            }
            settled => Err(settled),
        }
    };

    let other = async {
        // Start on either the notification or the timeout.
        let _ = timeout(head_start, is_over.notified()).await;
        match other.await {
            Ok(reached) => Err(Ok::<T, DialFailure>(reached)),
            Err(_) => Ok(()),
        }
    };
    match tokio::try_join!(one, other) {
        Ok((reason, ())) => Err(DialFailure::NoAnswer(reason)),
        Err(settled) => settled,
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    const HOUR: Duration = Duration::from_hours(1);

    fn silent(reason: &str) -> Result<u8, DialFailure> {
        Err(DialFailure::NoAnswer(reason.into()))
    }

    #[tokio::test]
    async fn fallback_starts_when_first_attempt_is_silent_or_slow() {
        assert_eq!(race(ready(Ok(1)), ready(Ok(2)), Duration::ZERO).await, Ok(1));
        assert_eq!(race(ready(silent("one")), ready(Ok(2)), HOUR).await, Ok(2));
        assert_eq!(race(pending(), ready(Ok(2)), Duration::ZERO).await, Ok(2));
    }

    #[tokio::test]
    async fn first_error_is_reported_and_any_answer_is_final() {
        let error = race(ready(silent("one")), ready(silent("other")), HOUR).await;
        assert_eq!(error, silent("one"));
        let answers: [fn(String) -> DialFailure; 2] =
            [DialFailure::Refused, DialFailure::WrongCluster];
        for answer in answers.map(|answer| move || Err::<u8, _>(answer("no".into()))) {
            assert_eq!(race(ready(answer()), pending(), HOUR).await, answer());
        }
    }
}
