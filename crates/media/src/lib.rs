//! Forwards the audio and video of calls between browsers and servers, on a thread of its own.
//!
//! Each browser in a call has a WebRTC connection to its own server. Servers pass the media on to
//! each other over *links*, the QUIC connections that they also use for replication.
//!
//! This crate knows nothing of users or permissions. The server's core decides who receives what,
//! and lists that in a [`MediaPlan`]. The media thread forwards what the plan lists, drops the
//! rest, and reports back with [`MediaEvent`]s.
//!
//! A browser asks for a connection with an *offer*, which is a text in the Session Description
//! Protocol (SDP). The media thread replies with an *answer*, which includes the [`Addresses`] to
//! which the browser can send its packets.
//!
//! This file has [`Media`], the handle through which the rest of the server talks to the thread.
//! The thread's loop is in `router.rs`.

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

/// The maximum number of packets that wait for the media thread. Further packets are dropped.
const PACKETS_MAX: usize = 4096;

/// Where browsers can reach this server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Addresses {
    /// The addresses of the UDP port, which media shares with QUIC.
    pub udp: Vec<SocketAddr>,
    /// The addresses of the web app's TCP ports, for networks that block UDP.
    pub tcp: Vec<SocketAddr>,
}

impl Addresses {
    /// Appends the addresses of `other` that are not listed yet.
    fn merged_with(mut self, other: Self) -> Self {
        for (listed, candidates) in [(&mut self.udp, other.udp), (&mut self.tcp, other.tcp)] {
            let missing: Vec<_> =
                candidates.into_iter().filter(|address| !listed.contains(address)).collect();
            listed.extend(missing);
        }
        self
    }
}

/// A function that takes one of this machine's IP addresses, and lists the ports that are open for
/// media on it.
type AddressesAt = Box<dyn Fn(IpAddr) -> Addresses + Send>;

/// The metrics of the media thread since the server started. Clones share their values.
#[derive(Clone, Debug, Default)]
pub struct Statistics {
    /// The number of browsers whose connection is established.
    pub connections: Gauge,
    /// The number of browsers' connections that could not be established.
    pub failures: Counter,
    /// The number of failures that suggest a fault on this server, because no connection worked in
    /// the hour before them. A working connection resets it, and so does an hour without failures.
    pub failures_in_a_row: Gauge,
    /// The number of packets that were sent to browsers and servers.
    pub forwarded: Counter,
    /// The number of packets that were dropped because too many were waiting for the thread.
    pub dropped: Counter,
    /// The number of links that are so slow that some media is left out on them.
    pub slow_links: Gauge,
}

/// A message to the media thread.
enum Input {
    /// See [`Media::set_plan`].
    Plan { plan: MediaPlan, offers: Vec<(ConnectionId, String)> },
    /// See [`Media::set_addresses`].
    Addresses(Addresses),
    /// See [`Media::set_addresses_at`].
    AddressesAt(AddressesAt),
    /// A link to another server has opened.
    LinkUp(LinkId, link::Link),
    /// A link has closed.
    LinkDown(LinkId),
    /// A TCP connection for media has arrived from this address.
    TcpOpened(SocketAddr, tcp::Writer),
    /// A packet has arrived. Only this kind of input counts towards [`PACKETS_MAX`].
    Packet(Incoming),
    /// The thread must end.
    Stop,
}

/// A packet that has arrived from the network.
enum Incoming {
    /// From a browser, over UDP.
    Udp(Datagram),
    /// From a browser, over TCP.
    Tcp(Datagram),
    /// From another server.
    Link(LinkId, packet::LinkMessage),
}

/// A handle to the media thread.
#[derive(Clone)]
pub struct Media {
    inputs: mpsc::Sender<Input>,
    /// How many of the queued inputs are packets. The thread decrements it as it takes them.
    queued_packets: Arc<AtomicUsize>,
    statistics: Statistics,
}

/// A guard that stops the media thread when it is dropped, and waits for the thread to end.
pub struct MediaThread {
    media: Media,
    /// Always `Some` until `drop` takes it.
    thread: Option<JoinHandle<()>>,
}

impl Media {
    /// Starts the media thread. The thread receives the socket's datagrams that are not QUIC, and
    /// calls `report` with each event for the core.
    ///
    /// # Errors
    /// The thread could not be created.
    pub fn start(
        socket: MediaSocket,
        statistics: Statistics,
        report: impl Fn(MediaEvent) + Send + 'static,
    ) -> std::io::Result<(Self, MediaThread)> {
        let (inputs, receiver) = mpsc::channel();
        let media = Self { inputs, queued_packets: Arc::default(), statistics: statistics.clone() };

        let handle = media.clone();
        socket.on_datagram(move |datagram| handle.send_packet(Incoming::Udp(datagram)));

        let queued_packets = media.queued_packets.clone();
        let router = Router::new(socket, statistics, Box::new(report));
        let thread = std::thread::Builder::new()
            .name("media".into())
            .spawn(move || router.run(&receiver, &queued_packets))?;
        Ok((media.clone(), MediaThread { media, thread: Some(thread) }))
    }

    /// Replaces the plan. `offers` has the offer of each connection that is new in this plan. The
    /// thread reports each answer as a [`MediaEvent::Connection`].
    pub fn set_plan(&self, plan: MediaPlan, offers: Vec<(ConnectionId, String)>) {
        self.send(Input::Plan { plan, offers });
    }

    /// Sets the addresses that every answer lists from now on.
    pub fn set_addresses(&self, addresses: Addresses) {
        self.send(Input::Addresses(addresses));
    }

    /// Sets a function that finds further addresses for each answer. The function gets the local IP
    /// address at which the browser's chat session has reached this server.
    pub fn set_addresses_at(&self, list: impl Fn(IpAddr) -> Addresses + Send + 'static) {
        self.send(Input::AddressesAt(Box::new(list)));
    }

    /// Queues an input for the media thread.
    fn send(&self, input: Input) {
        // If the thread has ended, the server is stopping.
        let _ = self.inputs.send(input);
    }

    /// Queues a packet for the media thread, or drops it if too many are waiting.
    fn send_packet(&self, packet: Incoming) {
        if self.queued_packets.load(Ordering::Relaxed) < PACKETS_MAX {
            self.queued_packets.fetch_add(1, Ordering::Relaxed);
            self.send(Input::Packet(packet));
        } else {
            self.statistics.dropped.inc();
        }
    }
}

impl Drop for MediaThread {
    fn drop(&mut self) {
        self.media.send(Input::Stop);
        if let Some(thread) = self.thread.take() {
            // Joining fails only if the thread has panicked, which has already been logged.
            let _ = thread.join();
        }
    }
}
