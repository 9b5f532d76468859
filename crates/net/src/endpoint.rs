//! One UDP socket that accepts and dials, for servers and clients. Addresses of the family that it is not
//! bound to, IPv4 or IPv6, are dialled from a second one.
//!
//! What comes out of [`Endpoint::accept`] has proved what it claims: a peer showed a certificate of this cluster,
//! anything else that connected is a client. Handshakes run side by side, each with a time limit. Their number is
//! bounded, and some places are kept for other servers (`slots`).
//!
//! After the handshake the accepting server tells a peer on a stream of its own that it was
//! admitted. TLS 1.3 ends for the dialling side before its certificate is looked at, and so a dial
//! would succeed and the link break a moment later, without a reason to show to an operator.

mod accept;
mod config;
mod error;
mod slots;

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex as StdMutex, PoisonError, RwLock};
use std::time::{Duration, SystemTime};

use quinn::crypto::rustls::QuicClientConfig;
use quinn::{Connection, VarInt};
use tokio::sync::{Mutex, mpsc};
use tokio::task::AbortHandle;

pub use accept::Accepted;
pub use config::crowd;
pub use error::{BindError, CloseCode, DialError, ReloadError, StillOpen};
pub use slots::network;

use crate::hint::{HintSocket, Hints};
use crate::names;
use crate::pki::{Credentials, Identity, PkiError};
use crate::tls::{ANY_SERVER, ServerTls, Trust, in_time};
use accept::ADMITTED;
use slots::Slots;

/// How long a handshake may go on after a hint that nobody listens there: a round trip around the world.
const HINTED: Duration = Duration::from_millis(250);

/// What a server's endpoint is made of.
#[derive(Clone, Debug)]
pub struct ServerEndpointConfig {
    /// Where to listen; port 0 takes a free one.
    pub listen: SocketAddr,
    /// The server's certificate and key.
    pub credentials: Credentials,
    /// The authority's certificate, or two of them while one replaces the other.
    pub authority_pem: String,
    /// Known to the cluster's servers alone, and the same after a restart. With it a restarted server
    /// can tell the peers of the old process that their connections are gone; without, they would wait
    /// out the idle time.
    pub reset_secret: [u8; 32],
}

/// A UDP socket speaking QUIC. Clones are the same endpoint.
#[derive(Clone)]
pub struct Endpoint(Arc<Inner>);

struct Inner {
    quinn: quinn::Endpoint,
    socket: Arc<HintSocket>,
    /// Dials addresses of the family that `socket` does not have; made at the first such dial.
    other: StdMutex<Option<Way>>,
    role: Role,
}

/// A socket to dial from.
#[derive(Clone)]
struct Way {
    quinn: quinn::Endpoint,
    socket: Arc<HintSocket>,
}

enum Role {
    Server(Box<Server>),
    Client,
}

struct Server {
    tls: Arc<RwLock<Arc<ServerTls>>>,
    accepted: Mutex<mpsc::Receiver<Accepted>>,
    acceptor: AbortHandle,
    slots: Slots,
}

impl Drop for Server {
    fn drop(&mut self) {
        // It holds the endpoint, and with it the port.
        self.acceptor.abort();
    }
}

impl Endpoint {
    /// Binds, and begins to accept. Must be called inside a tokio runtime.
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
        let slots = Slots::default();
        let (acceptor, accepted) = accept::spawn(quinn.clone(), tls.clone(), slots.clone());
        let accepted = Mutex::new(accepted);
        let server = Server { tls, accepted, acceptor, slots };
        let role = Role::Server(Box::new(server));
        Ok(Self(Arc::new(Inner { quinn, socket, other: StdMutex::default(), role })))
    }

    /// An endpoint that only dials, on a free port. Must be called inside a tokio runtime.
    ///
    /// # Errors
    /// See [`BindError`].
    pub fn client() -> Result<Self, BindError> {
        let any = SocketAddr::from((Ipv6Addr::UNSPECIFIED, 0));
        let any_v4 = SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0));
        // Some machines have no IPv6.
        let socket = config::bind(any).or_else(|_| config::bind(any_v4))?;
        let (quinn, socket) = config::endpoint(socket, quinn::EndpointConfig::default(), None)
            .map_err(|source| BindError::Socket { address: any, source })?;
        let (other, role) = (StdMutex::default(), Role::Client);
        Ok(Self(Arc::new(Inner { quinn, socket, other, role })))
    }

    /// Where it is bound.
    ///
    /// # Errors
    /// If the system does not say.
    pub fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.0.quinn.local_addr()
    }

    /// The next connection, after its handshake. `None` when the endpoint is closed, and always for
    /// a client. Cancelling loses nothing.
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
        let Role::Server(server) = &self.0.role else { return Err(DialError::NotAServer) };
        let tls = read(&server.tls);
        let admitted = async {
            let connection = self.connect(address, tls.dial.clone(), &tls.name).await?;
            await_admission(address, &connection).await?;
            let identity = accept::identity(&connection, tls.cluster).map_err(|error| {
                connection.close(CloseCode::NotAMember.into(), error.to_string().as_bytes());
                DialError::WrongCluster { address, reason: error.to_string() }
            })?;
            Ok((connection, identity))
        };
        within(address, limit, admitted).await
    }

    /// Keeps places for that server's handshakes: it dials from where it listens. Call it with every
    /// address that its name turns out to have; the last one counts. Does nothing for a client.
    pub fn expect_peer(&self, name: &str, address: SocketAddr) {
        if let Role::Server(server) = &self.0.role {
            server.slots.expect(name, address);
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
        within(address, limit, self.connect(address, trust.dial.clone(), ANY_SERVER)).await
    }

    /// Dials a server as a client by its name and port. If the name has several addresses, the next one is tried when
    /// the one before has failed or has not answered at once (RFC 8305, section 5). The first that answers is taken.
    ///
    /// # Errors
    /// That of the last address; nothing is left open.
    pub async fn dial_name(
        &self,
        name: &str,
        trust: &Trust,
        limit: Duration,
    ) -> Result<(SocketAddr, Connection), DialError> {
        let addresses = names::look_up(name).await?;
        self.dial_first(name, addresses, trust, limit).await
    }

    async fn dial_first(
        &self,
        name: &str,
        addresses: Vec<SocketAddr>,
        trust: &Trust,
        limit: Duration,
    ) -> Result<(SocketAddr, Connection), DialError> {
        let dial = |address| {
            let (endpoint, trust) = (self.clone(), trust.clone());
            async move { endpoint.dial_server(address, &trust, limit).await }
        };
        names::first(name, addresses, dial).await
    }

    /// The socket from which that address can be dialled: the one that listens, or, for the other family,
    /// one on a free port.
    fn way_to(&self, address: SocketAddr) -> Result<Way, DialError> {
        let no_way = |reason: &dyn std::fmt::Display| DialError::NoWay {
            address,
            reason: reason.to_string(),
        };
        let Inner { quinn, socket, other, .. } = &*self.0;
        let local = quinn.local_addr().map_err(|error| no_way(&error))?;
        if reaches(local.ip(), address.ip()) {
            return Ok(Way { quinn: quinn.clone(), socket: socket.clone() });
        }
        let mut other = other.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(way) = &*other {
            return Ok(way.clone());
        }
        let any: SocketAddr = match canonical(address) {
            SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
            SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
        };
        let bound = config::bind(any).map_err(|error| no_way(&error))?;
        let (quinn, socket) = config::beside(socket, bound).map_err(|error| no_way(&error))?;
        Ok(other.insert(Way { quinn, socket }).clone())
    }

    /// A handshake. Ends early if the kernel says that nobody listens there, but not at once:
    /// anybody can send that packet, and a handshake that completes disproves it.
    async fn connect(
        &self,
        address: SocketAddr,
        tls: Arc<QuicClientConfig>,
        name: &str,
    ) -> Result<Connection, DialError> {
        let mut hints = self.0.socket.hints();
        // An IPv4 address is dialled as IPv4; an IPv6 address keeps its interface.
        let to = if canonical(address).is_ipv4() { canonical(address) } else { address };
        let connecting = self
            .way_to(to)?
            .quinn
            .connect_with(config::dialling(tls), to, name)
            .map_err(|error| DialError::from_connect(address, error))?;
        let refused = async {
            while let Some(hint) = hints.next().await {
                if hint == canonical(address) {
                    return tokio::time::sleep(HINTED).await;
                }
            }
            std::future::pending().await
        };
        tokio::select! { biased;
            connected = connecting => {
                connected.map_err(|error| DialError::from_connection(address, error))
            }
            () = refused => Err(DialError::Unreachable { address }),
        }
    }

    /// Shows another certificate and trusts another authority (or two) from now on, of the same
    /// cluster: towards those who connect, and those we dial. Connections that are open stay.
    ///
    /// # Errors
    /// See [`ReloadError`]; everything then stays as it was.
    pub fn reload(
        &self,
        credentials: &Credentials,
        authority_pem: &str,
    ) -> Result<(), ReloadError> {
        let Role::Server(server) = &self.0.role else { return Err(ReloadError::NotAServer) };
        let tls = ServerTls::new(credentials, authority_pem)?;
        let now = SystemTime::now();
        if let Err(error) = in_time(tls.validity, now)
            && in_time(read(&server.tls).validity, now).is_ok()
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

    /// Who this server is by its own certificate; `None` for a client.
    pub fn identity(&self) -> Option<Identity> {
        match &self.0.role {
            Role::Server(server) => Some(read(&server.tls).identity.clone()),
            Role::Client => None,
        }
    }

    /// Addresses that we sent to and where nobody listens, from now on. See [`crate::hint`].
    pub fn hints(&self) -> Hints {
        self.0.socket.hints()
    }

    /// Sends one byte that means nothing: if nobody listens at `address`, a hint comes back.
    ///
    /// # Errors
    /// If the socket's buffer is full; try again later.
    pub fn canary(&self, address: SocketAddr) -> std::io::Result<()> {
        let way = self.way_to(address).map_err(std::io::Error::other)?;
        way.socket.canary(address)
    }

    /// Closes every connection, tells the other side why, and no longer accepts or dials. A second call does nothing.
    /// The port is free once every clone and every connection is dropped.
    pub fn close(&self, reason: &str) {
        for quinn in self.sockets() {
            quinn.close(CloseCode::Stopping.into(), reason.as_bytes());
        }
    }

    fn sockets(&self) -> impl Iterator<Item = quinn::Endpoint> {
        let other = self.0.other.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let other = other.map(|way| way.quinn);
        std::iter::once(self.0.quinn.clone()).chain(other)
    }

    /// Waits until the other sides had a chance to read why, but no longer than `limit`.
    ///
    /// # Errors
    /// How many connections are still not done.
    pub async fn wait_idle(&self, limit: Duration) -> Result<(), StillOpen> {
        let idle = async {
            for quinn in self.sockets() {
                quinn.wait_idle().await;
            }
        };
        tokio::time::timeout(limit, idle).await.map_err(|_| StillOpen {
            connections: self.sockets().map(|quinn| quinn.open_connections()).sum(),
        })
    }
}

fn read(tls: &RwLock<Arc<ServerTls>>) -> Arc<ServerTls> {
    tls.read().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Whether a socket that is bound to `local` can send to `to`, and hear from there. If they are of different families,
/// it can only if it is bound to all addresses of both.
pub fn reaches(local: IpAddr, to: IpAddr) -> bool {
    match (local.to_canonical(), to.to_canonical()) {
        (IpAddr::V6(local), IpAddr::V4(_)) => local.is_unspecified(),
        (local, to) => local.is_ipv4() == to.is_ipv4(),
    }
}

/// An address as it can be compared: one of IPv4 may come in the form of IPv6.
pub fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

async fn within<T>(
    address: SocketAddr,
    limit: Duration,
    dial: impl Future<Output = Result<T, DialError>>,
) -> Result<T, DialError> {
    let late = |_| Err(DialError::TimedOut { address, limit });
    tokio::time::timeout(limit, dial).await.unwrap_or_else(late)
}

async fn await_admission(address: SocketAddr, connection: &Connection) -> Result<(), DialError> {
    let lost = |error| DialError::from_connection(address, error);
    let mut stream = connection.accept_uni().await.map_err(lost)?;
    match stream.read_to_end(ADMITTED.len()).await {
        Ok(word) if word == ADMITTED => Ok(()),
        Err(quinn::ReadToEndError::Read(quinn::ReadError::ConnectionLost(error))) => {
            Err(lost(error))
        }
        _ => {
            connection.close(VarInt::from(CloseCode::Unintelligible), b"expected the admission");
            Err(DialError::Unintelligible { address })
        }
    }
}

/// Why somebody is not taken for a server of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NotAMember {
    #[error("a server must present a cluster certificate, but this one presented none")]
    NoCertificate,
    #[error("the certificate does not identify a server: {0}")]
    NoIdentity(PkiError),
    #[error("the certificate belongs to a different cluster ({0})")]
    OtherCluster(chatty_core::id::ClusterId),
}

#[cfg(test)]
mod tests;
