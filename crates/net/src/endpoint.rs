//! A QUIC endpoint on one UDP socket that accepts and dials, for servers and clients. Addresses of
//! the other family (IPv4 or IPv6) are dialled from a second socket.
//!
//! [`Endpoint::accept`] returns only authenticated connections: a peer presented a certificate of
//! this cluster, and anything else is a client. Handshakes run concurrently, each with a timeout.
//! Their number is bounded, and some capacity is reserved for other servers (`handshake_limit`).
//!
//! After the handshake, the accepting server confirms a peer's admission on a separate stream. In
//! TLS 1.3 the dialling side finishes before its certificate is checked, so without this a dial
//! would succeed and the link would break a moment later, with no reason to show the operator.
//!
//! A *hint* is a "port unreachable" report for an address that we sent to ([`crate::unreachable`]).
//! It lets a dial fail without waiting for its timeout.

mod accept;
mod background;
mod config;
mod error;
mod handshake_limit;

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex as StdMutex, OnceLock, PoisonError, RwLock};
use std::time::{Duration, Instant, SystemTime};

use quinn::{ClientConfig, Connection, VarInt};
use tokio::runtime::Handle;
use tokio::sync::{Mutex, mpsc};
use tokio::task::AbortHandle;

pub use accept::{Accepted, is_enrolment, is_transfer};
pub use background::LONG_PATH;
pub use config::{DATAGRAM_BUFFER_BYTES, shrink_send_window};
pub use error::{BindError, CloseCode, DialError, ReloadError, StillOpen};
pub use handshake_limit::network;

use crate::pki::{Credentials, Identity, PkiError};
use crate::resolve;
use crate::tls::{ANY_SERVER, ServerTls, Trust, check_validity};
use crate::unreachable::{HintSocket, Hints};
use accept::ADMITTED;
use handshake_limit::HandshakeLimiter;

/// How long a handshake may continue after a "port unreachable" hint: one round trip around the
/// world.
const HINT_GRACE: Duration = Duration::from_millis(250);

/// The longest that a step may take on a slow path once the other side has answered.
const PROGRESS_LIMIT: Duration = Duration::from_secs(60);

/// How many round trips a step of a few exchanges may take.
const PATIENCE_ROUND_TRIPS: u32 = 20;

/// How long a few exchanges may take on a path with this round trip. It is never less than `least`, which is the limit
/// on a fast path.
pub fn patience(round_trip: Duration, least: Duration) -> Duration {
    (round_trip * PATIENCE_ROUND_TRIPS).min(PROGRESS_LIMIT).max(least)
}

/// The configuration of a server's endpoint.
#[derive(Clone, Debug)]
pub struct ServerEndpointConfig {
    /// The address to listen on; port 0 picks a free port.
    pub listen: SocketAddr,
    /// The server's certificate and key.
    pub credentials: Credentials,
    /// The authority's certificate, or two of them during a rotation.
    pub authority_pem: String,
    /// A secret known only to the cluster's servers, and stable across restarts. It lets a
    /// restarted server send stateless resets for the old process's connections, so that peers need
    /// not wait for the idle timeout.
    pub reset_secret: [u8; 32],
}

/// A QUIC endpoint on a UDP socket. Clones share the endpoint.
#[derive(Clone)]
pub struct Endpoint(Arc<Inner>);

struct Inner {
    quinn: quinn::Endpoint,
    socket: Arc<HintSocket>,
    /// Dials addresses of the family that `socket` cannot reach. Created on first use.
    secondary: StdMutex<Option<DialSocket>>,
    /// The addresses that were probed recently, and when.
    probed: StdMutex<Vec<(SocketAddr, Instant)>>,
    role: Role,
}

/// A socket to dial from.
#[derive(Clone)]
struct DialSocket {
    quinn: quinn::Endpoint,
    socket: Arc<HintSocket>,
}

enum Role {
    Server(Box<Server>),
    Client,
}

/// The state that only a server's endpoint has.
struct Server {
    /// The current certificates, which [`Endpoint::reload`] replaces.
    tls: Arc<RwLock<Arc<ServerTls>>>,
    /// The connections that have completed their handshake.
    accepted: Mutex<mpsc::Receiver<Accepted>>,
    /// The task that accepts connections.
    acceptor: AbortHandle,
    limiter: HandshakeLimiter,
    /// The runtime for incoming file transfers.
    transfers: Arc<OnceLock<Handle>>,
}

impl Drop for Server {
    fn drop(&mut self) {
        // The task holds the endpoint, which keeps the port bound.
        self.acceptor.abort();
    }
}

impl Endpoint {
    /// Binds the socket and starts accepting. Must be called inside a tokio runtime.
    ///
    /// # Errors
    /// See [`BindError`].
    pub fn server(config: ServerEndpointConfig) -> Result<Self, BindError> {
        let ServerEndpointConfig { listen, credentials, authority_pem, reset_secret } = config;
        let tls = ServerTls::new(&credentials, &authority_pem)?;
        let socket = config::bind(listen)?;
        let (quinn, socket) = config::endpoint(
            socket,
            config::server_endpoint(&reset_secret),
            Some(config::accepting(&tls)),
        )
        .map_err(|source| BindError::Socket { address: listen, source })?;

        let tls = Arc::new(RwLock::new(Arc::new(tls)));
        let limiter = HandshakeLimiter::default();
        let transfers = Arc::<OnceLock<Handle>>::default();
        let (acceptor, accepted) =
            accept::spawn(quinn.clone(), tls.clone(), limiter.clone(), transfers.clone());
        let accepted = Mutex::new(accepted);
        let server = Server { tls, accepted, acceptor, limiter, transfers };
        let role = Role::Server(Box::new(server));
        Ok(Self::new(quinn, socket, role))
    }

    /// An endpoint that only dials, on a free port. Must be called inside a tokio runtime.
    ///
    /// # Errors
    /// See [`BindError`].
    pub fn client() -> Result<Self, BindError> {
        let any_v6 = SocketAddr::from((Ipv6Addr::UNSPECIFIED, 0));
        let any_v4 = SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0));
        // Some machines have no IPv6.
        let socket = config::bind(any_v6).or_else(|_| config::bind(any_v4))?;
        let (quinn, socket) = config::endpoint(socket, quinn::EndpointConfig::default(), None)
            .map_err(|source| BindError::Socket { address: any_v6, source })?;
        Ok(Self::new(quinn, socket, Role::Client))
    }

    fn new(quinn: quinn::Endpoint, socket: Arc<HintSocket>, role: Role) -> Self {
        let secondary = StdMutex::new(None);
        let probed = StdMutex::new(Vec::new());
        Self(Arc::new(Inner { quinn, socket, secondary, probed, role }))
    }

    pub(crate) fn socket(&self) -> Arc<HintSocket> {
        self.0.socket.clone()
    }

    /// The local address.
    ///
    /// # Errors
    /// If the operating system cannot report it.
    pub fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.0.quinn.local_addr()
    }

    /// Returns the next connection that completed its handshake. Returns `None` once the endpoint
    /// is closed, and always for a client. Cancel safe.
    pub async fn accept(&self) -> Option<Accepted> {
        match &self.0.role {
            Role::Server(server) => server.accepted.lock().await.recv().await,
            Role::Client => None,
        }
    }

    /// Dials another server of the cluster; returns once it has admitted us.
    ///
    /// # Errors
    /// See [`DialError`]; nothing is left open.
    pub async fn dial_peer(
        &self,
        address: SocketAddr,
        limit: Duration,
    ) -> Result<(Connection, Identity), DialError> {
        self.dial_link(address, limit, false).await
    }

    /// Like [`Self::dial_peer`]. Set `is_slow` for a slow or metered path. The connection then keeps its queue short,
    /// and sends keep-alives only rarely.
    ///
    /// # Errors
    /// See [`DialError`]; nothing is left open.
    pub async fn dial_link(
        &self,
        address: SocketAddr,
        limit: Duration,
        is_slow: bool,
    ) -> Result<(Connection, Identity), DialError> {
        let Role::Server(server) = &self.0.role else { return Err(DialError::NotAServer) };
        let tls = read(&server.tls);
        let configure = if is_slow { config::dialling_slow } else { config::dialling };
        let connection =
            self.connect(address, configure(tls.dial.clone()), &tls.name, limit).await?;

        let admission_limit = patience(connection.rtt(), limit);
        with_timeout(address, admission_limit, await_admission(address, &connection)).await?;

        let identity = accept::identity(&connection, tls.cluster).map_err(|error| {
            connection.close(CloseCode::NotAMember.into(), error.to_string().as_bytes());
            DialError::WrongCluster { address, reason: error.to_string() }
        })?;
        Ok((connection, identity))
    }

    /// Dials another server of the cluster to fetch files. The connection runs on the caller's
    /// runtime.
    ///
    /// # Errors
    /// See [`DialError`]; nothing is left open.
    pub async fn dial_peer_for_transfers(
        &self,
        address: SocketAddr,
        limit: Duration,
    ) -> Result<Connection, DialError> {
        let Role::Server(server) = &self.0.role else { return Err(DialError::NotAServer) };
        let tls = read(&server.tls);
        let is_quiet = true;
        let config = config::dialling_transfer(tls.dial_transfer.clone(), is_quiet);
        self.connect(address, config, &tls.name, limit).await
    }

    /// Runs incoming file transfers on this runtime, so that their encryption does not delay chat.
    /// Only the first call has an effect.
    pub fn run_transfers_on(&self, runtime: Handle) {
        if let Role::Server(server) = &self.0.role {
            server.transfers.get_or_init(|| runtime);
        }
    }

    /// Reserves handshake capacity for a peer, which dials from the address it listens on. Call it
    /// with each address that the peer's name resolves to; the last call wins. Does nothing for a
    /// client.
    pub fn expect_peer(&self, name: &str, address: SocketAddr) {
        if let Role::Server(server) = &self.0.role {
            server.limiter.expect(name, address);
        }
    }

    /// Dials a server as a client.
    ///
    /// # Errors
    /// See [`DialError`]; nothing is left open.
    pub async fn dial_server(
        &self,
        address: SocketAddr,
        trust: &Trust,
        limit: Duration,
    ) -> Result<Connection, DialError> {
        let configure = if trust.is_for_transfers() {
            config::dialling_transfer
        } else {
            config::dialling_session
        };
        let config = configure(trust.dial.clone(), trust.is_quiet);
        self.connect(address, config, ANY_SERVER, limit).await
    }

    /// Dials a server as a client, by host name and port. If the name has several addresses, the
    /// next is tried when the previous one fails or is slow to answer (RFC 8305, section 5). The
    /// first to answer wins.
    ///
    /// # Errors
    /// The last address's error. Nothing is left open.
    pub async fn dial_name(
        &self,
        name: &str,
        trust: &Trust,
        limit: Duration,
    ) -> Result<(SocketAddr, Connection), DialError> {
        let addresses = resolve::look_up(name).await?;
        self.dial_first(name, addresses, trust, limit).await
    }

    /// Dials the addresses of a name, and returns the first connection that succeeds.
    async fn dial_first(
        &self,
        name: &str,
        addresses: Vec<SocketAddr>,
        trust: &Trust,
        limit: Duration,
    ) -> Result<(SocketAddr, Connection), DialError> {
        let dial = |address| {
            let endpoint = self.clone();
            let trust = trust.clone();
            async move { endpoint.dial_server(address, &trust, limit).await }
        };
        resolve::dial_any(name, addresses, dial).await
    }

    /// Returns the socket that can dial this address: the listening socket, or one on a free port
    /// for the other family.
    fn socket_for(&self, address: SocketAddr) -> Result<DialSocket, DialError> {
        let no_way = |reason: &dyn std::fmt::Display| DialError::NoWay {
            address,
            reason: reason.to_string(),
        };
        let Inner { quinn, socket, secondary, .. } = &*self.0;
        let local = quinn.local_addr().map_err(|error| no_way(&error))?;
        if can_reach(local.ip(), address.ip()) {
            return Ok(DialSocket { quinn: quinn.clone(), socket: socket.clone() });
        }

        let mut secondary = secondary.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(existing) = &*secondary {
            return Ok(existing.clone());
        }

        let any: SocketAddr = match canonical(address) {
            SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
            SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
        };
        let bound = config::bind(any).map_err(|error| no_way(&error))?;
        let (quinn, socket) =
            config::secondary_endpoint(socket, bound).map_err(|error| no_way(&error))?;
        Ok(secondary.insert(DialSocket { quinn, socket }).clone())
    }

    /// Performs a handshake. It fails early after a "port unreachable" hint, but only after a grace
    /// period, because anyone can forge that packet and a completed handshake disproves it.
    /// `limit` is the time for the first answer.
    async fn connect(
        &self,
        address: SocketAddr,
        config: ClientConfig,
        name: &str,
        limit: Duration,
    ) -> Result<Connection, DialError> {
        // Subscribe before the first packet is sent, so that no hint is missed.
        let mut hints = self.0.socket.hints();

        // An IPv4 address is dialled as IPv4; an IPv6 address keeps its interface.
        let to = if canonical(address).is_ipv4() { canonical(address) } else { address };
        let connecting = self
            .socket_for(to)?
            .quinn
            .connect_with(config, to, name)
            .map_err(|error| DialError::from_connect(address, error))?;

        tokio::select! {
            biased;
            connected = complete_handshake(connecting, address, limit) => connected,
            () = await_unreachable(&mut hints, address) => Err(DialError::Unreachable { address }),
        }
    }

    /// Switches to a new certificate and authority (or two) of the same cluster, for both incoming
    /// and outgoing connections. Open connections are unaffected.
    ///
    /// # Errors
    /// See [`ReloadError`]; nothing is changed.
    pub fn reload(
        &self,
        credentials: &Credentials,
        authority_pem: &str,
    ) -> Result<(), ReloadError> {
        let Role::Server(server) = &self.0.role else { return Err(ReloadError::NotAServer) };
        let tls = ServerTls::new(credentials, authority_pem)?;

        // A certificate that is expired or not valid yet must not replace a valid one.
        let now = SystemTime::now();
        if let Err(error) = check_validity(tls.validity, now)
            && check_validity(read(&server.tls).validity, now).is_ok()
        {
            return Err(error.into());
        }
        if tls.identity.server != read(&server.tls).identity.server {
            return Err(ReloadError::OtherServer { certificate: tls.identity.server });
        }

        self.0.quinn.set_server_config(Some(config::accepting(&tls)));
        *server.tls.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(tls);
        Ok(())
    }

    /// Returns the identity in this server's certificate, or `None` for a client.
    pub fn identity(&self) -> Option<Identity> {
        match &self.0.role {
            Role::Server(server) => Some(read(&server.tls).identity.clone()),
            Role::Client => None,
        }
    }

    /// Subscribes to the addresses that we send to and that turn out to be unreachable. See
    /// [`crate::unreachable`].
    pub fn hints(&self) -> Hints {
        self.0.socket.hints()
    }

    /// Sends a one-byte probe, which causes a hint if nothing listens at `address`.
    ///
    /// # Errors
    /// The socket's buffer is full; try again later.
    pub fn probe(&self, address: SocketAddr) -> std::io::Result<()> {
        let dial_socket = self.socket_for(address).map_err(std::io::Error::other)?;
        dial_socket.socket.probe(address)
    }

    /// Like [`Self::probe`], unless this was called for the address within `recent`. All users of an
    /// endpoint get its hints, so they need only one probe.
    ///
    /// # Errors
    /// As [`Self::probe`].
    pub fn probe_unless_recent(
        &self,
        address: SocketAddr,
        recent: Duration,
    ) -> std::io::Result<()> {
        let mut probed = self.0.probed.lock().unwrap_or_else(PoisonError::into_inner);
        probed.retain(|(_, at)| at.elapsed() < recent);
        if probed.iter().any(|(to, _)| *to == address) {
            return Ok(());
        }
        probed.push((address, Instant::now()));
        self.probe(address)
    }

    /// Closes all connections with this reason and stops accepting and dialling. A second call does
    /// nothing. The port is released once every clone and connection is dropped.
    pub fn close(&self, reason: &str) {
        for quinn in self.quinn_endpoints() {
            quinn.close(CloseCode::Stopping.into(), reason.as_bytes());
        }
    }

    /// The endpoint of the main socket, and that of the secondary socket if there is one.
    fn quinn_endpoints(&self) -> impl Iterator<Item = quinn::Endpoint> {
        let secondary = self.0.secondary.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let secondary = secondary.map(|dial_socket| dial_socket.quinn);
        std::iter::once(self.0.quinn.clone()).chain(secondary)
    }

    /// Waits up to `limit` for the remote sides to receive the close reason.
    ///
    /// # Errors
    /// Returns the number of connections that are still open.
    pub async fn wait_idle(&self, limit: Duration) -> Result<(), StillOpen> {
        let idle = async {
            for quinn in self.quinn_endpoints() {
                quinn.wait_idle().await;
            }
        };
        tokio::time::timeout(limit, idle).await.map_err(|_| StillOpen {
            connections: self.quinn_endpoints().map(|quinn| quinn.open_connections()).sum(),
        })
    }
}

/// The current certificates. The lock is released before this returns.
fn read(tls: &RwLock<Arc<ServerTls>>) -> Arc<ServerTls> {
    tls.read().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Whether a socket bound to `local` can exchange packets with `to`. Across address families, that
/// requires a dual-stack wildcard address.
pub fn can_reach(local: IpAddr, to: IpAddr) -> bool {
    match (local.to_canonical(), to.to_canonical()) {
        (IpAddr::V6(local), IpAddr::V4(_)) => local.is_unspecified(),
        (local, to) => local.is_ipv4() == to.is_ipv4(),
    }
}

/// Normalizes an address for comparison by converting an IPv4-mapped IPv6 address to IPv4.
pub fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

async fn with_timeout<T>(
    address: SocketAddr,
    limit: Duration,
    dial: impl Future<Output = Result<T, DialError>>,
) -> Result<T, DialError> {
    tokio::time::timeout(limit, dial).await.map_err(|_| DialError::TimedOut { address, limit })?
}

/// Drives a handshake. The first answer must arrive within `limit`. The rest gets more time if that answer was slow.
async fn complete_handshake(
    mut connecting: quinn::Connecting,
    address: SocketAddr,
    limit: Duration,
) -> Result<Connection, DialError> {
    let began = Instant::now();
    let lost = |error| DialError::from_connection(address, error);

    let first_answer = async { connecting.handshake_data().await.map(drop).map_err(lost) };
    with_timeout(address, limit, first_answer).await?;

    let remainder = async { connecting.await.map_err(lost) };
    with_timeout(address, patience(began.elapsed(), limit), remainder).await
}

/// Completes [`HINT_GRACE`] after the first hint that `address` is unreachable, and never without such a hint.
async fn await_unreachable(hints: &mut Hints, address: SocketAddr) {
    while let Some(hint) = hints.next().await {
        if hint == canonical(address) {
            tokio::time::sleep(HINT_GRACE).await;
            return;
        }
    }
    std::future::pending().await
}

/// Waits until the accepting server confirms that it has admitted us as a peer.
async fn await_admission(address: SocketAddr, connection: &Connection) -> Result<(), DialError> {
    let lost = |error| DialError::from_connection(address, error);
    let mut stream = connection.accept_uni().await.map_err(lost)?;
    match stream.read_to_end(ADMITTED.len()).await {
        Ok(signal) if signal == ADMITTED => Ok(()),
        Err(quinn::ReadToEndError::Read(quinn::ReadError::ConnectionLost(error))) => {
            Err(lost(error))
        }
        _ => {
            connection.close(VarInt::from(CloseCode::Unintelligible), b"expected the admission");
            Err(DialError::Unintelligible { address })
        }
    }
}

/// Why a peer is not accepted as a server of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NotAMember {
    #[error("a server must present a cluster certificate, but this one presented none")]
    NoCertificate,
    #[error("the certificate does not identify a server: {0}")]
    NoIdentity(PkiError),
    #[error("the certificate belongs to a different cluster ({0})")]
    OtherCluster(chatty_protocol::id::ClusterId),
}

#[cfg(test)]
mod tests;
