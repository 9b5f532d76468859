//! Connects a client to a server over TCP and TLS, for networks that block UDP and therefore QUIC.
//!
//! [`dial_name`] opens a connection for a chat session, and [`dial_transfer`] opens one for a file.
//! The server authenticates as it does over QUIC. The connection then carries the same bytes as a
//! single QUIC stream would.
//!
//! The caller must detect a dead server by itself. Unlike QUIC, TCP doesn't show the caller which
//! packets were acknowledged, and a dead server shows up as a closed connection or not at all.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use rustls::pki_types::ServerName;
use rustls::{AlertDescription, Error};
use socket2::SockRef;
use tokio::io::{ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::endpoint::DialError;
use crate::resolve;
use crate::sink::FlushingSink;
use crate::tls::{ANY_SERVER, Trust};
use crate::transfer::Requester;

/// The size of the send buffer of a chat session's socket. It is small, so that a long request
/// shows progress (see [`FlushingSink::chunks_flushed`]). It allows about 1 Mbit/s at a round trip
/// of 100 ms.
const SEND_BUFFER_BYTES: usize = 16 << 10;
/// The HTTPS port, which restrictive networks are most likely to allow.
const HTTPS_PORT: u16 = 443;

/// The receiving half of a connection.
pub type Incoming = ReadHalf<TlsStream<TcpStream>>;
/// The sending half of a connection.
pub type Outgoing = FlushingSink<WriteHalf<TlsStream<TcpStream>>>;

/// Which port of a server is dialled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    /// The port in the server's address.
    Named,
    /// Port 443 on the same host. Not used on loopback, where there is no firewall and the port
    /// belongs to another program.
    Https,
}

impl Port {
    /// Given a server's resolved addresses, returns the addresses to dial for this choice of port.
    fn select(self, addresses: Vec<SocketAddr>) -> Vec<SocketAddr> {
        match self {
            Self::Named => addresses,
            // An address that already has the HTTPS port is covered by `Named`.
            Self::Https => addresses
                .into_iter()
                .filter(|address| address.port() != HTTPS_PORT)
                .filter(|address| !address.ip().to_canonical().is_loopback())
                .map(|address| SocketAddr::new(address.ip(), HTTPS_PORT))
                .collect(),
        }
    }
}

/// Connects to a server for a chat session. The addresses are tried in this order, and the first to
/// answer wins:
///
/// - Those of `name`, which is the server's `host:port`. `port` says which port to use for them.
/// - Those of `others`, which are further `host:port` names that the server has announced.
///
/// `trust` says which certificates to accept, and `limit` is the timeout for each address.
///
/// # Errors
/// See [`DialError`]; nothing is left open.
pub async fn dial_name(
    name: &str,
    port: Port,
    others: &[String],
    trust: &Trust,
    limit: Duration,
) -> Result<(Incoming, Outgoing), DialError> {
    let stream = dial_stream(name, port, others, trust, limit).await?;
    let (reader, writer) = tokio::io::split(stream);
    Ok((reader, FlushingSink::new(writer)))
}

/// Like [`dial_name`], for one file transfer. `trust` must come from [`Trust::for_transfers`].
///
/// # Errors
/// See [`DialError`]; nothing is left open.
pub async fn dial_transfer(
    name: &str,
    port: Port,
    others: &[String],
    trust: &Trust,
    limit: Duration,
) -> Result<Requester, DialError> {
    let stream = dial_stream(name, port, others, trust, limit).await?;
    let (reader, writer) = tokio::io::split(stream);
    Ok(Requester::new(reader, writer))
}

/// Returns a TLS stream to the first address that answers. [`dial_name`] explains the parameters.
async fn dial_stream(
    name: &str,
    port: Port,
    others: &[String],
    trust: &Trust,
    limit: Duration,
) -> Result<TlsStream<TcpStream>, DialError> {
    let mut addresses = port.select(resolve::look_up(name).await?);
    for other in others {
        // Skip names that no longer resolve.
        addresses.extend(resolve::look_up(other).await.unwrap_or_default());
    }

    let dial = |address| {
        let trust = trust.clone();
        async move {
            match tokio::time::timeout(limit, connect(address, &trust)).await {
                Ok(result) => result,
                Err(_) => {
                    Err(DialError::Tcp { address, reason: format!("no answer in {limit:?}") })
                }
            }
        }
    };
    let (_, stream) = resolve::dial_any(name, addresses, dial).await?;
    Ok(stream)
}

/// Connects to one address and completes the TLS handshake.
async fn connect(address: SocketAddr, trust: &Trust) -> Result<TlsStream<TcpStream>, DialError> {
    let dial_error = |error: io::Error| match error.kind() {
        io::ErrorKind::ConnectionRefused => DialError::Unreachable { address },
        _ => DialError::Tcp { address, reason: error.to_string() },
    };
    let stream = TcpStream::connect(address).await.map_err(dial_error)?;

    // Disable Nagle's algorithm, since frames are already batched.
    stream.set_nodelay(true).map_err(dial_error)?;

    // A file transfer keeps the system's send buffer, since a small one limits its speed.
    if !trust.is_for_transfers() {
        SockRef::from(&stream).set_send_buffer_size(SEND_BUFFER_BYTES).map_err(dial_error)?;
    }

    // The client recognises its cluster by a fingerprint, so the name in TLS is a placeholder.
    let placeholder_name = ServerName::try_from(ANY_SERVER)
        .map_err(|error| DialError::Tcp { address, reason: error.to_string() })?;
    let connecting = TlsConnector::from(trust.tcp.clone()).connect(placeholder_name, stream);
    let stream = connecting.await.map_err(|error| handshake_error(address, &error))?;

    // The handshake also succeeds if the server selects no application protocol at all.
    let (_, tls) = stream.get_ref();
    let expected_protocol = trust.tcp.alpn_protocols.first().map(Vec::as_slice);
    if tls.alpn_protocol() != expected_protocol {
        return Err(DialError::Unintelligible { address });
    }
    Ok(stream)
}

/// Maps a TLS error to the error that a QUIC handshake would report.
fn handshake_error(address: SocketAddr, error: &io::Error) -> DialError {
    let reason = error.to_string();

    // `tokio_rustls` wraps the TLS library's errors in I/O errors.
    let tls_error = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>());
    match tls_error {
        // The cause is classified by its TLS alert, which is all that QUIC reports.
        Some(Error::InvalidCertificate(cause)) => match AlertDescription::from(cause.clone()) {
            AlertDescription::CertificateExpired => DialError::OutOfTime { address, reason },
            _ => DialError::WrongCluster { address, reason },
        },
        Some(Error::AlertReceived(AlertDescription::NoApplicationProtocol)) => {
            DialError::Unintelligible { address }
        }
        _ => DialError::Tcp { address, reason },
    }
}

#[cfg(test)]
mod tests;
