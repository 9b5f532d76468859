//! The connection over which a file is uploaded to one server or downloaded from it.
//!
//! It uses QUIC or TCP, and fails early if the server's process has died. Over TCP, the server's
//! kernel closes the connection then. QUIC runs over UDP, and would only notice after its idle
//! timeout. So a [`PortWatcher`] sends probes, tiny packets to which the kernel of a dead server
//! responds that the port is closed. Such a report is called a *hint*, because anyone can forge it.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use chatty_net::endpoint::canonical;
use chatty_net::transfer::{Requester, TransferError};
use chatty_net::unreachable::Hints;
use chatty_net::{Connection, Endpoint, Trust, tcp};
use tokio::time::{sleep, timeout};

use crate::driver::dial::{DIAL_TIMEOUT, DialFailure, DialTarget, race_transports};

/// How often a waiting transfer sends a probe.
const PROBE_INTERVAL: Duration = Duration::from_millis(250);
/// How long a server has to disprove a hint, by sending any packet.
const HINT_GRACE: Duration = Duration::from_millis(250);

/// A transfer's connection to one server. Dropping it closes the connection.
pub(super) struct TransferConnection {
    /// Sends the transfer's requests and reads the responses.
    requester: Requester,
    /// `None` over TCP, which needs no watcher.
    port_watcher: Option<PortWatcher>,
}

/// Watches for hints that the server of a QUIC connection has died.
struct PortWatcher {
    /// The local socket, from which probes are sent.
    endpoint: Endpoint,
    connection: Connection,
    /// The server's address.
    address: SocketAddr,
    /// Yields the addresses whose ports have been reported as closed.
    hints: Hints,
}

impl TransferConnection {
    /// Dials like a session does: QUIC first, and also TCP after `head_start`.
    pub(super) async fn dial(target: &DialTarget, head_start: Duration) -> io::Result<Self> {
        let trust = Trust::for_transfers(target.trust.fingerprint()).map_err(io::Error::other)?;
        // The `async move` block below runs once for each port, so it must capture a reference.
        let trust = &trust;

        let dial_quic = async {
            let endpoint =
                Endpoint::client().map_err(|error| DialFailure::NoAnswer(error.to_string()))?;
            let (address, connection) =
                endpoint.dial_name(&target.addr, trust, DIAL_TIMEOUT).await?;
            let requester = Requester::over_quic(&connection).await;
            let requester = requester.map_err(|error| DialFailure::Refused(error.to_string()))?;
            let watcher = PortWatcher { hints: endpoint.hints(), endpoint, connection, address };
            Ok(Self { requester, port_watcher: Some(watcher) })
        };

        // `port` selects either the port in the server's address or the HTTPS port.
        let dial_tcp = |port| async move {
            let other_addresses = target.listeners_on(port);
            let dialled =
                tcp::dial_transfer(&target.addr, port, other_addresses, trust, DIAL_TIMEOUT).await;
            let requester = dialled.map_err(|error| DialFailure::NoAnswer(error.to_string()))?;
            Ok(Self { requester, port_watcher: None })
        };

        race_transports(dial_quic, dial_tcp, head_start).await.map_err(|failure| {
            let (DialFailure::WrongCluster(reason)
            | DialFailure::Refused(reason)
            | DialFailure::NoAnswer(reason)) = failure;
            io::Error::other(reason)
        })
    }

    /// Runs an operation on the connection's [`Requester`], and fails early if the server turns out
    /// to be dead meanwhile.
    pub(super) async fn run<'a, T, F>(
        &'a mut self,
        operation: impl FnOnce(&'a mut Requester) -> F,
    ) -> Result<T, TransferError>
    where
        F: Future<Output = Result<T, TransferError>>,
    {
        let operation = operation(&mut self.requester);
        let Some(watcher) = &mut self.port_watcher else { return operation.await };
        tokio::select! { biased;
            result = operation => result,
            () = watcher.wait_until_closed() => {
                Err(io::Error::other("the server's port is closed").into())
            }
        }
    }
}

impl PortWatcher {
    /// Probes the server, and returns once its port counts as closed: a hint has arrived, and the
    /// server has then sent nothing for [`HINT_GRACE`].
    async fn wait_until_closed(&mut self) {
        loop {
            let closed_address = match timeout(PROBE_INTERVAL, self.hints.next()).await {
                Ok(Some(address)) => address,
                // No more hints will come.
                Ok(None) => return std::future::pending().await,
                Err(_elapsed) => {
                    // A failure to probe is ignored: if the socket's buffer is full, the packets in
                    // it serve as probes.
                    let _ = self.endpoint.probe(self.address);
                    continue;
                }
            };

            // `canonical` makes an IPv4 address equal to its IPv6-mapped form.
            if canonical(closed_address) != canonical(self.address) {
                continue;
            }

            let received_before = self.received_datagrams();
            sleep(HINT_GRACE).await;
            if self.received_datagrams() == received_before {
                return;
            }
        }
    }

    /// How many UDP datagrams have arrived on the connection so far.
    fn received_datagrams(&self) -> u64 {
        self.connection.stats().udp_rx.datagrams
    }
}
