//! The errors of an [`Endpoint`](super::Endpoint), and the codes with which it closes connections.
//!
//! Most of the messages are shown to an operator or a user, so they say what to do. The end of this
//! file translates the errors of quinn, the QUIC library, into [`DialError`]s.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use chatty_protocol::id::ServerId;
use quinn::{ConnectError, ConnectionError, TransportErrorCode, VarInt};

use crate::tls::CredentialsError;

/// Why an endpoint could not be created.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    /// Another process is using the port.
    #[error("{address} is in use; is the server running already? Stop it or choose another port")]
    AddressInUse {
        /// The requested address.
        address: SocketAddr,
    },
    /// This machine does not have the address, or not yet.
    #[error(
        "this machine has no address {}; check `ip address` (a starting server waits until the address appears)",
        address.ip()
    )]
    NotHere {
        /// The requested address.
        address: SocketAddr,
    },
    /// The certificate and key cannot be used.
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    /// The socket could not be created for another reason.
    #[error("cannot listen on {address}: {source}")]
    Socket {
        /// The requested address.
        address: SocketAddr,
        /// The system error.
        source: io::Error,
    },
}

/// Why a new certificate was rejected. The old one stays in use.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum ReloadError {
    /// The endpoint is a client, which has no certificate.
    #[error("a client has no certificate")]
    NotAServer,
    /// The certificate belongs to another server.
    #[error("the certificate belongs to a different server ({certificate})")]
    OtherServer {
        /// The server in the certificate.
        certificate: ServerId,
    },
    /// The certificate or key is invalid.
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
}

/// Some connections did not close in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{connections} connections are still open")]
pub struct StillOpen {
    /// The number of open connections.
    pub connections: usize,
}

/// Why an endpoint closes a connection. It is sent as QUIC's application error code, together with
/// a reason in words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CloseCode {
    /// The process is stopping: dial another server, or this one later.
    Stopping,
    /// A server did not present a certificate of the cluster.
    NotAMember,
    /// The first message was not the one that the protocol requires.
    Unintelligible,
}

impl From<CloseCode> for VarInt {
    fn from(code: CloseCode) -> Self {
        Self::from_u32(match code {
            CloseCode::Stopping => 1,
            CloseCode::NotAMember => 2,
            CloseCode::Unintelligible => 3,
        })
    }
}

/// Why a dial, which is an attempt to connect to a server, failed. A failed dial leaves no
/// connection open.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum DialError {
    /// The name cannot be resolved.
    #[error("{name} cannot be resolved ({reason}); check the server's address")]
    Unresolved {
        /// The host and port.
        name: String,
        /// The system error.
        reason: String,
    },
    /// Nothing is listening at the address.
    #[error("nothing is listening on {address}; is the server running?")]
    Unreachable {
        /// The dialled address.
        address: SocketAddr,
    },
    /// This machine cannot send to the address.
    #[error("this machine cannot send to {address}: {reason}")]
    NoWay {
        /// The dialled address.
        address: SocketAddr,
        /// The underlying error.
        reason: String,
    },
    /// The server did not respond in time.
    #[error("no answer from {address} in {limit:?}; is a firewall blocking UDP?")]
    TimedOut {
        /// The dialled address.
        address: SocketAddr,
        /// The timeout.
        limit: Duration,
    },
    /// The server presented no certificate that we trust.
    #[error(
        "{address} is not a server of this cluster ({reason}); check the address and the authority's \
         fingerprint or certificate"
    )]
    WrongCluster {
        /// The dialled address.
        address: SocketAddr,
        /// The TLS error.
        reason: String,
    },
    /// The server's certificate has expired according to our clock.
    #[error(
        "the certificate of {address} has expired according to this machine's clock ({reason}): check the \
         clock, then renew the certificate on that server (chatty-server renew)"
    )]
    OutOfTime {
        /// The dialled address.
        address: SocketAddr,
        /// The TLS error.
        reason: String,
    },
    /// The server does not trust our certificate.
    #[error(
        "{address} rejected our certificate ({reason}); if it has expired, renew it \
         (chatty-server renew), otherwise get one from that cluster's authority"
    )]
    CertificateRefused {
        /// The dialled address.
        address: SocketAddr,
        /// The reason that the server gave.
        reason: String,
    },
    /// The server refused the connection before the handshake, as it does when it is overloaded.
    #[error("{address} is not accepting more connections; try again later")]
    Busy {
        /// The dialled address.
        address: SocketAddr,
    },
    /// The server closed the connection with an application code (see [`CloseCode`]) and a reason.
    #[error("{address} refused: {reason} (code {code})")]
    Refused {
        /// The dialled address.
        address: SocketAddr,
        /// The close code.
        code: u64,
        /// The close reason.
        reason: String,
    },
    /// The server uses another protocol or version.
    #[error("{address} runs an incompatible version of chatty; upgrade the older side")]
    Unintelligible {
        /// The dialled address.
        address: SocketAddr,
    },
    /// A client's endpoint was asked to dial as a server, but has no certificate to present.
    #[error("a client cannot dial as a server")]
    NotAServer,
    /// Our own endpoint is closed.
    #[error("this endpoint is closed")]
    Stopped,
    /// The TCP connection failed.
    #[error("connecting to {address} over TCP: {reason}")]
    Tcp {
        /// The dialled address.
        address: SocketAddr,
        /// The system or TLS error.
        reason: String,
    },
    /// QUIC failed in another way.
    #[error("connecting to {address}: {error}")]
    Transport {
        /// The dialled address.
        address: SocketAddr,
        /// The QUIC error.
        error: ConnectionError,
    },
}

/// The TLS alerts (RFC 8446, section 6) that reject a certificate. QUIC carries each as the error
/// code 0x100 + alert.
const CERTIFICATE_ALERTS: [u8; 9] = [
    42,  // bad_certificate
    43,  // unsupported_certificate
    44,  // certificate_revoked
    45,  // certificate_expired
    46,  // certificate_unknown
    48,  // unknown_ca
    49,  // access_denied
    51,  // decrypt_error: the signature is that of another authority for the same cluster ID
    116, // certificate_required
];
/// The `certificate_expired` alert.
pub(super) const EXPIRED_ALERT: u8 = 45;
/// The `no_application_protocol` alert, which means that the two sides have no protocol in common.
const ALPN_ALERT: u8 = 120;

/// Whether a QUIC error code is one of the [`CERTIFICATE_ALERTS`].
pub(super) fn is_certificate_alert(code: TransportErrorCode) -> bool {
    CERTIFICATE_ALERTS.iter().any(|&alert| code == TransportErrorCode::crypto(alert))
}

impl DialError {
    /// Translates the error of a dial that quinn could not even start.
    pub(super) fn from_failed_start(address: SocketAddr, error: ConnectError) -> Self {
        match error {
            ConnectError::EndpointStopping => Self::Stopped,
            error => Self::NoWay { address, reason: error.to_string() },
        }
    }

    /// Translates the error with which a connection has ended during a dial.
    pub(super) fn from_connection(address: SocketAddr, error: ConnectionError) -> Self {
        let expired = TransportErrorCode::crypto(EXPIRED_ALERT);
        let no_common_protocol = TransportErrorCode::crypto(ALPN_ALERT);

        match error {
            ConnectionError::LocallyClosed => Self::Stopped,

            // `TransportError` means that our side aborted, here because of the server's
            // certificate.
            ConnectionError::TransportError(error) if error.code == expired => {
                Self::OutOfTime { address, reason: error.reason }
            }
            ConnectionError::TransportError(error) if is_certificate_alert(error.code) => {
                Self::WrongCluster { address, reason: error.reason }
            }

            // `ConnectionClosed` means that the server's QUIC or TLS layer aborted.
            ConnectionError::ConnectionClosed(close) if is_certificate_alert(close.error_code) => {
                Self::CertificateRefused { address, reason: printable(&close.reason) }
            }
            ConnectionError::ConnectionClosed(close) if close.error_code == no_common_protocol => {
                Self::Unintelligible { address }
            }
            ConnectionError::ConnectionClosed(close)
                if close.error_code == TransportErrorCode::CONNECTION_REFUSED =>
            {
                Self::Busy { address }
            }

            // `ApplicationClosed` means that chatty itself closed the connection on the server.
            ConnectionError::ApplicationClosed(close) => Self::Refused {
                address,
                code: close.error_code.into_inner(),
                reason: printable(&close.reason),
            },
            ConnectionError::VersionMismatch => Self::Unintelligible { address },
            error => Self::Transport { address, error },
        }
    }
}

/// Makes remote text safe to display. Control characters could otherwise manipulate the terminal.
fn printable(text: &[u8]) -> String {
    let text = String::from_utf8_lossy(text);
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}
