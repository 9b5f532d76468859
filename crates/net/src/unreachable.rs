//! The UDP socket under a QUIC endpoint (`HintSocket`). It has two jobs besides carrying QUIC.
//!
//! **It reports hints that a server has died.** When nothing listens on a port, that machine's
//! kernel answers a datagram with ICMP "port unreachable". This *hint* arrives after one round
//! trip, long before an idle timeout. It is not proof: anyone who guesses two ports can forge one,
//! a dead machine sends none, and a restarted server may already be back. Check with the peer
//! before acting on it.
//!
//! Only Linux provides hints, through the socket's *error queue* (`unreachable/linux.rs`). That has
//! a cost: after each ICMP error, the next send or receive fails, although the error is about an
//! earlier datagram. QUIC would treat that as fatal, so this socket drains the queue and tries
//! again.
//!
//! **It separates calls from QUIC.** The *media* of voice and video calls arrives on the same port.
//! The socket passes those datagrams to a callback instead of to QUIC: see [`crate::media`].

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
/// How many attempts to receive may fail in a row before the socket yields to other tasks.
const RECEIVE_ATTEMPTS_MAX: usize = 64;
/// The maximum number of attempts to send a datagram. The first may fail with an error about an
/// earlier datagram. The second normally succeeds, because that error has been read by then. The
/// third is for another error that has arrived in between.
const SEND_ATTEMPTS_MAX: usize = 3;
/// The error number for a datagram that exceeds the path MTU.
#[cfg(target_os = "linux")]
const EMSGSIZE: i32 = nix::libc::EMSGSIZE;
/// The same error number on macOS and the BSDs.
#[cfg(not(target_os = "linux"))]
const EMSGSIZE: i32 = 40;
/// The contents of a *probe*, a datagram that is only sent to provoke a hint. One byte is not a
/// QUIC packet, so a live receiver drops it silently.
const PROBE_PAYLOAD: &[u8] = &[0];

/// A subscription to hints. Each hint is an address that the endpoint has sent to, and that was
/// reported unreachable.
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

/// A received datagram that is not QUIC, and so is taken for the media of a call.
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

/// A UDP socket for QUIC that also reports hints, and diverts the media of calls.
#[derive(Debug)]
pub(crate) struct HintSocket {
    socket: tokio::net::UdpSocket,
    /// Quinn's layer that makes the system calls on `socket`, with several datagrams in each.
    state: UdpSocketState,
    /// Broadcasts each unreachable address to all [`Hints`].
    hints: broadcast::Sender<SocketAddr>,
    errors: ErrorQueue,
    media: MediaReceiver,
}

impl HintSocket {
    /// Wraps a bound socket.
    pub(crate) fn new(socket: UdpSocket) -> io::Result<Self> {
        Self::with_hints(socket, broadcast::Sender::new(HINTS_MAX))
    }

    /// Wraps a second bound socket, whose hints go to the subscribers of `self`.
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

    /// Subscribes to the hints that arrive from now on.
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
        self.send_to(to, None, PROBE_PAYLOAD)
    }

    /// Passes all further datagrams that are not QUIC to `receive`. Only the first call counts.
    pub(crate) fn divert_media(&self, receive: Box<dyn Fn(Datagram) + Send + Sync>) {
        self.media.0.get_or_init(|| receive);
    }

    /// Passes the datagrams that are not QUIC to the media receiver, and sets their length to zero
    /// so that QUIC skips them. `metas` has the length and the addresses for each buffer that was
    /// filled.
    fn take_media(&self, bufs: &[IoSliceMut<'_>], metas: &mut [RecvMeta]) {
        // The "fixed bit" in the first byte. QUIC packets set it, and the protocols of calls don't.
        const QUIC_BIT: u8 = 0x40;
        let Some(receive) = self.media.0.get() else { return };

        for (buffer, meta) in bufs.iter().zip(metas) {
            // A probe lacks the bit too, but is not media.
            let is_media = meta.len > PROBE_PAYLOAD.len() && buffer[0] & QUIC_BIT == 0;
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
        // An IPv6 socket reaches an IPv4 address through its IPv4-mapped form.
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

    /// Sends a datagram. The only error that QUIC gets to see is `WouldBlock`.
    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        let send = || self.state.try_send((&self.socket).into(), transmit);
        for _ in 0..SEND_ATTEMPTS_MAX {
            let sent = send().or_else(|error| match error.kind() {
                // The first call bypasses Tokio. Repeat it through `try_io`, so that Tokio learns
                // that the socket is full, and waits until it is writable again.
                io::ErrorKind::WouldBlock => self.socket.try_io(Interest::WRITABLE, send),
                _ => Err(error),
            });
            match sent {
                Ok(()) => return Ok(()),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(error),
                // QUIC finds the path MTU by trying larger packets. One that is too long must count
                // as lost.
                Err(error) if error.raw_os_error() == Some(EMSGSIZE) => return Ok(()),
                Err(error) => {
                    tracing::debug!(%error, to = %transmit.destination, "an error instead of sending");
                    self.errors.drain(&self.hints);
                }
            }
        }

        // Every attempt has failed, so the error is about this datagram. Treat it as lost.
        Ok(())
    }

    /// Receives a batch of datagrams, and returns how many of `bufs` it has filled. Never fails.
    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        for _ in 0..RECEIVE_ATTEMPTS_MAX {
            let readiness = ready!(self.socket.poll_recv_ready(cx));
            if readiness.is_err() {
                break;
            }

            let mut count = 0;
            let result = self.socket.try_io(Interest::READABLE, || {
                count = self.state.recv((&self.socket).into(), bufs, meta)?;

                // A partial batch means that the socket is now empty. Reporting `WouldBlock` tells
                // Tokio so, and saves the system call that would find it out. `count` still has the
                // datagrams.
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

        // Let other tasks run, and ask to be polled again. An error that persists means that the
        // runtime is shutting down.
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
/// wake only the last of several waiting connections.
struct WritablePoller {
    socket: Arc<HintSocket>,
    /// The wait that is in progress, if the socket was full at the last poll.
    waiting: Option<Pin<Box<dyn Future<Output = io::Result<()>> + Send + Sync>>>,
}

impl UdpPoller for WritablePoller {
    fn poll_writable(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { socket, waiting } = &mut *self;

        // With a closure that does nothing, `try_io` only says whether Tokio considers the socket
        // writable.
        let is_writable = socket.socket.try_io(Interest::WRITABLE, || Ok(())).is_ok();
        let result = if is_writable {
            Ok(())
        } else {
            // Continue the wait that is in progress, or start one.
            let shared = socket.clone();
            let writable = async move { shared.socket.writable().await };
            let wait = waiting.get_or_insert_with(|| Box::pin(writable));
            ready!(wait.as_mut().poll(cx))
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

/// A stand-in that does nothing, because systems other than Linux provide no hints.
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

    // The test has one thread and never awaits, so the error queue's task can't read the errors
    // before the socket meets them.
    #[tokio::test]
    async fn datagram_is_sent_after_an_earlier_icmp_error() {
        let bind = || UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let listener = bind();
        listener.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        let live_address = listener.local_addr().unwrap();
        // This socket is dropped at once, which leaves its port closed.
        let dead_address = bind().local_addr().unwrap();
        let socket = HintSocket::new(bind()).unwrap();
        let mut hints = socket.hints();

        for _ in 0..20 {
            // The kernel answers at once, and the error waits for the next call.
            socket.probe(dead_address).unwrap();
            socket.probe(live_address).unwrap();

            assert_eq!(listener.recv(&mut [0; 8]).unwrap(), PROBE_PAYLOAD.len());
            assert_eq!(hints.0.try_recv(), Ok(dead_address), "the error became a hint");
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
                received += next.expect("a datagram was never received").unwrap();
            }
            assert_eq!(received, burst);
        }
    }
}
