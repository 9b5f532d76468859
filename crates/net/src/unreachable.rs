//! The UDP socket under a QUIC endpoint. It reports hints that a server has died, and separates the
//! media of calls from QUIC's packets.
//!
//! When nothing listens on a port, that machine's kernel answers a datagram with ICMP "port
//! unreachable". This *hint* takes one round trip instead of an idle timeout.
//!
//! A hint is not proof. Anyone who guesses two ports can forge one, a dead machine sends none, and
//! a restarted server may already be back. Check with the peer before acting on it.
//!
//! Enabling these errors has a cost: the next call on the socket fails with an error about a
//! different datagram. This socket hides such errors from QUIC, which would treat the first as
//! fatal. A watcher task drains the error queue, because queued errors do not wake readers.

use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use quinn::udp::{RecvMeta, Transmit, UdpSocketState};
use quinn::{AsyncUdpSocket, UdpPoller};
use tokio::io::Interest;
use tokio::sync::broadcast;

#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "linux")]
use linux::ErrorQueue;

/// The maximum number of hints queued per receiver. Beyond that, the oldest are dropped.
const HINTS_MAX: usize = 64;
/// The maximum number of socket errors read before yielding to other tasks.
const ERRORS_MAX: usize = 64;
/// The most attempts to send a datagram. The kernel may report an error about an earlier one
/// instead; once that is read, the second attempt succeeds. The third is for an error that came in
/// between.
const SENDS_MAX: usize = 3;
/// The error number for a datagram that exceeds the path MTU (`EMSGSIZE`).
#[cfg(target_os = "linux")]
const TOO_LONG: i32 = nix::libc::EMSGSIZE;
#[cfg(not(target_os = "linux"))]
const TOO_LONG: i32 = 40;
/// One byte is not a QUIC packet, so a live receiver drops it silently.
const PROBE: &[u8] = &[0];

/// A stream of addresses that we sent to and that are unreachable.
#[derive(Debug)]
pub struct Hints(broadcast::Receiver<SocketAddr>);

impl Hints {
    /// Returns the next address, or `None` once the endpoint is gone. Cancel safe. A slow reader
    /// misses the oldest hints.
    pub async fn next(&mut self) -> Option<SocketAddr> {
        loop {
            match self.0.recv().await {
                Ok(address) => return Some(address),
                Err(broadcast::error::RecvError::Lagged(_)) => {}
                Err(broadcast::error::RecvError::Closed) => return None,
            }
        }
    }
}

/// A datagram that is not QUIC.
#[derive(Clone, Debug)]
pub struct Datagram {
    /// Its sender, never as an IPv4-mapped address.
    pub from: SocketAddr,
    /// The local address at which it arrived, from which the response must come.
    pub to: Option<std::net::IpAddr>,
    /// Its contents.
    pub bytes: Vec<u8>,
}

/// The callback for datagrams that are not QUIC, once it is set.
#[derive(Default)]
struct MediaReceiver(std::sync::OnceLock<Box<dyn Fn(Datagram) + Send + Sync>>);

impl std::fmt::Debug for MediaReceiver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MediaReceiver").finish_non_exhaustive()
    }
}

/// The socket under a QUIC endpoint.
#[derive(Debug)]
pub(crate) struct HintSocket {
    socket: tokio::net::UdpSocket,
    state: UdpSocketState,
    hints: broadcast::Sender<SocketAddr>,
    errors: ErrorQueue,
    media: MediaReceiver,
}

impl HintSocket {
    /// Wraps a bound socket.
    pub(crate) fn new(socket: UdpSocket) -> io::Result<Self> {
        Self::with_hints(socket, broadcast::Sender::new(HINTS_MAX))
    }

    /// Wraps another socket, whose hints go to this one's channel.
    pub(crate) fn sharing_hints(&self, socket: UdpSocket) -> io::Result<Self> {
        Self::with_hints(socket, self.hints.clone())
    }

    fn with_hints(socket: UdpSocket, hints: broadcast::Sender<SocketAddr>) -> io::Result<Self> {
        let errors = ErrorQueue::watch(&socket, hints.clone())?;
        let state = UdpSocketState::new((&socket).into())?;
        Ok(Self {
            socket: tokio::net::UdpSocket::from_std(socket)?,
            state,
            hints,
            errors,
            media: MediaReceiver::default(),
        })
    }

    pub(crate) fn hints(&self) -> Hints {
        Hints(self.hints.subscribe())
    }

    /// Injects a hint, as anyone who can send packets to this machine could.
    #[cfg(test)]
    pub(crate) fn forge_hint(&self, address: SocketAddr) {
        let _ = self.hints.send(address);
    }

    /// Sends a minimal datagram to `to`, which causes a hint if nothing listens there.
    pub(crate) fn probe(&self, to: SocketAddr) -> io::Result<()> {
        self.send_to(to, None, PROBE)
    }

    /// Passes all further datagrams that are not QUIC to `receive`. Only the first call counts.
    pub(crate) fn divert_media(&self, receive: Box<dyn Fn(Datagram) + Send + Sync>) {
        self.media.0.get_or_init(|| receive);
    }

    /// Passes the datagrams that are not QUIC to the media receiver, and sets their length to zero
    /// so that QUIC skips them.
    fn take_media(&self, bufs: &[IoSliceMut<'_>], meta: &mut [RecvMeta]) {
        // The "fixed bit" in the first byte of a QUIC packet.
        const QUIC_BIT: u8 = 0x40;
        let Some(receive) = self.media.0.get() else { return };

        for (buffer, meta) in bufs.iter().zip(meta) {
            let is_media = meta.len > PROBE.len() && buffer[0] & QUIC_BIT == 0;
            if !is_media {
                continue;
            }

            let from = SocketAddr::new(meta.addr.ip().to_canonical(), meta.addr.port());
            let len = std::mem::take(&mut meta.len);
            // The kernel may join several datagrams of one sender, each `stride` bytes long.
            for bytes in buffer[..len].chunks(meta.stride.max(1)) {
                receive(Datagram { from, to: meta.dst_ip, bytes: bytes.to_vec() });
            }
        }
    }

    /// Sends one datagram outside of QUIC, from the local address `from` if that is given.
    pub(crate) fn send_to(
        &self,
        to: SocketAddr,
        from: Option<std::net::IpAddr>,
        contents: &[u8],
    ) -> io::Result<()> {
        let destination = match (self.socket.local_addr()?, to) {
            (SocketAddr::V6(_), SocketAddr::V4(to)) => {
                SocketAddr::from((to.ip().to_ipv6_mapped(), to.port()))
            }
            _ => to,
        };
        self.try_send(&Transmit {
            destination,
            ecn: None,
            contents,
            segment_size: None,
            src_ip: from,
        })
    }
}

impl AsyncUdpSocket for HintSocket {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Box::pin(WritablePoller { socket: self, waiting: None })
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        let send = || self.state.try_send((&self.socket).into(), transmit);
        for _ in 0..SENDS_MAX {
            let sent = send().or_else(|error| match error.kind() {
                // This makes the runtime wait until the socket is writable.
                io::ErrorKind::WouldBlock => self.socket.try_io(Interest::WRITABLE, send),
                _ => Err(error),
            });
            match sent {
                Ok(()) => return Ok(()),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(error),
                // A path MTU probe may be too long, and then counts as lost.
                Err(error) if error.raw_os_error() == Some(TOO_LONG) => return Ok(()),
                Err(error) => {
                    tracing::debug!(%error, to = %transmit.destination, "an error instead of sending");
                    self.errors.drain(&self.hints);
                }
            }
        }

        // Every attempt has failed, so the error is about this datagram. Treat it as lost.
        Ok(())
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        for _ in 0..ERRORS_MAX {
            if ready!(self.socket.poll_recv_ready(cx)).is_err() {
                break;
            }

            let mut count = 0;
            let result = self.socket.try_io(Interest::READABLE, || {
                count = self.state.recv((&self.socket).into(), bufs, meta)?;
                // A partial batch has emptied the socket. Telling the runtime saves a system call.
                if count < bufs.len() { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(()) }
            });

            if count > 0 {
                self.take_media(bufs, &mut meta[..count]);
                return Poll::Ready(Ok(count));
            }
            if let Err(error) = result
                && error.kind() != io::ErrorKind::WouldBlock
            {
                tracing::debug!(%error, "an error instead of a datagram");
                self.errors.drain(&self.hints);
            }
        }

        // A persistent error means that the runtime is shutting down; yield to other tasks until
        // then.
        cx.waker().wake_by_ref();
        Poll::Pending
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        self.state.max_gso_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.state.gro_segments()
    }

    fn may_fragment(&self) -> bool {
        self.state.may_fragment()
    }
}

/// Lets one connection wait until the socket is writable. The socket's own `poll_send_ready` would
/// wake only the last of them.
struct WritablePoller {
    socket: Arc<HintSocket>,
    waiting: Option<Pin<Box<dyn Future<Output = io::Result<()>> + Send + Sync>>>,
}

impl UdpPoller for WritablePoller {
    fn poll_writable(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { socket, waiting } = &mut *self;
        let result = match socket.socket.try_io(Interest::WRITABLE, || Ok(())) {
            Ok(()) => Ok(()),
            Err(_) => {
                let shared = socket.clone();
                let writable = async move { shared.socket.writable().await };
                ready!(waiting.get_or_insert_with(|| Box::pin(writable)).as_mut().poll(cx))
            }
        };
        *waiting = None;
        Poll::Ready(result)
    }
}

impl std::fmt::Debug for WritablePoller {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("WritablePoller").finish_non_exhaustive()
    }
}

/// Other systems provide no hints.
#[cfg(not(target_os = "linux"))]
#[derive(Debug)]
struct ErrorQueue;

#[cfg(not(target_os = "linux"))]
impl ErrorQueue {
    fn watch(_socket: &UdpSocket, _hints: broadcast::Sender<SocketAddr>) -> io::Result<Self> {
        Ok(Self)
    }

    fn drain(&self, _hints: &broadcast::Sender<SocketAddr>) {}
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::future::poll_fn;
    use std::net::Ipv4Addr;
    use std::time::Duration;

    use super::*;

    // With one thread and no await, the watcher cannot read the errors first.
    #[tokio::test]
    async fn datagram_is_sent_after_an_earlier_icmp_error() {
        let bind = || UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let living = bind();
        living.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        let to = living.local_addr().unwrap();
        let dead = bind().local_addr().unwrap();
        let socket = HintSocket::new(bind()).unwrap();
        let mut hints = socket.hints();

        for _ in 0..20 {
            // The kernel answers at once, and the error waits for the next call.
            socket.probe(dead).unwrap();
            socket.probe(to).unwrap();

            assert_eq!(living.recv(&mut [0; 8]).unwrap(), PROBE.len());
            assert_eq!(hints.0.try_recv(), Ok(dead), "the error was there, and is read");
        }
    }

    #[tokio::test]
    async fn no_datagram_is_stranded_by_a_partial_batch_or_an_error() {
        let bind = || UdpSocket::bind("127.0.0.1:0").unwrap();
        let socket = HintSocket::new(bind()).unwrap();
        let sender = bind();

        // A connected socket holds its port, but refuses everyone else's datagrams.
        let closed = bind();
        closed.connect(sender.local_addr().unwrap()).unwrap();

        let mut buffers = [[0; 8]; 4];
        let mut meta = [RecvMeta::default(); 4];
        let mut buffers = buffers.each_mut().map(|buffer| IoSliceMut::new(buffer));
        for (burst, has_error) in (1..10).flat_map(|burst| [(burst, false), (burst, true)]) {
            for _ in 0..burst {
                sender.send_to(b"x", socket.local_addr().unwrap()).unwrap();
            }
            if has_error {
                socket.probe(closed.local_addr().unwrap()).unwrap();
            }

            let mut received = 0;
            while received < burst {
                let next = poll_fn(|cx| socket.poll_recv(cx, &mut buffers, &mut meta));
                let next = tokio::time::timeout(Duration::from_secs(30), next).await;
                received += next.expect("a datagram is stranded").unwrap();
            }
            assert_eq!(received, burst);
        }
    }
}
