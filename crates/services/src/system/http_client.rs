//! The steps of one outgoing HTTP request: [`connect`], [`Tls::handshake`] for HTTPS, and
//! [`exchange`]. Callers decide which addresses may be contacted, and set the time limit.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, SignatureScheme};
use rustls_platform_verifier::Verifier;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::OnceCell;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// How long one address has to accept the connection before the next is tried.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// The maximum size of a response's headers.
const HEADER_BYTES_MAX: usize = 16 * 1024;

/// A TLS client that trusts the system's root certificates. It loads them on first use.
#[derive(Default)]
pub struct Tls {
    extra_roots: Vec<CertificateDer<'static>>,
    connector: OnceCell<TlsConnector>,
}

impl Tls {
    pub(crate) fn with_extra_roots(extra_roots: Vec<CertificateDer<'static>>) -> Self {
        Self { extra_roots, connector: OnceCell::new() }
    }

    pub(crate) const fn has_extra_roots(&self) -> bool {
        !self.extra_roots.is_empty()
    }

    pub async fn handshake(
        &self,
        host: &str,
        stream: TcpStream,
    ) -> io::Result<TlsStream<TcpStream>> {
        let load = || async {
            let roots = self.extra_roots.clone();
            tokio::task::spawn_blocking(|| connector(roots)).await?.map_err(|error| {
                io::Error::other(format!("cannot load the system's root certificates: {error}"))
            })
        };
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        self.connector.get_or_try_init(load).await?.connect(name, stream).await
    }
}

/// Verifies certificate chains as usual, but also accepts a server whose certificate is itself one
/// of the extra roots. OpenSSL marks a self-signed certificate as a certificate authority's, and
/// the usual verification rejects such a certificate for a server.
#[derive(Debug)]
struct TrustedCertificates {
    extra_roots: Vec<CertificateDer<'static>>,
    chains: Verifier,
}

impl ServerCertVerifier for TrustedCertificates {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.extra_roots.iter().any(|root| root == certificate) {
            return Ok(ServerCertVerified::assertion());
        }
        self.chains.verify_server_cert(certificate, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chains.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chains.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}

fn connector(extra_roots: Vec<CertificateDer<'static>>) -> Result<TlsConnector, rustls::Error> {
    let crypto = Arc::new(rustls::crypto::ring::default_provider());
    let chains = Verifier::new_with_extra_roots(extra_roots.clone(), crypto.clone())?;
    let verifier = TrustedCertificates { extra_roots, chains };
    let config = ClientConfig::builder_with_provider(crypto)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    Ok(Arc::new(config.with_no_client_auth()).into())
}

/// Connects to the first address that answers, alternating between IPv6 and IPv4 in case one is
/// broken.
pub async fn connect(mut addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut error = io::Error::other("it has no address");
    let mut next = 0;
    while !addresses.is_empty() {
        let address = addresses.remove(next);
        error = match tokio::time::timeout(CONNECT_LIMIT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return stream.set_nodelay(true).map(|()| stream),
            Ok(Err(error)) => error,
            Err(elapsed) => elapsed.into(),
        };
        next = addresses.iter().position(|other| other.is_ipv4() != address.is_ipv4()).unwrap_or(0);
    }
    Err(error)
}

/// Sends a request, and keeps the connection open until `read` is done with the response. It
/// follows no redirect.
pub async fn exchange<F: Future>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    request: Request<Full<Bytes>>,
    read: impl FnOnce(Response<Incoming>) -> F,
) -> hyper::Result<F::Output> {
    let (mut sender, connection) = http1::Builder::new()
        .max_buf_size(HEADER_BYTES_MAX)
        .handshake(TokioIo::new(stream))
        .await?;
    let exchange = async { Ok(read(sender.send_request(request).await?).await) };

    // The connection must be polled for the exchange to make progress. This future never finishes,
    // because the exchange reports the connection's errors, and may outlast the connection.
    let drive = async {
        _ = connection.await;
        std::future::pending().await
    };
    tokio::select! {
        result = exchange => result,
        never = drive => never,
    }
}
