//! Forwards the audio and video of calls between browsers and servers, on a thread of its own.
//!
//! It knows nothing of users or rooms. The core gives it a [`MediaPlan`], and it drops whatever that doesn't list.

mod browser;
mod crypto;
#[cfg(any(test, feature = "kit"))]
pub mod kit;
mod link;
mod packet;
mod pace;
mod redundancy;
mod router;
mod slots;
mod tcp;

use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;

use chatty_net::media::{Datagram, MediaSocket};
use chatty_protocol::id::LinkId;
use chatty_protocol::types::call::{ConnectionId, MediaEvent, MediaPlan};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;

use router::Router;

/// The most packets that wait for the thread. Further ones are dropped.
const PACKETS_MAX: usize = 4096;

/// Where browsers can reach this server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Addresses {
    /// The port of QUIC.
    pub udp: Vec<SocketAddr>,
    /// The ports of the web app.
    pub tcp: Vec<SocketAddr>,
}

impl Addresses {
    fn with(mut self, more: Self) -> Self {
        for (own, more) in [(&mut self.udp, more.udp), (&mut self.tcp, more.tcp)] {
            let new: Vec<_> = more.into_iter().filter(|address| !own.contains(address)).collect();
            own.extend(new);
        }
        self
    }
}

/// Lists the ports that are open on one of this machine's own addresses.
type AddressesAt = Box<dyn Fn(IpAddr) -> Addresses + Send>;

/// What has happened in this run. Clones share their values.
#[derive(Clone, Debug, Default)]
pub struct Statistics {
    /// Open connections of browsers.
    pub connections: Gauge,
    /// Connections through which no packet came.
    pub failures: Counter,
    /// Connections through which no packet came, since the last that worked.
    pub failures_in_a_row: Gauge,
    /// Packets that were sent to browsers and servers.
    pub forwarded: Counter,
    /// Packets that were dropped because the thread was behind.
    pub dropped: Counter,
    /// Links on which something is left out.
    pub slow_links: Gauge,
}

enum Input {
    Plan(MediaPlan, Vec<(ConnectionId, String)>),
    Addresses(Addresses),
    AddressesAt(AddressesAt),
    LinkUp(LinkId, link::Link),
    LinkDown(LinkId),
    TcpOpened(SocketAddr, tcp::Writer),
    Packet(Incoming),
    Stop,
}

/// An input that may be dropped.
enum Incoming {
    Udp(Datagram),
    Tcp(Datagram),
    Link(LinkId, packet::LinkMessage),
}

/// A handle to the media thread.
#[derive(Clone)]
pub struct Media {
    inputs: mpsc::Sender<Input>,
    waiting: Arc<AtomicUsize>,
    statistics: Statistics,
}

/// Stops the media thread when it is dropped.
pub struct MediaThread(Media, Option<JoinHandle<()>>);

impl Media {
    /// Starts the thread, which takes the socket's datagrams that are not QUIC.
    ///
    /// # Errors
    /// The thread could not be created.
    pub fn start(
        socket: MediaSocket,
        statistics: Statistics,
        report: impl Fn(MediaEvent) + Send + 'static,
    ) -> std::io::Result<(Self, MediaThread)> {
        let (inputs, receiver) = mpsc::channel();
        let media = Self { inputs, waiting: Arc::default(), statistics: statistics.clone() };
        let handle = media.clone();
        let waiting = media.waiting.clone();
        socket.on_datagram(move |datagram| handle.offer(Incoming::Udp(datagram)));
        let router = Router::new(socket, statistics, Box::new(report));
        let thread = std::thread::Builder::new()
            .name("media".into())
            .spawn(move || router.run(&receiver, &waiting))?;
        Ok((media.clone(), MediaThread(media, Some(thread))))
    }

    /// Replaces the plan, and answers the offers of its new connections.
    pub fn set_plan(&self, plan: MediaPlan, offers: Vec<(ConnectionId, String)>) {
        self.send(Input::Plan(plan, offers));
    }

    /// Sets the addresses that later answers name.
    pub fn set_addresses(&self, addresses: Addresses) {
        self.send(Input::Addresses(addresses));
    }

    /// Sets what an answer names besides, for the address at which its browser's session has arrived.
    pub fn set_addresses_at(&self, list: impl Fn(IpAddr) -> Addresses + Send + 'static) {
        self.send(Input::AddressesAt(Box::new(list)));
    }

    fn send(&self, input: Input) {
        // If the thread has ended, the server is stopping.
        let _ = self.inputs.send(input);
    }

    fn offer(&self, packet: Incoming) {
        if self.waiting.load(Ordering::Relaxed) < PACKETS_MAX {
            self.waiting.fetch_add(1, Ordering::Relaxed);
            self.send(Input::Packet(packet));
        } else {
            self.statistics.dropped.inc();
        }
    }
}

impl Drop for MediaThread {
    fn drop(&mut self) {
        self.0.send(Input::Stop);
        // A panic has already been logged.
        let _ = self.1.take().map(JoinHandle::join);
    }
}
