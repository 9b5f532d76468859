//! The IRC gateway, which accepts connections from IRC clients and serves each in its own task.
//!
//! This module only does the I/O. The *translator*, in the crate `chatty_irc`, converts between IRC
//! and a client session. A connection comes either from one of the gateway's own TCP listeners, or
//! as a WebSocket from the web gateway.
//!
//! - `listener`: accepting TCP connections, with or without TLS
//! - `transport`: reading and writing lines, on a byte stream or a WebSocket
//! - `host`: one connection's transport and session, as the translator uses them

mod host;
mod listener;
mod transport;

use std::net::IpAddr;
use std::sync::Arc;

use chatty_core::io::{ClientSource, GuestPolicy};
use chatty_irc::Settings;
use chatty_net::Fingerprint;
use chatty_runtime::gateway::sessions::{SessionPermit, Sessions};
use chatty_runtime::system::random;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use super::web::Certificates;
use crate::config::Irc;
use host::IrcHost;
pub(super) use transport::{Subprotocol, Transport};

/// How many clients can be told at once why they are refused. Any others are just disconnected.
const REFUSALS_MAX: usize = 256;

/// The IRC gateway. Clones share its state.
#[derive(Clone)]
pub(crate) struct IrcGateway(Arc<Inner>);

/// The state that all clones of an [`IrcGateway`] share.
struct Inner {
    config: Irc,
    /// Admits clients and opens their sessions.
    sessions: Sessions,
    /// Returns the web app's current address, if there is one. Links to files start with it.
    web_address: Box<dyn Fn() -> Option<String> + Send + Sync>,
    /// Has [`REFUSALS_MAX`] permits. A listener holds one while it tells a client that the server
    /// has no capacity left.
    refusals: Semaphore,
    /// The metric that counts the open connections.
    connections: Gauge,
}

/// Who is at the other end of a connection.
#[derive(Clone, Copy, Debug)]
pub(super) struct Peer {
    /// The client's address, or that of a proxy that did not identify its client.
    pub(super) address: IpAddr,
    /// Whether `address` is a proxy's, so that the client's own address is unknown.
    pub(super) is_proxy: bool,
    pub(super) uses_tls: bool,
    /// The SHA-256 fingerprint of the client's TLS certificate. The client has proved that it has
    /// the key, and nothing else about the certificate is checked.
    pub(super) certificate: Option<Fingerprint>,
}

impl IrcGateway {
    /// Creates the gateway, which does not listen yet. `connections` is the metric that counts the
    /// open connections. `web_address` returns the web app's current address, for links to files.
    pub(crate) fn new(
        config: &Irc,
        sessions: Sessions,
        connections: Gauge,
        web_address: impl Fn() -> Option<String> + Send + Sync + 'static,
    ) -> Self {
        Self(Arc::new(Inner {
            config: config.clone(),
            sessions,
            web_address: Box::new(web_address),
            refusals: Semaphore::new(REFUSALS_MAX),
            connections,
        }))
    }

    /// Starts a TCP listener on each configured address. If an address can't be bound, its listener
    /// reports that in `failures` and keeps trying.
    pub(super) fn start_listening(
        &self,
        certificates: &Certificates,
        failures: &crate::bind_failures::BindFailures,
        tasks: &mut JoinSet<()>,
    ) {
        let all_addresses = &self.0.config.listen;
        for address in all_addresses {
            let bound = super::web::bind(*address, all_addresses);
            tasks.spawn(listener::run(
                self.clone(),
                certificates.clone(),
                failures.clone(),
                *address,
                bound,
            ));
        }
    }

    /// Starts serving a WebSocket that the web gateway has accepted, or refuses it if a limit on
    /// the number of clients is reached.
    pub(super) async fn serve_websocket(&self, transport: Transport, peer: Peer) {
        match self.0.sessions.acquire(peer.address) {
            Ok(permit) => self.spawn(transport, peer, permit),
            Err(full) => transport.refuse(&full.reason).await,
        }
    }

    /// Serves a client in a new task, which holds `permit` until the connection ends.
    ///
    /// The task that ran the handshakes is not reused, because it takes more memory.
    fn spawn(&self, transport: Transport, peer: Peer, permit: SessionPermit) {
        let gateway = self.0.clone();
        tokio::spawn(async move {
            let random_key = match random::bytes() {
                Ok(key) => key,
                Err(error) => return tracing::error!("cannot serve an IRC client: {error}"),
            };
            gateway.connections.inc();

            let source = ClientSource {
                guests: gateway.sessions.guest_policy(|rules| rules.irc),
                from: (!peer.is_proxy).then_some(peer.address),
            };
            let mut host = IrcHost::new(transport, peer, &gateway.sessions, source, random_key);

            let settings = Arc::new(Settings {
                server_name: gateway.config.server_name.clone(),
                network: gateway.config.network.clone(),
                version: env!("CARGO_PKG_VERSION"),
                allows_guests: source.guests == GuestPolicy::Allowed,
                uses_tls: peer.uses_tls,
                web_address: (gateway.web_address)(),
            });
            chatty_irc::serve(&mut host, settings).await;

            // The box keeps this future's state out of the task until it is needed.
            Box::pin(host.close()).await;
            gateway.connections.dec();
            drop(permit);
        });
    }
}
