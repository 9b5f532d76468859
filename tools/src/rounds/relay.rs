//! A host that relays other hosts' UDP packets, delaying, reordering and duplicating them as
//! `queue` decides. It needs only routing from the kernel.
//!
//! A host whose packets should be relayed gets a route through the relay host ([`RelayRoute`]).
//! There, every address of the network counts as local, so a socket can be bound to each endpoint
//! of a path. It receives what is sent to that endpoint, and forwards that endpoint's packets under
//! its address. Addresses and ports are thus unchanged, and firewalls, certificates and QUIC notice
//! nothing. ICMP port-unreachable messages are not forwarded.

mod queue;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket as StdSocket};
use std::os::fd::AsRawFd as _;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::time::Time;
use nix::sys::socket::{
    AddressFamily, SockFlag, SockType, SockaddrIn, bind, setsockopt, socket, sockopt,
};
use tokio::net::UdpSocket;
use tokio::sync::Notify;

pub use queue::{PathEnds, PathProfile, RelayCounts};

use self::queue::{Packet, Queue};
use super::clients::runtime::NetRuntime;
use super::network::{PORT, RELAY, RelayRoute};
use chatty_tests::until;

/// The socket buffer size for bursts. A relay that lost packets would be a fault of its own.
const SOCKET_BUFFER_BYTES: usize = 4 << 20;
/// The time limit for the queue to empty at the end.
const EMPTY_MAX: Duration = Duration::from_secs(10);

/// The relay and the paths routed through it. Dropping it restores the direct routes and discards
/// queued packets.
pub struct Relay {
    detours: Vec<RelayRoute>,
    hub: Arc<Hub>,
    runtime: NetRuntime,
}

impl Relay {
    /// Starts the relay without any path.
    ///
    /// # Errors
    /// Its namespace cannot be entered.
    pub fn start(seed: u64) -> Result<Self, String> {
        let runtime = NetRuntime::in_namespace(RELAY)?;
        let hub = Arc::new(Hub {
            began: Instant::now(),
            queue: Mutex::new(Queue::new(seed)),
            sockets: Mutex::default(),
            news: Notify::new(),
        });
        runtime.spawn(hub.clone().send_all());
        Ok(Self { detours: Vec::new(), hub, runtime })
    }

    /// Routes the packets from `machine`, which has the first address of `ends`, to the second
    /// address through the relay. One of the two is a server. Route the clients' direction first,
    /// because their packets open the return path to their ports.
    ///
    /// # Errors
    /// A system call or command failed.
    pub fn route(&mut self, machine: &str, ends: PathEnds, way: PathProfile) -> Result<(), String> {
        self.hub.queue().open(ends, way);
        let hub = self.hub.clone();
        let to = SocketAddrV4::new(ends.1, PORT);
        self.runtime.run(async move { hub.socket(to).map(drop) })??;
        self.detours.push(RelayRoute::install(machine, ends.1)?);
        Ok(())
    }

    /// The counts for each path.
    pub fn counts(&self) -> Vec<(PathEnds, RelayCounts)> {
        self.hub.queue().counts().collect()
    }

    /// Restores the direct routes and waits until the queued packets have left.
    ///
    /// # Errors
    /// They do not leave in time.
    pub fn end(&mut self) -> Result<(), String> {
        self.detours.clear();
        until("no packet waits in the relay", EMPTY_MAX, || match self.hub.queue().len() {
            0 => Ok(()),
            left => Err(format!("{left} do")),
        })
    }
}

/// What the tasks of a relay share.
struct Hub {
    began: Instant,
    queue: Mutex<Queue>,
    /// One socket for each endpoint.
    sockets: Mutex<BTreeMap<SocketAddrV4, Arc<UdpSocket>>>,
    /// Notified when a packet arrives.
    news: Notify,
}

impl Hub {
    fn queue(&self) -> std::sync::MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> Time {
        Time::from_micros(u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    fn pop(&self) -> Option<Packet> {
        self.queue().pop(self.now())
    }

    /// The socket that receives the packets for an endpoint.
    fn socket(self: &Arc<Self>, end: SocketAddrV4) -> Result<Arc<UdpSocket>, String> {
        let mut sockets = self.sockets.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(socket) = sockets.get(&end) {
            return Ok(socket.clone());
        }

        let bound = bind_transparent(end).and_then(UdpSocket::from_std);
        let socket = Arc::new(bound.map_err(|error| format!("the relay's socket {end}: {error}"))?);
        sockets.insert(end, socket.clone());
        tokio::spawn(self.clone().receive_all(end, socket.clone()));
        Ok(socket)
    }

    async fn receive_all(self: Arc<Self>, end: SocketAddrV4, socket: Arc<UdpSocket>) {
        let mut buffer = vec![0; 1 << 16];
        loop {
            match socket.recv_from(&mut buffer).await {
                Ok((length, SocketAddr::V4(from))) => {
                    // Bind the client's port now, so that replies find it open even before this
                    // packet has left.
                    if let Err(reason) = self.socket(from) {
                        eprintln!("{reason}");
                    }
                    self.queue().push(self.now(), from, end, &buffer[..length]);
                    self.news.notify_one();
                }
                Ok(_) => {}
                Err(error) => return eprintln!("the relay takes nothing for {end}: {error}"),
            }
        }
    }

    async fn send_all(self: Arc<Self>) {
        loop {
            let next = self.queue().next_at();
            let due = async {
                match next {
                    Some(at) => {
                        let at = self.began + at.since(Time::default());
                        tokio::time::sleep_until(at.into()).await;
                    }
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                () = due => {}
                () = self.news.notified() => {}
            }

            while let Some(packet) = self.pop() {
                if let Err(reason) = self.send(&packet).await {
                    eprintln!("the relay lost a packet: {reason}");
                }
            }
        }
    }

    async fn send(self: &Arc<Self>, packet: &Packet) -> Result<(), String> {
        let socket = self.socket(packet.from)?;
        let sent = socket.send_to(&packet.bytes, SocketAddr::V4(packet.to)).await;
        sent.map(drop).map_err(|error| format!("{} to {}: {error}", packet.from, packet.to))
    }
}

/// Binds a socket to another host's address.
fn bind_transparent(end: SocketAddrV4) -> std::io::Result<StdSocket> {
    let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
    let created = socket(AddressFamily::Inet, SockType::Datagram, flags, None)?;
    setsockopt(&created, sockopt::IpTransparent, &true)?;
    setsockopt(&created, sockopt::RcvBufForce, &SOCKET_BUFFER_BYTES)?;
    setsockopt(&created, sockopt::SndBuf, &SOCKET_BUFFER_BYTES)?;
    bind(created.as_raw_fd(), &SockaddrIn::from(end))?;
    Ok(created.into())
}

/// Parses an IPv4 address.
///
/// # Errors
/// The text is not an address.
pub fn address(text: &str) -> Result<Ipv4Addr, String> {
    text.parse().map_err(|error| format!("{text}: {error}"))
}
