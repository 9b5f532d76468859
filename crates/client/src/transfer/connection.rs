//! The connection over which a file is uploaded to one server or downloaded from it. It uses QUIC
//! or TCP, and fails early if the server has died.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use chatty_net::endpoint::canonical;
use chatty_net::transfer::{Requester, TransferError};
use chatty_net::unreachable::Hints;
use chatty_net::{Connection, Endpoint, Trust, tcp};
use tokio::time::{sleep, timeout};

use crate::driver::dial::{DIAL_TIMEOUT, DialFailure, DialTarget, race_transports};

/// How often a waiting transfer sends a probe. If the server has died, its kernel responds that
/// the port is closed.
const PROBE_INTERVAL: Duration = Duration::from_millis(250);
/// How long a server has to disprove a report that its port is closed, which anyone can forge.
const HINT_GRACE: Duration = Duration::from_millis(250);

/// A stream over QUIC or TCP. Dropping it closes the connection.
pub(super) struct TransferConnection {
    requester: Requester,
    /// `None` over TCP, where a dead process closes the connection.
    port: Option<PortWatcher>,
}

/// Notices a dead server long before QUIC's idle timeout.
struct PortWatcher {
    endpoint: Endpoint,
    connection: Connection,
    address: SocketAddr,
    /// Yields the addresses whose ports have been reported as closed.
    hints: Hints,
}

impl TransferConnection {
    /// Dials like a session does: QUIC first, and also TCP after `head_start`.
    pub(super) async fn dial(target: &DialTarget, head_start: Duration) -> io::Result<Self> {
        let trust = Trust::for_transfers(target.trust.fingerprint()).map_err(io::Error::other)?;
        let trust = &trust;

        let quic = async {
            let endpoint =
                Endpoint::client().map_err(|error| DialFailure::NoAnswer(error.to_string()))?;
            let (address, connection) =
                endpoint.dial_name(&target.addr, trust, DIAL_TIMEOUT).await?;
            let requester = Requester::over_quic(&connection).await;
            let requester = requester.map_err(|error| DialFailure::Refused(error.to_string()))?;
            let port = PortWatcher { hints: endpoint.hints(), endpoint, connection, address };
            Ok(Self { requester, port: Some(port) })
        };

        let tcp = |port| async move {
            let others = target.listeners_on(port);
            let dialled = tcp::dial_transfer(&target.addr, port, others, trust, DIAL_TIMEOUT).await;
            let requester = dialled.map_err(|error| DialFailure::NoAnswer(error.to_string()))?;
            Ok(Self { requester, port: None })
        };

        race_transports(quic, tcp, head_start).await.map_err(|failure| {
            let (DialFailure::WrongCluster(reason)
            | DialFailure::Refused(reason)
            | DialFailure::NoAnswer(reason)) = failure;
            io::Error::other(reason)
        })
    }

    /// Runs an operation on the stream, and fails early if the server's port is closed.
    pub(super) async fn run<'a, T, F>(
        &'a mut self,
        operation: impl FnOnce(&'a mut Requester) -> F,
    ) -> Result<T, TransferError>
    where
        F: Future<Output = Result<T, TransferError>>,
    {
        let operation = operation(&mut self.requester);
        let Some(port) = &mut self.port else { return operation.await };
        tokio::select! { biased;
            result = operation => result,
            () = port.closed() => Err(io::Error::other("the server's port is closed").into()),
        }
    }
}

impl PortWatcher {
    /// Returns once the server's port has been reported as closed, and the server has then sent
    /// nothing for [`HINT_GRACE`].
    async fn closed(&mut self) {
        loop {
            match timeout(PROBE_INTERVAL, self.hints.next()).await {
                Ok(Some(address)) if canonical(address) == canonical(self.address) => {
                    let received = || self.connection.stats().udp_rx.datagrams;
                    let before = received();
                    sleep(HINT_GRACE).await;
                    if received() == before {
                        return;
                    }
                }
                // The report is about another address.
                Ok(Some(_)) => {}
                // No more reports will come.
                Ok(None) => return std::future::pending().await,
                // No report came in time. A failure to probe is ignored: if the socket's buffer is
                // full, the packets in it serve as probes.
                Err(_) => drop(self.endpoint.probe(self.address)),
            }
        }
    }
}
