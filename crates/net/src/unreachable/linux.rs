//! Reads ICMP errors from a UDP socket's error queue on Linux, and turns them into hints.
//!
//! A *hint* is an address that has answered a datagram with "port unreachable", which suggests that
//! the server there has died. With the option `IP_RECVERR` (see ip(7)), the kernel queues each ICMP
//! error together with the address that the datagram was sent to.
//!
//! Queued errors don't wake the socket's readers, so a task waits for them. The socket in the
//! parent module also drains the queue whenever one of its own calls fails.

use std::collections::BTreeSet;
use std::io::{self, IoSliceMut};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::Arc;

use nix::libc::{ECONNREFUSED, SO_EE_ORIGIN_ICMP, SO_EE_ORIGIN_ICMP6, sock_extended_err};
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, SockaddrStorage, recvmsg, setsockopt, sockopt,
};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::sync::broadcast;
use tokio::task::AbortHandle;

/// The maximum number of errors that one drain reads. The queue itself is limited only by the size
/// of the socket's receive buffer.
const DRAIN_MAX: usize = 1024;

/// What an entry of the error queue says.
enum QueuedError {
    /// Nothing listens at this address.
    Unreachable(SocketAddr),
    /// Any other error, which yields no hint.
    Other,
}

/// The error queue, and the task that waits on it.
#[derive(Debug)]
pub(super) struct ErrorQueue {
    /// A second descriptor for the socket, because the runtime can register each descriptor only
    /// once.
    socket: Arc<OwnedFd>,
    /// The task that drains the queue whenever an error arrives.
    watcher: AbortHandle,
}

impl ErrorQueue {
    /// Enables the error queue of `socket`, and starts a task that sends its hints to `hints`.
    pub(super) fn watch(
        socket: &UdpSocket,
        hints: broadcast::Sender<SocketAddr>,
    ) -> io::Result<Self> {
        setsockopt(socket, sockopt::Ipv4RecvErr, &true)?;
        if socket.local_addr()?.is_ipv6() {
            setsockopt(socket, sockopt::Ipv6RecvErr, &true)?;
        }

        let socket = Arc::new(OwnedFd::from(socket.try_clone()?));
        #[expect(
            deprecated,
            reason = "the successor is unsafe, for descriptors that close while registered; the \
                      `OwnedFd` in the `Arc` is open for as long as `errors` lives"
        )]
        let errors = AsyncFd::with_interest(socket.clone(), Interest::ERROR)?;
        let watcher = tokio::spawn(async move {
            while let Ok(mut ready) = errors.ready(Interest::ERROR).await {
                drain(errors.get_ref(), &hints);
                ready.clear_ready();
            }
        });
        Ok(Self { socket, watcher: watcher.abort_handle() })
    }

    /// Drains the queue now, without waiting for the task.
    pub(super) fn drain(&self, hints: &broadcast::Sender<SocketAddr>) {
        drain(&self.socket, hints);
    }
}

impl Drop for ErrorQueue {
    fn drop(&mut self) {
        // The task holds the descriptor, which keeps the port bound.
        self.watcher.abort();
    }
}

/// Drains the queue and sends one hint per address. Reading the last error also clears the pending
/// error that the next send or receive would report.
fn drain(socket: &OwnedFd, hints: &broadcast::Sender<SocketAddr>) {
    let mut addresses = BTreeSet::new();
    for _ in 0..DRAIN_MAX {
        match read_error(socket) {
            Some(QueuedError::Unreachable(address)) => {
                addresses.insert(address);
            }
            Some(QueuedError::Other) => {}
            None => break,
        }
    }

    for address in addresses {
        // It is fine if there are no subscribers.
        let _ = hints.send(address);
    }
}

/// Takes one error from the queue. Returns `None` if the queue is empty.
fn read_error(socket: &OwnedFd) -> Option<QueuedError> {
    // The kernel also returns the failed datagram's contents, which are not needed. The error
    // itself comes in a control message, for which 256 bytes are plenty.
    let mut contents = [0; 1];
    let mut buffers = [IoSliceMut::new(&mut contents)];
    let mut control = nix::cmsg_space!([u8; 256]);
    let flags = MsgFlags::MSG_ERRQUEUE | MsgFlags::MSG_DONTWAIT;
    let message =
        recvmsg::<SockaddrStorage>(socket.as_raw_fd(), &mut buffers, Some(&mut control), flags)
            .ok()?;

    let is_unreachable = message.cmsgs().is_ok_and(|mut control_messages| {
        control_messages.any(|control_message| match control_message {
            ControlMessageOwned::Ipv4RecvErr(error, _)
            | ControlMessageOwned::Ipv6RecvErr(error, _) => is_port_unreachable(&error),
            _ => false,
        })
    });

    // In the error queue, a message's address is the destination of the failed datagram.
    let destination = message.address.and_then(|address| to_socket_addr(&address));
    match destination {
        Some(address) if is_unreachable => Some(QueuedError::Unreachable(address)),
        _ => Some(QueuedError::Other),
    }
}

/// Whether the error is an ICMP "port unreachable", which Linux reports as `ECONNREFUSED`.
fn is_port_unreachable(error: &sock_extended_err) -> bool {
    let is_icmp = matches!(error.ee_origin, SO_EE_ORIGIN_ICMP | SO_EE_ORIGIN_ICMP6);
    is_icmp && i32::try_from(error.ee_errno) == Ok(ECONNREFUSED)
}

/// Converts the kernel's form of an address. A dual-stack socket reports IPv4 addresses in their
/// IPv4-mapped form. Those become IPv4 again, so that a hint equals the address that was dialled.
fn to_socket_addr(address: &SockaddrStorage) -> Option<SocketAddr> {
    if let Some(v4) = address.as_sockaddr_in() {
        return Some(SocketAddr::from((v4.ip(), v4.port())));
    }
    let v6 = address.as_sockaddr_in6()?;
    match IpAddr::V6(v6.ip()).to_canonical() {
        ip @ IpAddr::V4(_) => Some(SocketAddr::new(ip, v6.port())),
        IpAddr::V6(_) => Some(SocketAddr::from((v6.ip(), v6.port()))),
    }
}
