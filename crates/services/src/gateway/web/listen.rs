//! The web gateway's TCP listeners, and the socket options that limit kernel buffering for slow
//! clients.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener as StdListener};
use std::time::Duration;

use socket2::{Domain, Protocol, SockRef, Socket, TcpKeepalive, Type};
use tokio::net::{TcpListener, TcpStream};

use super::WebGateway;

/// The listen backlog.
const BACKLOG: i32 = 1024;
/// How often a suspended listener checks whether it can resume.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The pause after a failure to accept a connection.
const ACCEPT_ERROR_DELAY: Duration = Duration::from_millis(100);
/// A session's send buffer for unacknowledged data: 5 Mbit/s at 100 ms.
const SEND_BYTES: usize = 64 << 10;
/// The part of any connection's send buffer that may be unsent.
const UNSENT_BYTES: u32 = 16 << 10;
/// The TCP keepalive interval.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// The silence before a WebSocket's first TCP keepalive. It has pings of its own.
const WEBSOCKET_KEEPALIVE_AFTER: Duration = Duration::from_secs(60);
/// The kernel drops a client that accepts no data for this long. A slow client may need a minute to
/// open its window.
const USER_TIMEOUT: Duration = Duration::from_secs(90);

/// Binds one of the web listen addresses. `[::]` also covers IPv4, unless `all` has an IPv4 address
/// with the same port.
///
/// # Errors
/// The system error.
pub(crate) fn bind(address: SocketAddr, all: &[SocketAddr]) -> io::Result<StdListener> {
    let is_ipv6_wildcard = address.is_ipv6() && address.ip().is_unspecified();
    let created = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP));
    let (socket, address) = match created {
        // On a machine without IPv6, the wildcard address means all IPv4 addresses.
        Err(_) if is_ipv6_wildcard => {
            let socket = Socket::new(Domain::IPV4, Type::STREAM, Some(Protocol::TCP))?;
            (socket, SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())))
        }
        created => (created?, address),
    };
    if address.is_ipv6() && is_ipv6_wildcard {
        let has_ipv4_listener =
            all.iter().any(|other| other.is_ipv4() && other.port() == address.port());
        socket.set_only_v6(has_ipv4_listener)?;
    }

    // Connections of an earlier process may still be closing.
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    socket.set_nonblocking(true)?;
    Ok(socket.into())
}

/// Accepts connections at this address until the task is aborted. `bound` is the result of
/// [`bind`].
///
/// A browser only tries a name's next address if the connection fails. So a server that shares its
/// name stops listening while it accepts no clients. Native clients know each server individually
/// and fail over by themselves.
pub(super) async fn run(gateway: WebGateway, address: SocketAddr, bound: io::Result<StdListener>) {
    let mut listener = listen(&gateway, address, bound).await;

    // This future is created outside the loop, because a connection's task may give the signal
    // before the loop waits again.
    let mut suspended = std::pin::pin!(gateway.0.suspend.notified());
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = &mut suspended => {
                drop(listener);
                tracing::info!("stopped listening on {address} (TCP), so that browsers use the other servers");
                while gateway.accepts_clients().await.is_err() {
                    tokio::time::sleep(RETRY_DELAY).await;
                }
                suspended.set(gateway.0.suspend.notified());
                let bound = bind(address, &gateway.0.web.listen);
                listener = listen(&gateway, address, bound).await;
                continue;
            }
        };
        match accepted {
            Ok((stream, from)) => {
                if let Err(error) = tune(&stream) {
                    tracing::debug!(%from, "a connection closed before it was accepted: {error}");
                    continue;
                }
                tokio::spawn(gateway.clone().serve(stream, from));
            }
            Err(error) => {
                // For example, too many open files, which may pass.
                tracing::debug!(%error, "failed to accept a connection");
                tokio::time::sleep(ACCEPT_ERROR_DELAY).await;
            }
        }
    }
}

/// Turns `bound` into a listener. If binding failed, it tries again until it succeeds.
async fn listen(
    gateway: &WebGateway,
    address: SocketAddr,
    bound: io::Result<StdListener>,
) -> TcpListener {
    let failures = &gateway.0.monitor.bind_failures;
    failures.listen("the web app", address, bound, || bind(address, &gateway.0.web.listen)).await
}

/// Sets the options that every accepted connection has.
pub(in crate::gateway) fn tune(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket.set_tcp_keepalive(
        &TcpKeepalive::new().with_time(KEEPALIVE_INTERVAL).with_interval(KEEPALIVE_INTERVAL),
    )?;
    #[cfg(target_os = "linux")]
    {
        socket.set_tcp_notsent_lowat(UNSENT_BYTES)?;
        socket.set_tcp_user_timeout(Some(USER_TIMEOUT))?;
    }
    Ok(())
}

/// Limits the send buffer of a connection that has become a session. This can't be undone, and file
/// transfers need the buffer to grow with their link's speed.
pub(in crate::gateway) fn limit_send_buffer(socket: &Socket) {
    // The connection may be closed.
    let _ = socket.set_send_buffer_size(SEND_BYTES);
}

/// Delays the TCP keepalives of a WebSocket, whose own pings already check the connection.
pub(super) fn relax_keepalive(socket: &Socket) {
    // The connection may be closed.
    let _ = socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(WEBSOCKET_KEEPALIVE_AFTER));
}

#[cfg(test)]
mod tests {
    use std::net::Ipv6Addr;

    use tokio::time::timeout;

    use super::*;

    #[test]
    fn ipv4_address_and_ipv6_wildcard_can_share_a_port() {
        if Socket::new(Domain::IPV6, Type::STREAM, None).is_err() {
            return; // this machine has no IPv6
        }
        let listener = bind(SocketAddr::from(([127, 0, 0, 1], 0)), &[]).unwrap();
        let four = listener.local_addr().unwrap();
        let six = SocketAddr::from((Ipv6Addr::UNSPECIFIED, four.port()));
        assert!(bind(six, &[six]).is_err(), "alone it is for both");
        bind(six, &[four, six]).unwrap();
    }

    #[tokio::test]
    async fn kernel_buffers_little_for_a_stalled_client() {
        let listener = bind(SocketAddr::from(([127, 0, 0, 1], 0)), &[]).unwrap();
        let listener = TcpListener::from_std(listener).unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (stream, _) = listener.accept().await.unwrap();
        tune(&stream).unwrap();
        limit_send_buffer(&SockRef::from(&stream));
        stream.writable().await.unwrap();
        let mut taken = 0;
        // By default it would buffer 4 MB.
        while timeout(Duration::from_millis(200), stream.writable()).await.is_ok() {
            taken += stream.try_write(&[0; 1024]).unwrap_or(0);
        }
        assert!((1..512 << 10).contains(&taken), "{taken} bytes");
        drop(client);
    }
}
