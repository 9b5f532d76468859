//! The TCP sockets of the door, and how little the kernel may hold back for a slow client.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener as StdListener};
use std::time::Duration;

use socket2::{Domain, Protocol, SockRef, Socket, TcpKeepalive, Type};
use tokio::net::{TcpListener, TcpStream};

use super::Door;

/// The most connections that wait to be taken.
const WAITING: i32 = 1024;
/// A socket that could not be made, or is not to be made yet, is tried again after this.
const AGAIN: Duration = Duration::from_secs(1);
/// What the kernel keeps of what was sent and is not acknowledged: 5 Mbit/s at 100 ms.
const SEND_BYTES: usize = 64 << 10;
/// Of that, what it has not sent yet.
const UNSENT_BYTES: u32 = 16 << 10;
/// The kernel asks a silent client this often whether it is there…
const ASK_EVERY: Duration = Duration::from_secs(10);
/// … and gives up one that takes nothing for this long. A slow one may need a minute to make room for more.
const STUCK_MAX: Duration = Duration::from_secs(90);

/// Takes an address, one of those at which the page is to be. `[::]` stands for all of IPv4, too, unless others of them
/// are there for that.
///
/// # Errors
/// The system's.
pub(crate) fn bind(address: SocketAddr, all: &[SocketAddr]) -> io::Result<StdListener> {
    let is_all = address.is_ipv6() && address.ip().is_unspecified();
    let made = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP));
    let (socket, address) = match made {
        // Some machines have no IPv6: all their addresses are of IPv4.
        Err(_) if is_all => {
            let socket = Socket::new(Domain::IPV4, Type::STREAM, Some(Protocol::TCP))?;
            (socket, SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())))
        }
        made => (made?, address),
    };
    if address.is_ipv6() && is_all {
        let is_of_ipv4 = |other: &SocketAddr| other.is_ipv4() && other.port() == address.port();
        socket.set_only_v6(all.iter().any(is_of_ipv4))?;
    }
    // Connections of an earlier process may still be dying there.
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    socket.listen(WAITING)?;
    socket.set_nonblocking(true)?;
    Ok(socket.into())
}

/// Takes connections at that address until the task is aborted. `bound` is what came of [`bind`].
///
/// A browser tries the next address of a name only where nobody answers. So a server that shares its name and
/// takes no clients does not listen, until it takes some again. Programs know each server by itself, and go on.
pub(super) async fn run(door: Door, address: SocketAddr, bound: io::Result<StdListener>) {
    let mut listener = listen(&door, address, bound).await;
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = door.0.refuses.notified() => {
                drop(listener);
                tracing::info!("stopped listening on {address} (TCP), so that browsers use the other servers");
                while door.takes_clients().await.is_err() {
                    tokio::time::sleep(AGAIN).await;
                }
                let bound = bind(address, &door.0.web.listen);
                listener = listen(&door, address, bound).await;
                continue;
            }
        };
        match accepted {
            Ok((stream, from)) => {
                if let Err(error) = tune(&stream) {
                    tracing::debug!(%from, "a connection closed before it was accepted: {error}");
                    continue;
                }
                tokio::spawn(door.clone().serve(stream, from));
            }
            Err(error) => {
                // Too many open files, say: later there may be room.
                tracing::debug!(%error, "failed to accept a connection");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

/// A server without its page is a server all the same, so it goes on and tries again.
async fn listen(
    door: &Door,
    address: SocketAddr,
    mut bound: io::Result<StdListener>,
) -> TcpListener {
    let mut told = false;
    loop {
        match bound.and_then(TcpListener::from_std) {
            Ok(listener) => {
                tracing::info!("serving the web app on {address} (TCP)");
                return listener;
            }
            Err(error) => {
                if !told {
                    tracing::warn!(
                        "cannot serve the web app on {address} (TCP): {error}; retrying"
                    );
                    told = true;
                }
            }
        }
        tokio::time::sleep(AGAIN).await;
        bound = bind(address, &door.0.web.listen);
    }
}

fn tune(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket.set_send_buffer_size(SEND_BYTES)?;
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(ASK_EVERY).with_interval(ASK_EVERY))?;
    #[cfg(target_os = "linux")]
    {
        socket.set_tcp_notsent_lowat(UNSENT_BYTES)?;
        socket.set_tcp_user_timeout(Some(STUCK_MAX))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::net::Ipv6Addr;

    use tokio::time::timeout;

    use super::*;

    #[test]
    fn a_page_can_be_at_addresses_of_ipv4_and_at_all_of_ipv6() {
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
    async fn the_kernel_holds_little_back_for_a_client_that_reads_nothing() {
        let listener = bind(SocketAddr::from(([127, 0, 0, 1], 0)), &[]).unwrap();
        let listener = TcpListener::from_std(listener).unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (stream, _) = listener.accept().await.unwrap();
        tune(&stream).unwrap();
        let mut taken = 0;
        // By itself it would take 4 MB.
        while timeout(Duration::from_millis(200), stream.writable()).await.is_ok() {
            taken += stream.try_write(&[0; 1024]).unwrap_or(0);
        }
        assert!((1..512 << 10).contains(&taken), "{taken} bytes");
        drop(client);
    }
}
