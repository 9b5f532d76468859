//! Connections over a long path that reorders packets, but loses none.
//!
//! QUIC runs here without sockets and in simulated time. On a real clock, a busy machine could delay
//! a packet for so long that it rightly counts as lost.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::BytesMut;
use quinn_proto::{
    ClientConfig, Connection, ConnectionHandle, DatagramEvent, Dir, Endpoint, EndpointConfig,
    Event, StreamEvent, StreamId,
};

use super::{authority, identity};
use crate::endpoint::config;
use crate::pki::{Authority, SERVER_VALIDITY};
use crate::tls::ServerTls;

/// The step of the simulated clock.
const TICK: Duration = Duration::from_millis(1);
/// Enough ticks for a handshake and the exchanges that follow it.
const HANDSHAKE_TICKS: u32 = 2000;
/// A transfer that takes more ticks than this has failed.
const TRANSFER_TICKS_MAX: u32 = 60_000;

/// How long a packet normally takes in each direction.
const DELAY: Duration = Duration::from_millis(100);
/// How much longer a late packet takes. quinn's defaults take it for lost, both because of this
/// time and because of the number of packets that overtake it.
const LATENESS: Duration = Duration::from_millis(80);
/// One in this many full packets is late.
const LATE_ONE_IN: u64 = 5;
/// A packet of at least this size is full of data. Acknowledgements are smaller.
const FULL_PACKET_BYTES: usize = 1000;
/// What each side sends. It fits into the smallest receive window, so nobody has to read it.
const TRANSFER_BYTES: usize = 48 << 10;

/// One end of the path.
struct Side {
    address: SocketAddr,
    tls: ServerTls,
    endpoint: Endpoint,
    connection: Option<(ConnectionHandle, Connection)>,
    /// The packets on their way to this side, by time of arrival and then in the order of sending.
    arriving: BTreeMap<Instant, Vec<BytesMut>>,
    /// How many full packets this side has sent since the path began to reorder.
    full_packets: u64,
}

impl Side {
    fn new(authority: &Authority, number: u16) -> Self {
        let identity = identity(authority.cluster(), number.into());
        let credentials = authority.issue_server(&identity, SERVER_VALIDITY).unwrap();
        let tls = ServerTls::new(&credentials, authority.cert_pem()).unwrap();
        let accepting = Some(Arc::new(config::accepting(&tls)));

        Self {
            address: SocketAddr::from(([127, 0, 0, 1], number)),
            endpoint: Endpoint::new(Arc::new(EndpointConfig::default()), accepting, true, None),
            tls,
            connection: None,
            arriving: BTreeMap::new(),
            full_packets: 0,
        }
    }

    fn connection(&mut self) -> &mut Connection {
        &mut self.connection.as_mut().expect("no connection was made").1
    }

    /// Handles the packets that arrive now.
    fn receive(&mut self, now: Instant, from: SocketAddr) {
        for packet in self.arriving.remove(&now).unwrap_or_default() {
            match self.endpoint.handle(now, from, None, None, packet, &mut Vec::new()) {
                Some(DatagramEvent::NewConnection(incoming)) => {
                    let first_id = incoming.orig_dst_cid();
                    let settings = config::accepting_transfer(&self.tls, first_id)
                        .or_else(|| config::accepting_slow_or_quiet(&self.tls, first_id))
                        .map(Arc::new);
                    let accepted = self.endpoint.accept(incoming, now, &mut Vec::new(), settings);
                    self.connection = Some(accepted.unwrap());
                }
                Some(DatagramEvent::ConnectionEvent(_, event)) => {
                    self.connection().handle_event(event);
                }
                Some(DatagramEvent::Response(_)) | None => {}
            }
        }
    }

    /// Runs the connection's timers, and puts the packets that it sends on the path.
    fn send(&mut self, now: Instant, to: &mut Self, is_reordering: bool) {
        let Some((handle, connection)) = &mut self.connection else { return };
        connection.handle_timeout(now);
        while let Some(request) = connection.poll_endpoint_events() {
            if let Some(answer) = self.endpoint.handle_event(*handle, request) {
                connection.handle_event(answer);
            }
        }

        let mut buffer = Vec::new();
        while let Some(transmit) = connection.poll_transmit(now, 1, &mut buffer) {
            let mut arrives_at = now + DELAY;
            if is_reordering && transmit.size >= FULL_PACKET_BYTES {
                self.full_packets += 1;
                if self.full_packets.is_multiple_of(LATE_ONE_IN) {
                    arrives_at += LATENESS;
                }
            }

            let packet = BytesMut::from(&buffer[..transmit.size]);
            to.arriving.entry(arrives_at).or_default().push(packet);
            buffer.clear();
        }
    }
}

/// The index in [`Path::sides`] of the side that dials.
const DIALLING: usize = 0;
/// The index of the side that accepts.
const ACCEPTING: usize = 1;

/// Two servers and the packets between them.
struct Path {
    now: Instant,
    sides: [Side; 2],
    /// This is off during the handshake, where a packet that overtakes its key is really dropped.
    is_reordering: bool,
}

impl Path {
    /// Connects two servers with the settings that `dialling` returns, and begins to reorder.
    fn connected(dialling: fn(&ServerTls) -> ClientConfig) -> Self {
        let authority = authority(1);
        let mut first = Side::new(&authority, 1);
        let second = Side::new(&authority, 2);
        let now = Instant::now();

        let settings = dialling(&first.tls);
        let dialled = first.endpoint.connect(now, settings, second.address, &first.tls.name);
        first.connection = Some(dialled.unwrap());

        let mut path = Self { now, sides: [first, second], is_reordering: false };
        for _ in 0..HANDSHAKE_TICKS {
            path.tick();
        }
        path.is_reordering = true;
        path
    }

    fn tick(&mut self) {
        self.now += TICK;
        let [first, second] = &mut self.sides;
        first.receive(self.now, second.address);
        second.receive(self.now, first.address);
        first.send(self.now, second, self.is_reordering);
        second.send(self.now, first, self.is_reordering);
    }

    /// Sends data from one side until all of it is acknowledged. Returns how many packets that side
    /// has taken for lost.
    fn transfer(&mut self, from: usize, stream: StreamId) -> u64 {
        let mut writer = self.sides[from].connection().send_stream(stream);
        assert_eq!(writer.write(&vec![0; TRANSFER_BYTES]).unwrap(), TRANSFER_BYTES);
        writer.finish().unwrap();

        for _ in 0..TRANSFER_TICKS_MAX {
            self.tick();

            let sender = &mut self.sides[from];
            let event = sender.connection().poll();
            if matches!(event, Some(Event::Stream(StreamEvent::Finished { .. }))) {
                assert!(sender.full_packets > LATE_ONE_IN, "no packet was overtaken");
                return sender.connection().stats().path.lost_packets;
            }
        }
        panic!("the data was never acknowledged");
    }
}

/// A sender that takes late packets for lost sends them twice, and slows down.
fn assert_late_packets_are_not_lost(dialling: fn(&ServerTls) -> ClientConfig) {
    let mut path = Path::connected(dialling);

    let opened = path.sides[DIALLING].connection().streams().open(Dir::Bi).unwrap();
    assert_eq!(path.transfer(DIALLING, opened), 0, "on the dialling side");

    let accepted = path.sides[ACCEPTING].connection().streams().accept(Dir::Bi).unwrap();
    assert_eq!(path.transfer(ACCEPTING, accepted), 0, "on the accepting side");
}

#[test]
fn slow_link_tolerates_reordering() {
    assert_late_packets_are_not_lost(|tls| config::dialling_slow(tls.dial.clone()));
}

#[test]
fn ordinary_link_tolerates_reordering() {
    assert_late_packets_are_not_lost(|tls| config::dialling(tls.dial.clone()));
}

#[test]
fn file_transfer_tolerates_reordering() {
    assert_late_packets_are_not_lost(|tls| {
        let is_quiet = true;
        config::dialling_transfer(tls.dial_transfer.clone(), is_quiet)
    });
}
