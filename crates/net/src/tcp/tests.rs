//! Tests of the TCP transport.

use std::net::Ipv4Addr;

use bytes::{BufMut as _, Bytes};
use chatty_protocol::id::{ClusterId, ServerId, ServerName};
use socket2::{Domain, Socket, Type};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::*;
use crate::frame::{FrameReader, FrameWriter, RawFrame};
use crate::pki::{Authority, Fingerprint, Identity, SERVER_VALIDITY};
use crate::tls::ALPN_CLIENT;
use crate::tls::tests::over_tcp;

/// Time limit for what should happen at once: only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A server that sends back what comes, on a port of its own.
struct Echo {
    address: SocketAddr,
    authority: Authority,
}

impl Echo {
    async fn start(protocols: &[&[u8]]) -> Self {
        let authority = authority();
        let cluster = authority.cluster();
        let server_name = ServerName::new("s1").unwrap();
        let server = ServerId::new(1);
        let identity = Identity { cluster, slot: server_name, generation: 1, server };
        let credentials = authority.issue_server(&identity, SERVER_VALIDITY).unwrap();
        let tls = TlsAcceptor::from(over_tcp(&credentials, authority.cert_pem(), protocols));
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                // The client reports handshake errors.
                if let Ok(stream) = tls.accept(stream).await {
                    let (from, to) = tokio::io::split(stream);
                    echo(FrameReader::new(from), FrameWriter::new(FlushingSink::new(to))).await;
                }
            }
        });
        Self { address, authority }
    }

    async fn dial(&self, pinned: Fingerprint) -> Result<(Incoming, Outgoing), DialError> {
        let trust = Trust::pinned(pinned).unwrap();
        dial_name(&self.address.to_string(), Port::Named, &[], &trust, TIMEOUT).await
    }
}

async fn echo<R, W>(mut from: FrameReader<R>, mut to: FrameWriter<FlushingSink<W>>)
where
    R: tokio::io::AsyncRead + Unpin,
    W: tokio::io::AsyncWrite + Unpin + Send,
{
    while let Ok(Some(frame)) = from.next().await {
        to.push(frame.kind, |body| body.put_slice(&frame.body)).unwrap();
        to.flush().await.unwrap();
    }
}

fn authority() -> Authority {
    Authority::generate(ClusterId::new(1)).unwrap()
}

#[tokio::test]
async fn a_client_talks_to_the_cluster_it_pinned_over_tcp() {
    let server = Echo::start(&[b"http/1.1", ALPN_CLIENT]).await;
    let (from, to) = server.dial(server.authority.fingerprint()).await.unwrap();
    let mut from = FrameReader::new(from);
    let mut to = FrameWriter::new(to);
    let long = RawFrame { kind: 9, body: Bytes::from(vec![3; 500_000]) };
    to.push(long.kind, |body| body.put_slice(&long.body)).unwrap();

    let (flushed, frame) = tokio::join!(to.flush(), from.next());

    flushed.unwrap();
    assert!(frame.unwrap() == Some(long));
}

#[tokio::test]
async fn over_tcp_too_a_client_refuses_every_authority_but_the_pinned_one() {
    let server = Echo::start(&[ALPN_CLIENT]).await;
    // Of a cluster with the same id.
    let error = server.dial(authority().fingerprint()).await.unwrap_err();
    assert!(matches!(error, DialError::WrongCluster { .. }), "{error:?}");
}

#[tokio::test]
async fn http_only_port_is_an_incompatible_server() {
    let web: [&[&[u8]]; 2] = [&[], &[b"http/1.1"]];
    for protocols in web {
        let server = Echo::start(protocols).await;
        let error = server.dial(server.authority.fingerprint()).await.unwrap_err();
        assert_eq!(error, DialError::Unintelligible { address: server.address });
    }
}

#[tokio::test]
async fn closed_port_is_reported_immediately() {
    // Keep it bound, so that nothing else takes the port.
    let held = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    held.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into()).unwrap();
    let address = held.local_addr().unwrap().as_socket().unwrap();
    let server = Echo { address, authority: authority() };
    let error = server.dial(server.authority.fingerprint()).await.unwrap_err();
    assert_eq!(error, DialError::Unreachable { address });
}

#[test]
fn port_443_is_tried_once_and_not_on_loopback() {
    let at = |texts: &[&str]| texts.iter().map(|text| text.parse().unwrap()).collect::<Vec<_>>();
    let addresses =
        ["10.0.0.1:7400", "10.0.0.2:443", "127.0.0.1:7400", "[::1]:7400", "[fd00::1]:7400"];
    assert_eq!(Port::Named.select(at(&addresses)), at(&addresses));
    assert_eq!(Port::Https.select(at(&addresses)), at(&["10.0.0.1:443", "[fd00::1]:443"]));
}
