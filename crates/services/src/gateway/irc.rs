//! The IRC gateway's I/O. `chatty_irc` translates the protocol.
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

struct Inner {
    config: Irc,
    sessions: Sessions,
    web_address: Box<dyn Fn() -> Option<String> + Send + Sync>,
    refusals: Semaphore,
    connections: Gauge,
}

/// Who is at the other end of a connection.
#[derive(Clone, Copy, Debug)]
pub(super) struct Peer {
    /// The client's address, or that of a proxy that did not identify its client.
    pub(super) address: IpAddr,
    /// Whether it is the latter.
    pub(super) is_proxy: bool,
    pub(super) uses_tls: bool,
    /// The SHA-256 fingerprint of the client's TLS certificate. The client has proved that it has
    /// the key, and nothing else about the certificate is checked.
    pub(super) certificate: Option<Fingerprint>,
}

impl IrcGateway {
    /// `connections` counts the open connections. Links to files start with `web_address`.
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

    /// Starts the TCP listeners.
    pub(super) fn start_listening(
        &self,
        certificates: &Certificates,
        failures: &crate::bind_failures::BindFailures,
        tasks: &mut JoinSet<()>,
    ) {
        for address in &self.0.config.listen {
            let bound = super::web::bind(*address, &self.0.config.listen);
            tasks.spawn(listener::run(
                self.clone(),
                certificates.clone(),
                failures.clone(),
                *address,
                bound,
            ));
        }
    }

    /// Serves a connection that the web app's listener has accepted.
    pub(super) async fn serve_websocket(&self, transport: Transport, peer: Peer) {
        match self.0.sessions.acquire(peer.address) {
            Ok(permit) => self.spawn(transport, peer, permit),
            Err(full) => transport.refuse(&full.reason).await,
        }
    }

    /// Serves a client in a new task, which is smaller than the one that ran the handshakes.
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
            Box::pin(host.close()).await;
            gateway.connections.dec();
            drop(permit);
        });
    }
}
