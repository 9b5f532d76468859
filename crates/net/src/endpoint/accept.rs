//! Accepts connections: runs each handshake in its own task and authenticates peers.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use std::time::{Duration, Instant};

use chatty_protocol::id::ClusterId;
use quinn::crypto::rustls::HandshakeData;
use quinn::{Connecting, Connection, ConnectionError, Incoming, TransportErrorCode};
use rustls::pki_types::CertificateDer;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};

use super::error::{CloseCode, EXPIRED_ALERT, is_certificate};
use super::handshake_limit::{HandshakeLimiter, HandshakePermit, Verdict};
use super::{NotAMember, config, read};
use crate::pki::Identity;
use crate::tls::{ALPN_ENROLMENT, ALPN_SERVER, ALPN_TRANSFER, ServerTls};

/// The handshake timeout: several round trips over a satellite, allowing for packet loss and queues.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(20);
/// The same refusal is logged at most once in this interval.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// The maximum number of distinct refusals logged in that interval.
const LOGGED_MAX: usize = 64;
/// The first message that a server sends to a peer it admits.
pub(super) const ADMITTED: &[u8] = b"admitted";

/// A connection after its handshake.
#[derive(Debug)]
pub enum Accepted {
    /// Another server of the cluster.
    Peer {
        /// The connection.
        connection: Connection,
        /// The identity in its certificate.
        identity: Identity,
    },
    /// An unauthenticated client.
    Client {
        /// The connection.
        connection: Connection,
    },
}

/// Accepts until the endpoint is closed or the task aborted.
pub(super) fn spawn(
    endpoint: quinn::Endpoint,
    tls: Arc<RwLock<Arc<ServerTls>>>,
    limiter: HandshakeLimiter,
    transfers: Arc<OnceLock<Handle>>,
) -> (AbortHandle, mpsc::Receiver<Accepted>) {
    let (done, accepted) = mpsc::channel(1);
    let task = tokio::spawn(async move {
        // Dropping this set with the task aborts all handshakes.
        let mut handshakes = JoinSet::new();
        let refusal_log = Arc::new(Mutex::new(RefusalLog::default()));
        while let Some(incoming) = endpoint.accept().await {
            while handshakes.try_join_next().is_some() {}
            if let Some((incoming, permit)) = admit(incoming, &limiter) {
                let handshake = handshake(
                    incoming,
                    read(&tls),
                    transfers.get().cloned(),
                    done.clone(),
                    refusal_log.clone(),
                );
                handshakes.spawn(async move {
                    // The permit is also held while the connection waits for
                    // [`super::Endpoint::accept`].
                    let _permit = permit;
                    handshake.await;
                });
            }
        }
    });
    (task.abort_handle(), accepted)
}

/// Acquires a handshake permit, or answers with a retry or a refusal.
fn admit(incoming: Incoming, limiter: &HandshakeLimiter) -> Option<(Incoming, HandshakePermit)> {
    match limiter.acquire(incoming.remote_address(), incoming.remote_address_validated()) {
        Verdict::Admit(permit) => Some((incoming, permit)),
        Verdict::Retry if incoming.may_retry() => {
            // This cannot fail, because `may_retry` is true.
            let _ = incoming.retry();
            None
        }
        Verdict::Retry | Verdict::Refuse => {
            incoming.refuse();
            None
        }
    }
}

async fn handshake(
    incoming: Incoming,
    tls: Arc<ServerTls>,
    transfers: Option<Handle>,
    done: mpsc::Sender<Accepted>,
    refusal_log: Arc<Mutex<RefusalLog>>,
) {
    let from = incoming.remote_address();
    let handshake = async { complete(begin(incoming, &tls, transfers)?, tls.cluster).await };
    let result = tokio::time::timeout(HANDSHAKE_LIMIT, handshake).await;
    let refused = match result {
        // This fails only while the endpoint is being closed, and the connection with it.
        Ok(Ok(accepted)) => return drop(done.send(accepted).await),
        Ok(Err(refused)) => refused,
        Err(_) => Refused::TimedOut,
    };
    let advice = refused.advice();
    let mut refusal_log = refusal_log.lock().unwrap_or_else(PoisonError::into_inner);
    if !refusal_log.should_log(Instant::now(), (from, advice)) {
        return;
    }

    match advice {
        Some(advice) => tracing::warn!(%from, "a connection was refused: {refused}; {advice}"),
        None => tracing::info!(%from, "a connection was not accepted: {refused}"),
    }
}

/// Recently logged refusals. Refused peers retry constantly, which would flood the log.
#[derive(Debug, Default)]
struct RefusalLog(BTreeMap<RefusalKey, Instant>);

type RefusalKey = (SocketAddr, Option<&'static str>);

impl RefusalLog {
    /// Whether to log this refusal. Once there are too many distinct ones, no more are logged.
    fn should_log(&mut self, now: Instant, key: RefusalKey) -> bool {
        self.0.retain(|_, at| now.saturating_duration_since(*at) < LOG_INTERVAL);
        if self.0.len() >= LOGGED_MAX || self.0.contains_key(&key) {
            return false;
        }
        self.0.insert(key, now);
        true
    }
}

#[derive(Debug, thiserror::Error)]
enum Refused {
    #[error(transparent)]
    Handshake(#[from] quinn::ConnectionError),
    #[error(transparent)]
    NotAMember(#[from] NotAMember),
    #[error("the peer disconnected before it was admitted: {0}")]
    Left(#[from] quinn::WriteError),
    #[error("the handshake took longer than {HANDSHAKE_LIMIT:?}")]
    TimedOut,
}

impl Refused {
    /// Advice for the operator when either side rejected a certificate.
    fn advice(&self) -> Option<&'static str> {
        let expired = TransportErrorCode::crypto(EXPIRED_ALERT);
        match self {
            Self::Handshake(ConnectionError::TransportError(error)) => {
                if error.code == expired {
                    Some(
                        "its certificate has expired: check the clocks, then renew it (chatty-server renew)",
                    )
                } else {
                    is_certificate(error.code).then_some(
                        "its certificate was not issued by this cluster's authority: if it belongs to this \
                         cluster, issue a new one (chatty-server reissue)",
                    )
                }
            }
            Self::Handshake(ConnectionError::ConnectionClosed(close)) => {
                if close.error_code == expired {
                    Some(
                        "it reports that our certificate has expired: check the clocks, then renew it \
                         (chatty-server renew)",
                    )
                } else {
                    is_certificate(close.error_code).then_some(
                        "it does not trust the authority that issued our certificate: does it belong to \
                         another cluster?",
                    )
                }
            }
            Self::NotAMember(_) => {
                Some("servers must present a certificate issued for this cluster")
            }
            Self::Handshake(_) | Self::Left(_) | Self::TimedOut => None,
        }
    }
}

/// Starts a handshake. quinn runs a connection on the runtime that is current at this point.
fn begin(
    incoming: Incoming,
    tls: &ServerTls,
    transfers: Option<Handle>,
) -> Result<Connecting, ConnectionError> {
    let Some(config) = config::accepting_transfer(tls, &incoming.orig_dst_cid()) else {
        return match config::accepting_slow(tls, &incoming.orig_dst_cid()) {
            Some(config) => incoming.accept_with(Arc::new(config)),
            None => incoming.accept(),
        };
    };
    let _entered = transfers.as_ref().map(Handle::enter);
    incoming.accept_with(Arc::new(config))
}

async fn complete(connecting: Connecting, cluster: ClusterId) -> Result<Accepted, Refused> {
    let connection = connecting.await?;
    if !speaks(&connection, ALPN_SERVER) {
        return Ok(Accepted::Client { connection });
    }

    let identity = identity(&connection, cluster).inspect_err(|reason| {
        connection.close(CloseCode::NotAMember.into(), reason.to_string().as_bytes());
    })?;
    config::admit_server(&connection);
    let mut stream = connection.open_uni().await?;
    stream.write_all(ADMITTED).await?;

    // The stream was just opened, so it cannot be closed.
    let _ = stream.finish();
    Ok(Accepted::Peer { connection, identity })
}

/// Whether an [`Accepted::Client`] speaks the enrolment protocol instead of the client protocol.
pub fn is_enrolment(connection: &Connection) -> bool {
    speaks(connection, ALPN_ENROLMENT)
}

/// Whether an [`Accepted::Client`] transfers files instead of speaking the client protocol.
pub fn is_transfer(connection: &Connection) -> bool {
    speaks(connection, ALPN_TRANSFER)
}

fn speaks(connection: &Connection, alpn: &[u8]) -> bool {
    connection
        .handshake_data()
        .and_then(|data| data.downcast::<HandshakeData>().ok())
        .and_then(|data| data.protocol)
        .is_some_and(|protocol| protocol == alpn)
}

/// Returns the peer's identity. TLS has already verified the certificate, if there is one.
pub(super) fn identity(
    connection: &Connection,
    cluster: ClusterId,
) -> Result<Identity, NotAMember> {
    let chain = connection
        .peer_identity()
        .and_then(|chain| chain.downcast::<Vec<CertificateDer<'static>>>().ok())
        .unwrap_or_default();
    let leaf = chain.first().ok_or(NotAMember::NoCertificate)?;
    let (identity, _) = Identity::from_certificate(leaf).map_err(NotAMember::NoIdentity)?;
    if identity.cluster == cluster {
        Ok(identity)
    } else {
        Err(NotAMember::OtherCluster(identity.cluster))
    }
}
