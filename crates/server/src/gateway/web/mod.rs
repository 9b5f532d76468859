//! The door over TCP: the page, sessions of browsers over a WebSocket, and of programs over TLS where a
//! network lets no UDP through. It lets in whom QUIC's door lets in, and to this machine's own clients it
//! speaks in the open.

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

/// Time for TLS and for the headers of a request…
const HELLO_LIMIT: Duration = Duration::from_secs(5);
/// … and for the first request of a session: 10 s in all.
const ATTACH_LIMIT: Duration = Duration::from_secs(5);
/// The most connections that are no session yet, or only fetch the page…
const VISITS_MAX: usize = 4096;
/// … and those of one address. A browser opens up to six.
const ADDRESS_VISITS_MAX: usize = 512;
/// The first byte of a connection in TLS.
const TLS: u8 = 22;

/// See the module. Clones are the same.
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
    /// Whether browsers find another server by the same name, as far as this one was told: there are fewer pages
    /// than servers.
    shares_name: bool,
    /// Somebody is sent to the others of that name.
    refuses: Notify,
    visits: Arc<Semaphore>,
    visitors: Addresses,
}

/// Who is at the other end of a connection.
#[derive(Clone, Copy, Debug)]
struct Caller {
    /// Where he is; a proxy may speak for others.
    from: IpAddr,
    /// Where he reached this server.
    local: SocketAddr,
    way: Way,
}

/// What others on the way could read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// Nothing: it is encrypted.
    Closed,
    /// Nothing: it comes from this machine, or from a proxy that is trusted.
    Near,
    /// Everything.
    Open,
}

impl Door {
    /// Of a server with this configuration.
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

    /// What it shows in TLS.
    pub(crate) fn certificates(&self) -> Certificates {
        self.0.certificates.clone()
    }

    /// Begins to listen, for up to this many sessions.
    pub(crate) fn open(&self, sessions: usize, tasks: &mut JoinSet<()>) {
        if !self.0.web.listen.is_empty() {
            descriptors::allow(sessions.saturating_add(VISITS_MAX));
        }
        let all = &self.0.web.listen;
        for address in all {
            tasks.spawn(listen::run(self.clone(), *address, bind(*address, all)));
        }
    }

    /// A link to `/live` that is good for an hour. The pass stands where browsers tell it to nobody but the page.
    ///
    /// # Errors
    /// There is no page.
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
        // Whoever says nothing in time, or left, is told nothing.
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
            // On the terms of QUIC.
            Ok(_place) => {
                let came = self.0.sessions.by_program(self.known(from));
                let terms = Terms { came, ..self.terms(from) };
                programs::serve(stream, &self.0.sessions, terms).await;
            }
            Err(full) => programs::refuse(stream, &full).await,
        }
    }

    /// For a session of somebody at that address that begins now.
    fn terms(&self, from: IpAddr) -> Terms {
        let came = Came { guests: self.0.web.guests, from: self.known(from) };
        Terms { by: Some(Instant::now() + ATTACH_LIMIT), came }
    }

    /// The address, unless it is that of a proxy that did not say whose connection it is.
    fn known(&self, from: IpAddr) -> Option<IpAddr> {
        (!self.0.web.trusted_proxies.contains(&from)).then_some(from)
    }
}

/// Ends a connection whose last words are written, and waits until they were heard, for a while. What still
/// comes is thrown away: unread, it would take the last words with it.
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
