//! The task that accepts a server's incoming QUIC connections.
//!
//! For each attempt to connect, the task gets a permit from the [`HandshakeLimiter`], and runs the
//! handshake in a separate task. In the handshake, the remote side names the protocol that it wants
//! to speak (ALPN). If that is the protocol between servers, the remote side is a *peer*. It must
//! have presented a certificate of this cluster, and is then *admitted* with the message
//! [`ADMITTED`]. Every other connection counts as a client, and is not authenticated here.
//!
//! Successful connections go to [`Endpoint::accept`](super::Endpoint::accept). Failed ones are
//! logged, with advice for the operator if a certificate was the cause.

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

use super::error::{CloseCode, EXPIRED_ALERT, is_certificate_alert};
use super::handshake_limit::{HandshakeLimiter, HandshakePermit, Verdict};
use super::{NotAMember, config, current_tls};
use crate::pki::Identity;
use crate::tls::{ALPN_ENROLMENT, ALPN_SERVER, ALPN_TRANSFER, ServerTls};

/// The handshake timeout. It allows for several round trips over a satellite, with packet loss and
/// queues.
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
    /// Any other connection, which is not authenticated yet. It is a chat client, unless
    /// [`is_enrolment`] or [`is_transfer`] says otherwise.
    Client {
        /// The connection.
        connection: Connection,
    },
}

/// Starts the task, which runs until the endpoint is closed. Returns a handle that aborts the task,
/// and the channel on which accepted connections arrive.
///
/// `tls` holds the server's current certificates. `transfer_runtime` holds the runtime for file
/// transfers, once one has been set.
pub(super) fn spawn(
    endpoint: quinn::Endpoint,
    tls: Arc<RwLock<Arc<ServerTls>>>,
    limiter: HandshakeLimiter,
    transfer_runtime: Arc<OnceLock<Handle>>,
) -> (AbortHandle, mpsc::Receiver<Accepted>) {
    let (accepted_sender, accepted_receiver) = mpsc::channel(1);
    let task = tokio::spawn(async move {
        // Aborting this task drops the set, which aborts all handshakes.
        let mut handshakes = JoinSet::new();
        let refusal_log = Arc::new(Mutex::new(RefusalLog::default()));

        while let Some(incoming) = endpoint.accept().await {
            // Remove the finished handshakes from the set.
            while handshakes.try_join_next().is_some() {}

            let Some((incoming, permit)) = acquire_permit(incoming, &limiter) else { continue };
            let handshake = run_handshake(
                incoming,
                current_tls(&tls),
                transfer_runtime.get().cloned(),
                accepted_sender.clone(),
                refusal_log.clone(),
            );
            handshakes.spawn(async move {
                // The permit is also held while the connection waits for `Endpoint::accept`.
                let _permit = permit;
                handshake.await;
            });
        }
    });
    (task.abort_handle(), accepted_receiver)
}

/// Acquires a handshake permit for an attempt to connect. If none is available, returns `None`
/// after answering with a refusal or with a QUIC retry, which makes the sender prove its address.
fn acquire_permit(
    incoming: Incoming,
    limiter: &HandshakeLimiter,
) -> Option<(Incoming, HandshakePermit)> {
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

/// Runs one handshake with a timeout. Sends the connection to `accepted_sender`, or logs why it was
/// not accepted.
async fn run_handshake(
    incoming: Incoming,
    tls: Arc<ServerTls>,
    transfer_runtime: Option<Handle>,
    accepted_sender: mpsc::Sender<Accepted>,
    refusal_log: Arc<Mutex<RefusalLog>>,
) {
    let from = incoming.remote_address();
    let handshake = async {
        let connecting = begin_handshake(incoming, &tls, transfer_runtime)?;
        finish_handshake(connecting, tls.cluster).await
    };
    let result = tokio::time::timeout(HANDSHAKE_LIMIT, handshake).await;

    let refused = match result {
        Ok(Ok(accepted)) => {
            // This fails only while the endpoint is being closed, and the connection with it.
            let _ = accepted_sender.send(accepted).await;
            return;
        }
        Ok(Err(refused)) => refused,
        Err(_) => Refused::TimedOut,
    };

    let advice = refused.advice();
    let mut refusal_log = refusal_log.lock().unwrap_or_else(PoisonError::into_inner);
    let is_recorded = refusal_log.record(Instant::now(), RefusalKey { from, advice });
    if !is_recorded {
        return;
    }

    match advice {
        Some(advice) => tracing::warn!(%from, "a connection was refused: {refused}; {advice}"),
        None => tracing::info!(%from, "a connection was not accepted: {refused}"),
    }
}

/// The recently logged refusals, and when each was logged. Refused peers retry constantly, which
/// would otherwise flood the log.
#[derive(Debug, Default)]
struct RefusalLog(BTreeMap<RefusalKey, Instant>);

/// Two refusals count as the same if they are equal in these fields.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct RefusalKey {
    from: SocketAddr,
    advice: Option<&'static str>,
}

impl RefusalLog {
    /// Records a refusal, and returns `true` to say that it should be logged. Returns `false`
    /// instead if the same refusal, or too many others, were logged in the last [`LOG_INTERVAL`].
    fn record(&mut self, now: Instant, key: RefusalKey) -> bool {
        self.0.retain(|_, at| now.saturating_duration_since(*at) < LOG_INTERVAL);
        if self.0.len() >= LOGGED_MAX || self.0.contains_key(&key) {
            return false;
        }
        self.0.insert(key, now);
        true
    }
}

/// Why an incoming connection was not accepted.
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
    /// Advice for the operator if either side rejected a certificate. In these texts, "it" is the
    /// remote side.
    fn advice(&self) -> Option<&'static str> {
        let expired = TransportErrorCode::crypto(EXPIRED_ALERT);
        match self {
            // This server aborted the handshake.
            Self::Handshake(ConnectionError::TransportError(error)) => {
                if error.code == expired {
                    Some(
                        "its certificate has expired: check the clocks, then renew it (chatty-server renew)",
                    )
                } else {
                    is_certificate_alert(error.code).then_some(
                        "its certificate was not issued by this cluster's authority: if it belongs to this \
                         cluster, issue a new one (chatty-server reissue)",
                    )
                }
            }
            // The remote side aborted the handshake.
            Self::Handshake(ConnectionError::ConnectionClosed(close)) => {
                if close.error_code == expired {
                    Some(
                        "it reports that our certificate has expired: check the clocks, then renew it \
                         (chatty-server renew)",
                    )
                } else {
                    is_certificate_alert(close.error_code).then_some(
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

/// Starts a handshake with the settings that the dialling side has asked for. It asks with a prefix
/// in the connection ID of its first packet.
fn begin_handshake(
    incoming: Incoming,
    tls: &ServerTls,
    transfer_runtime: Option<Handle>,
) -> Result<Connecting, ConnectionError> {
    let first_id = incoming.orig_dst_cid();

    if let Some(config) = config::accepting_transfer(tls, &first_id) {
        // quinn runs a connection on the runtime that is current when the connection is accepted.
        let _runtime_guard = transfer_runtime.as_ref().map(Handle::enter);
        return incoming.accept_with(Arc::new(config));
    }

    match config::accepting_slow_or_quiet(tls, &first_id) {
        Some(config) => incoming.accept_with(Arc::new(config)),
        None => incoming.accept(),
    }
}

/// Waits for the handshake to end. If the remote side is a peer, checks its identity and admits it.
async fn finish_handshake(connecting: Connecting, cluster: ClusterId) -> Result<Accepted, Refused> {
    let connection = connecting.await?;
    if !speaks(&connection, ALPN_SERVER) {
        return Ok(Accepted::Client { connection });
    }

    let identity = peer_identity(&connection, cluster).inspect_err(|reason| {
        connection.close(CloseCode::NotAMember.into(), reason.to_string().as_bytes());
    })?;

    config::raise_limits_for_link(&connection);
    let mut stream = connection.open_uni().await?;
    stream.write_all(ADMITTED).await?;

    // The stream was just opened, so it cannot be closed.
    let _ = stream.finish();
    Ok(Accepted::Peer { connection, identity })
}

/// Whether an [`Accepted::Client`] is a machine that wants to become a server of the cluster.
pub fn is_enrolment(connection: &Connection) -> bool {
    speaks(connection, ALPN_ENROLMENT)
}

/// Whether an [`Accepted::Client`] transfers files instead of speaking the client protocol.
pub fn is_transfer(connection: &Connection) -> bool {
    speaks(connection, ALPN_TRANSFER)
}

/// Whether the handshake has agreed on the protocol with this ALPN name.
fn speaks(connection: &Connection, alpn: &[u8]) -> bool {
    connection
        .handshake_data()
        .and_then(|data| data.downcast::<HandshakeData>().ok())
        .and_then(|data| data.protocol)
        .is_some_and(|protocol| protocol == alpn)
}

/// Returns the identity in the remote side's certificate, provided that it is a server of
/// `cluster`. TLS has already verified the certificate, if there is one.
pub(super) fn peer_identity(
    connection: &Connection,
    cluster: ClusterId,
) -> Result<Identity, NotAMember> {
    let chain = connection
        .peer_identity()
        .and_then(|chain| chain.downcast::<Vec<CertificateDer<'static>>>().ok())
        .unwrap_or_default();
    let leaf = chain.first().ok_or(NotAMember::NoCertificate)?;
    let (identity, _validity) = Identity::from_certificate(leaf).map_err(NotAMember::NoIdentity)?;
    if identity.cluster == cluster {
        Ok(identity)
    } else {
        Err(NotAMember::OtherCluster(identity.cluster))
    }
}
