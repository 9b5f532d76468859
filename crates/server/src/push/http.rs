//! One HTTPS request to a push service. It resolves the name once, connects only to addresses that it
//! has checked, and follows no redirect.

use std::fmt::Display;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use chatty_core::types::push::{Endpoint, PushOutcome};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::client::conn::http1;
use hyper::header::RETRY_AFTER;
use hyper::{HeaderMap, Request, StatusCode};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use rustls_platform_verifier::BuilderVerifierExt as _;
use tokio::net::{TcpStream, lookup_host};
use tokio::sync::OnceCell;
use tokio_rustls::TlsConnector;

use super::{Failure, addresses};

/// How long one address has to accept the connection before the next is tried.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// The maximum size of a response's headers.
const HEADER_BYTES_MAX: usize = 16 * 1024;
/// A longer explanation of an error is not logged.
const EXPLANATION_BYTES_MAX: usize = 1024;

pub(super) type PushRequest = Request<Full<Bytes>>;

/// An HTTPS client that trusts the system's root certificates. It loads them on first use.
#[derive(Default)]
pub(super) struct Client(OnceCell<TlsConnector>);

fn failed(error: impl Display) -> Failure {
    (PushOutcome::Failed, error.to_string())
}

impl Client {
    pub(super) async fn send(&self, to: &Endpoint, request: PushRequest) -> Result<(), Failure> {
        let load = || async { tokio::task::spawn_blocking(connector).await.map_err(failed)? };
        let tls = self.0.get_or_try_init(load).await?;
        let host = to.authority.host.clone();
        let resolved = lookup_host((host.as_str(), to.authority.port)).await.map_err(failed)?;
        let stream = connect(addresses::allowed(resolved, to.is_listed)).await.map_err(failed)?;
        let name = ServerName::try_from(host).map_err(failed)?;
        let stream = TokioIo::new(tls.connect(name, stream).await.map_err(failed)?);
        let (mut sender, connection) = http1::Builder::new()
            .max_buf_size(HEADER_BYTES_MAX)
            .handshake(stream)
            .await
            .map_err(failed)?;
        let exchange = async {
            let (head, body) = sender.send_request(request).await.map_err(failed)?.into_parts();
            let outcome = outcome(head.status, &head.headers, SystemTime::now());
            if outcome == PushOutcome::Accepted {
                return Ok(());
            }
            let body = Limited::new(body, EXPLANATION_BYTES_MAX).collect().await;
            let body = body.map(|body| body.to_bytes()).unwrap_or_default();
            Err((outcome, format!("{} {:?}", head.status, String::from_utf8_lossy(&body))))
        };
        // The exchange reports the connection's errors, and may finish after the connection has.
        let drive = async {
            _ = connection.await;
            std::future::pending().await
        };
        tokio::select! {
            result = exchange => result,
            never = drive => never,
        }
    }
}

fn connector() -> Result<TlsConnector, Failure> {
    let config =
        ClientConfig::builder_with_provider(rustls::crypto::ring::default_provider().into())
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_platform_verifier())
            .map_err(|error| {
                failed(format!("cannot load the system's root certificates: {error}"))
            })?;
    Ok(Arc::new(config.with_no_client_auth()).into())
}

/// Connects to the first address that answers, alternating between IPv6 and IPv4 in case one is broken.
async fn connect(mut addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut error =
        io::Error::other("it has no public address; list it in push.extra_hosts to allow that");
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

/// What a response means (RFC 8030, sections 5, 7.3 and 8.4).
fn outcome(status: StatusCode, headers: &HeaderMap, now: SystemTime) -> PushOutcome {
    let retry_after = || {
        let value = headers.get(RETRY_AFTER)?.to_str().ok()?;
        let date =
            || Some(httpdate::parse_http_date(value).ok()?.duration_since(now).unwrap_or_default());
        value.parse().ok().map(Duration::from_secs).or_else(date)
    };
    match status.as_u16() {
        200..=299 => PushOutcome::Accepted,
        404 | 410 => PushOutcome::Gone,
        // Microsoft's service throttles with 406.
        406 | 408 | 429 | 500..=599 => {
            retry_after().map_or(PushOutcome::Failed, PushOutcome::RetryAfter)
        }
        _ => PushOutcome::Rejected,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn responses_decide_whether_and_when_to_retry() {
        let after = |seconds| PushOutcome::RetryAfter(Duration::from_secs(seconds));
        for (status, retry_after, expected) in [
            (201, None, PushOutcome::Accepted),
            (307, None, PushOutcome::Rejected),
            (403, Some("5"), PushOutcome::Rejected),
            (404, None, PushOutcome::Gone),
            (410, None, PushOutcome::Gone),
            (429, Some("120"), after(120)),
            (429, Some("soon"), PushOutcome::Failed),
            (500, None, PushOutcome::Failed),
            (503, Some("Thu, 01 Jan 1970 00:01:00 GMT"), after(60)),
        ] {
            let headers = retry_after.map(|value| (RETRY_AFTER, value.parse().unwrap()));
            let (code, headers) = (status.try_into().unwrap(), headers.into_iter().collect());
            assert_eq!(outcome(code, &headers, SystemTime::UNIX_EPOCH), expected, "{status}");
        }
    }
}
