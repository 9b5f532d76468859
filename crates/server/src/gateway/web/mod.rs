//! The TCP gateway. It serves the web app, browser sessions over WebSocket, and native clients over
//! TLS on networks that block UDP. It admits the same clients as the QUIC gateway, and allows
//! unencrypted connections from this machine.

mod answers;
mod descriptors;
mod invitation;
mod listen;
mod live;
mod origin;
mod pages;
mod pass;
mod programs;
mod silence;
mod socket;
mod tls;
mod trust;
mod upgrade;
mod window;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use chatty_core::id::Slot;
use chatty_core::io::Came;
use chatty_net::Fingerprint;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::{Notify, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::addresses::Addresses;
use super::sessions::{LAST_LIMIT, Sessions, Terms};
use crate::config::{Config, Web};
use crate::credentials::Proof;
use crate::inbox::Doors;
use live::Live;
use origin::Origins;
use pages::Pages;
use pass::Passes;
use tls::Asked;

pub(crate) use listen::bind;
pub(crate) use tls::Certificates;
pub(crate) use trust::distrust;

/// The timeout for the TLS handshake and the request headers.
const HELLO_LIMIT: Duration = Duration::from_secs(5);
/// The timeout for a session's first request, which makes 10 s in total.
const ATTACH_LIMIT: Duration = Duration::from_secs(5);
/// The maximum number of connections that are not sessions yet, or only load the web app.
const VISITS_MAX: usize = 4096;
/// The maximum number of those from one address. A browser opens up to six.
const ADDRESS_VISITS_MAX: usize = 512;
/// The first byte of a TLS connection.
const TLS: u8 = 22;

/// The TCP gateway. Clones share its state.
#[derive(Clone)]
pub(crate) struct Door(Arc<Inner>);

struct Inner {
    name: Slot,
    web: Web,
    sessions: Sessions,
    doors: Doors,
    origins: Origins,
    pages: Pages,
    certificates: Certificates,
    live: Option<Live>,
    passes: Passes,
    /// Whether other servers share this one's host name. It is assumed if the configuration has
    /// fewer web addresses than servers.
    shares_name: bool,
    /// Signals the listeners to close, so that browsers try the other servers with the same name.
    refuses: Notify,
    visits: Arc<Semaphore>,
    visitors: Addresses,
}

/// Who is at the other end of a connection.
#[derive(Clone, Copy, Debug)]
struct Caller {
    /// The remote address, which may be a proxy's.
    from: IpAddr,
    /// The local address of the connection.
    local: SocketAddr,
    way: Way,
}

/// Whether third parties can read the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// No: it is encrypted.
    Closed,
    /// No: it comes from this machine or from a trusted proxy.
    Near,
    /// Yes.
    Open,
}

impl Door {
    /// Creates the gateway for this configuration.
    pub(crate) fn new(config: &Config, proof: &Proof, sessions: Sessions, doors: Doors) -> Self {
        let authority = CertificateDer::from_pem_slice(proof.authority_pem.as_bytes()).ok();
        let live = authority
            .and_then(|authority| Live::new(&config.servers, Fingerprint::of(&authority)).ok());
        Self(Arc::new(Inner {
            name: config.name.clone(),
            web: config.web.clone(),
            sessions,
            doors,
            origins: Origins::new(config),
            pages: Pages::new(&config.web.pages),
            certificates: Certificates::new(config.web.certificate.clone(), proof),
            live,
            passes: Passes::new(proof.live_secret),
            shares_name: config.web.pages.len() < config.servers.len(),
            refuses: Notify::new(),
            visits: Arc::new(Semaphore::new(VISITS_MAX)),
            visitors: Addresses::new(ADDRESS_VISITS_MAX),
        }))
    }

    /// Returns its TLS certificates.
    pub(crate) fn certificates(&self) -> Certificates {
        self.0.certificates.clone()
    }

    /// Starts listening, for up to this many sessions.
    pub(crate) fn open(&self, sessions: usize, tasks: &mut JoinSet<()>) {
        if !self.0.web.listen.is_empty() {
            descriptors::allow(sessions.saturating_add(VISITS_MAX));
        }
        let all = &self.0.web.listen;
        for address in all {
            tasks.spawn(listen::run(self.clone(), *address, bind(*address, all)));
        }
    }

    /// Creates a link to `/live` that is valid for an hour. The token is in the fragment, which
    /// browsers do not send.
    ///
    /// # Errors
    /// This server does not serve the web app.
    pub(crate) fn live_link(&self) -> Result<String, String> {
        let page = self.0.web.pages.first().filter(|_| !self.0.web.listen.is_empty());
        let page =
            page.ok_or("this server does not serve the web app: set listen in the [web] section of server.toml")?;
        Ok(format!("{page}/live#{}", self.0.passes.issue(SystemTime::now())))
    }

    /// Serves a connection to its end.
    async fn serve(self, stream: TcpStream, from: SocketAddr) {
        let from = from.ip().to_canonical();
        let is_proxy = self.0.web.trusted_proxies.contains(&from);
        let Ok(visit) = self.0.visits.clone().try_acquire_owned() else { return };
        let here = self.0.visitors.take(from);
        if here.is_none() && !is_proxy {
            return;
        }
        let Ok(local) = stream.local_addr() else { return };
        let by = Instant::now() + HELLO_LIMIT;
        let mut first = [0];
        // Silently drop a connection that closes or sends nothing in time.
        let Ok(Ok(1..)) = timeout_at(by, stream.peek(&mut first)).await else { return };
        if first != [TLS] {
            let way = if from.is_loopback() || is_proxy { Way::Near } else { Way::Open };
            return self.answer_all(stream, Caller { from, local, way }, by).await;
        }
        match timeout_at(by, self.0.certificates.accept(stream)).await {
            Ok(Ok(Asked::Browser(stream))) => {
                self.answer_all(stream, Caller { from, local, way: Way::Closed }, by).await;
            }
            Ok(Ok(Asked::Program(stream))) => {
                drop((visit, here));
                self.serve_program(stream, from).await;
            }
            Ok(Err(why)) => tracing::debug!(%from, "TLS handshake failed: {why}"),
            Err(_) => tracing::debug!(%from, "TLS handshake timed out"),
        }
    }

    async fn serve_program<S>(&self, stream: S, from: IpAddr)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send,
    {
        match self.0.sessions.place(from) {
            // Native clients get the same guest policy as over QUIC.
            Ok(_place) => {
                let came = self.0.sessions.by_program(self.known(from));
                let terms = Terms { came, ..self.terms(from) };
                programs::serve(stream, &self.0.sessions, terms).await;
            }
            Err(full) => programs::refuse(stream, &full).await,
        }
    }

    /// Returns the options for a session from this address that starts now.
    fn terms(&self, from: IpAddr) -> Terms {
        let came = Came { guests: self.0.web.guests, from: self.known(from) };
        Terms { by: Some(Instant::now() + ATTACH_LIMIT), came }
    }

    /// Returns the address, unless it is that of a proxy that did not identify its client.
    fn known(&self, from: IpAddr) -> Option<IpAddr> {
        (!self.0.web.trusted_proxies.contains(&from)).then_some(from)
    }
}

/// Shuts down a connection after its last write, and waits briefly for the remote side to close.
/// Incoming data is discarded, because unread data would cause a reset that could destroy the last
/// write.
async fn hang_up<S>(stream: &mut S)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let heard = async {
        if stream.shutdown().await.is_ok() {
            let mut rest = [0; 1024];
            while matches!(stream.read(&mut rest).await, Ok(1..)) {}
        }
    };
    let _ = tokio::time::timeout(LAST_LIMIT, heard).await;
}
