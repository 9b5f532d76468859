//! Dials a server over QUIC first, and over TCP if there is no answer.
//!
//! Many networks block UDP, and some allow only port 443. So a dial makes up to three attempts:
//!
//! 1. QUIC.
//! 2. TCP, to the server's own port and to the other listeners that it has announced.
//! 3. TCP, to port 443.
//!
//! Each attempt has a *head start*. The next begins when that time has passed, or as soon as the
//! attempt has failed without an answer. The attempts then run concurrently, and the first to
//! connect wins. Any answer over QUIC, even a refusal, ends the dial.

use std::time::Duration;

use chatty_net::tcp::Port;
use chatty_net::{DialError, Endpoint, Trust, tcp};
use chatty_protocol::client::Conn;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::Sockets;
use super::connection::{Quic, ServerConnection};
use super::custom_transport::Opening;

/// The time limit of one attempt. The state machine times out dials itself, so this only ends those
/// that it has forgotten.
pub(crate) const DIAL_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for QUIC before also trying TCP.
pub(super) const HEAD_START: Duration = Duration::from_secs(1);
/// The head start if the last server was reached over TCP, which suggests that UDP is blocked.
pub(super) const HEAD_START_OVER_TCP: Duration = Duration::from_millis(100);
/// How long to wait for the server's own port before also trying port 443.
const HEAD_START_BEFORE_HTTPS: Duration = Duration::from_secs(2);

/// A server, and everything needed to dial it.
#[derive(Clone)]
pub(crate) struct DialTarget {
    pub(crate) sockets: Sockets,
    pub(crate) trust: Trust,
    /// The server's address, as host:port.
    pub(crate) addr: String,
    /// The other TCP listeners that the server has announced, as host:port.
    pub(crate) listeners: Vec<String>,
}

impl DialTarget {
    /// The announced listeners that the TCP attempt on `port` also tries. They all belong to the
    /// attempt on the port that is named in the server's address.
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

/// Dials a server over all transports, or only over QUIC if the sockets are shared, as in
/// benchmarks. `conn` is the state machine's number for the connection.
pub(super) async fn dial(
    target: DialTarget,
    conn: Conn,
    head_start: Duration,
) -> Result<Box<ServerConnection>, DialFailure> {
    let over_quic = async {
        let quic = connect_quic(&target).await?;
        open_stream(conn, quic).await
    };
    if matches!(target.sockets, Sockets::Shared(_)) {
        return over_quic.await;
    }
    race_transports(over_quic, |port| over_tcp(&target, conn, port), head_start).await
}

/// Runs the three attempts of a dial. `tcp` makes the attempt for a port, and `head_start` is that
/// of the `quic` attempt.
pub(crate) async fn race_transports<T, F: Future<Output = Result<T, DialFailure>>>(
    quic: impl Future<Output = Result<T, DialFailure>>,
    tcp: impl Fn(Port) -> F,
    head_start: Duration,
) -> Result<T, DialFailure> {
    let tcp_attempts = race(tcp(Port::Named), tcp(Port::Https), HEAD_START_BEFORE_HTTPS);
    race(quic, tcp_attempts, head_start).await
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
        // If no UDP socket can be opened, TCP may still work, so this counts as no answer.
        Sockets::Own => {
            Endpoint::client().map_err(|error| DialFailure::NoAnswer(error.to_string()))?
        }
        Sockets::Shared(endpoint) => endpoint.clone(),
    };
    let (addr, connection) = endpoint.dial_name(&target.addr, &target.trust, DIAL_TIMEOUT).await?;
    Ok(Quic::new(endpoint, addr, connection))
}

/// Opens the stream that carries the frames of a QUIC connection.
pub(super) async fn open_stream(
    conn: Conn,
    quic: Quic,
) -> Result<Box<ServerConnection>, DialFailure> {
    let opened = quic.connection.open_bi().await;
    let streams = opened.map_err(|error| DialFailure::Refused(error.to_string()))?;
    Ok(Box::new(ServerConnection::over_quic(conn, quic, streams)))
}

/// Makes one attempt over TCP. Every failure counts as no answer, because whatever has answered may
/// be something other than the server, such as a proxy.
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

/// Runs two attempts, and returns the connection of whichever succeeds first.
///
/// The `fallback` starts when `preferred` has failed without an answer, or has had its head start.
/// Any other failure of `preferred` ends the race. If both fail, the error is that of `preferred`.
async fn race<T>(
    preferred: impl Future<Output = Result<T, DialFailure>>,
    fallback: impl Future<Output = Result<T, DialFailure>>,
    head_start: Duration,
) -> Result<T, DialFailure> {
    let preferred_failed = Notify::new();

    // `try_join!` stops at the first `Err`, and otherwise waits for both futures. So each of the
    // two blocks returns `Err(outcome)` to end the race with that outcome, even a successful one,
    // and `Ok` to drop out while the other attempt continues.
    let run_preferred = async {
        match preferred.await {
            Err(DialFailure::NoAnswer(reason)) => {
                preferred_failed.notify_one();
                Ok(reason)
            }
            outcome => Err(outcome),
        }
    };
    let run_fallback = async {
        // Start on either the notification or the timeout.
        let _ = timeout(head_start, preferred_failed.notified()).await;
        match fallback.await {
            Ok(connection) => {
                let outcome: Result<T, DialFailure> = Ok(connection);
                Err(outcome)
            }
            Err(_) => Ok(()),
        }
    };

    match tokio::try_join!(run_preferred, run_fallback) {
        Err(outcome) => outcome,
        // Both attempts have dropped out.
        Ok((reason, ())) => Err(DialFailure::NoAnswer(reason)),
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
        let variants: [fn(String) -> DialFailure; 2] =
            [DialFailure::Refused, DialFailure::WrongCluster];
        // `DialFailure` is not `Clone`, so each `answer` is a closure that makes the same error
        // anew.
        for answer in variants.map(|variant| move || Err::<u8, _>(variant("no".into()))) {
            assert_eq!(race(ready(answer()), pending(), HOUR).await, answer());
        }
    }
}
