//! The streams of a connection: a link's four, and a client's one.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use bytes::{BufMut as _, Bytes};
use chatty_protocol::wire::frame::Class;
use tokio::net::UdpSocket;

use super::*;
use crate::frame::{FrameReader, RawFrame};
use crate::link::{LinkError, LinkStreams, accept_classes, class_to_byte};

#[tokio::test]
async fn frames_of_each_class_come_out_of_a_stream_of_their_own() {
    let authority = authority(1);
    let (a, _) = server(&authority, 1);
    let (b, _) = server(&authority, 2);
    let (at_a, at_b) = peers(&a, &b).await;
    let mut to_b = LinkStreams::open(&at_a).await.unwrap();
    for class in Class::ALL {
        let writer = to_b.class(class);
        for kind in 0..100 {
            writer.push(kind, |body| body.put_u8(class_to_byte(class))).unwrap();
        }
        soon(writer.flush()).await.unwrap();
        assert_eq!(writer.waiting(), 0);
    }

    let mut from_a = accept_classes(&at_b);
    let mut seen = Vec::new();
    while let Some((class, mut reader)) = soon(from_a.next()).await.unwrap() {
        for kind in 0..100 {
            let body = Bytes::from(vec![class_to_byte(class)]);
            assert_eq!(soon(reader.next()).await.unwrap(), Some(RawFrame { kind, body }));
        }
        seen.push(class);
    }
    seen.sort();
    assert_eq!(seen, Class::ALL);
}

#[tokio::test]
async fn live_and_catch_up_traffic_share_a_saturated_link() {
    const FRAMES: u32 = 64;
    const FRAME: [u8; 16 << 10] = [1; 16 << 10];
    let authority = authority(1);
    let (a, _) = server(&authority, 1);
    let (b, _) = server(&authority, 2);
    let (at_a, at_b) = peers(&a, &b).await;
    let mut to_b = LinkStreams::open(&at_a).await.unwrap();
    let mut from_a = accept_classes(&at_b);
    let mut readers = BTreeMap::new();
    while let Some((class, reader)) = soon(from_a.next()).await.unwrap() {
        readers.insert(class, reader);
    }
    for class in [Class::CatchUp, Class::Live] {
        let writer = to_b.class(class);
        for _ in 0..FRAMES {
            writer.push(0, |body| body.put_slice(&FRAME)).unwrap();
        }
        // The data is buffered in the connection, which sends it when this task yields.
        assert!(is_ready(writer.flush()));
    }

    let mut live = 0;
    let mut catch_up = 0;
    let mut from = |class| readers.remove(&class).unwrap();
    let mut live_from = from(Class::Live);
    let mut catch_up_from = from(Class::CatchUp);
    while live < FRAMES {
        let next = async {
            tokio::select! {
                biased;
                frame = live_from.next() => (frame, &mut live),
                frame = catch_up_from.next(), if catch_up < FRAMES => (frame, &mut catch_up),
            }
        };
        let (frame, count) = soon(next).await;
        assert_eq!(frame.unwrap().unwrap().body.len(), FRAME.len());
        *count += 1;
        let waits = live < FRAMES / 16 && catch_up >= FRAMES / 2;
        assert!(!waits, "{catch_up} of {FRAMES} were written before what is live, and came before");
    }
    assert!(catch_up >= FRAMES / 4, "only {catch_up} of {FRAMES} came while much was live");
}

#[tokio::test]
async fn a_bad_or_second_class_is_an_error() {
    let authority = authority(1);
    let (a, _) = server(&authority, 1);
    let (b, _) = server(&authority, 2);
    for (bytes, expected) in
        [([1, 1], LinkError::Duplicate(Class::Control)), ([2, 99], LinkError::UnknownClass(99))]
    {
        let (at_a, at_b) = peers(&a, &b).await;
        for byte in bytes {
            at_a.open_uni().await.unwrap().write_all(&[byte]).await.unwrap();
        }
        let mut from_a = accept_classes(&at_b);
        soon(from_a.next()).await.unwrap();
        assert_eq!(soon(from_a.next()).await.unwrap_err(), expected);
    }
}

/// Takes a datagram that has arrived, and returns whether there was one.
fn is_held(connection: &Connection) -> bool {
    let mut context = std::task::Context::from_waker(std::task::Waker::noop());
    let read = std::pin::pin!(connection.read_datagram()).poll(&mut context);
    matches!(read, std::task::Poll::Ready(Ok(_)))
}

#[tokio::test]
async fn a_client_may_open_one_stream_and_fill_only_a_small_buffer_with_datagrams() {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    // Not our client's configuration: it would send datagrams.
    let any = quinn::ClientConfig::new(trust(authority.fingerprint()).dial);
    let dialling = client.0.quinn.connect_with(any, address, ANY_SERVER).unwrap();
    let (dialled, accepted) = tokio::join!(dialling, soon(endpoint.accept()));
    let Some(Accepted::Client { connection: at_server }) = accepted else { panic!("{accepted:?}") };
    let connection = dialled.unwrap();

    let (mut first, _) = soon(connection.open_bi()).await.unwrap();
    let mut taken = 0;
    let piece = [0; 4096];
    while is_ready(first.write(&piece)) {
        taken += piece.len();
        assert!(taken <= 64 << 10, "the server holds what it does not read");
    }
    assert_eq!(taken, 64 << 10);
    assert!(!is_ready(connection.open_bi()), "a second stream makes the server hold its bytes");
    assert!(!is_ready(connection.open_uni()), "nobody at the server would read it");

    while at_server.stats().frame_rx.datagram < 100 {
        soon(connection.send_datagram_wait(Bytes::from_static(&[0; 1000]))).await.unwrap();
        tokio::task::yield_now().await;
    }
    connection.close(0_u32.into(), b"");
    soon(at_server.closed()).await;
    let held = (0..).take_while(|_| is_held(&at_server)).count();
    assert!((1..=32).contains(&held), "the server holds {held} datagrams");
}

#[tokio::test]
async fn client_uses_one_bidirectional_stream() {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    let (dialled, connection) = attached(&client, &pinned, &endpoint, address).await;
    let (to_server, _from_server) = dialled.open_bi().await.unwrap();
    let mut to_server = crate::frame::FrameWriter::new(to_server);
    let mut long = bytes::BytesMut::new();
    crate::frame::put_frame(&mut long, 9, |body| body.put_bytes(3, 500_000)).unwrap();
    let mut pieces = [long.split_to(7).freeze(), long.freeze()];

    let (written, read) = tokio::join!(soon(to_server.write_encoded(&mut pieces)), async {
        let (_to_client, from_client) = soon(connection.accept_bi()).await.unwrap();
        soon(FrameReader::new(from_client).next()).await
    });

    written.unwrap();
    let frame = read.unwrap().unwrap();
    assert_eq!((frame.kind, frame.body.len()), (9, 500_000));
}

#[tokio::test]
async fn both_sides_are_asked_to_acknowledge_less_often() {
    let authority = authority(1);
    let (a, _) = server(&authority, 1);
    let (b, address) = server(&authority, 2);
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    let wait_for_request = async |connection: &Connection| {
        while connection.stats().frame_rx.ack_frequency == 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };

    let links = [attached(&client, &pinned, &b, address).await, peers(&a, &b).await];

    for (one, other) in &links {
        soon(wait_for_request(one)).await;
        soon(wait_for_request(other)).await;
    }
}

/// Where packets go, once it is known.
type SharedAddress = Arc<OnceLock<SocketAddr>>;

/// Relays packets with a delay of 100 ms, and every other one with 80 ms more.
async fn relay_packets(
    from: Arc<UdpSocket>,
    to: Arc<UdpSocket>,
    destination: SharedAddress,
    sender: SharedAddress,
) {
    let mut bytes = vec![0; 2048];
    for nth in 0_u64.. {
        let Ok((len, address)) = from.recv_from(&mut bytes).await else { return };
        sender.get_or_init(|| address);
        let to = to.clone();
        let destination = destination.clone();
        let packet = bytes[..len].to_vec();
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(100 + nth % 2 * 80)).await;
            to.send_to(&packet, *destination.get().unwrap()).await
        });
    }
}

/// Returns the address of a relay that adds latency and reordering.
async fn reordering_relay(server: SocketAddr) -> SocketAddr {
    let near = Arc::new(UdpSocket::bind("127.0.0.1:0").await.unwrap());
    let back = Arc::new(UdpSocket::bind("127.0.0.1:0").await.unwrap());
    let here = near.local_addr().unwrap();
    let server = SharedAddress::new(server.into());
    let dialler = SharedAddress::default();
    tokio::spawn(relay_packets(near.clone(), back.clone(), server.clone(), dialler.clone()));
    tokio::spawn(relay_packets(back, near, dialler, server));
    here
}

/// Sends data through the relay, and returns the statistics of the sender's path.
async fn send_with_reordering() -> quinn::PathStats {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    let relay = reordering_relay(address).await;
    let (dialled, connection) = attached(&client, &pinned, &endpoint, relay).await;
    let (mut to_server, _from_server) = dialled.open_bi().await.unwrap();

    let (written, read) = tokio::join!(soon(to_server.write_all(&[7; 100_000])), async {
        let (_to_client, mut from_client) = soon(connection.accept_bi()).await.unwrap();
        soon(from_client.read_exact(&mut [0; 100_000])).await
    });

    written.unwrap();
    read.unwrap();
    dialled.stats().path
}

#[tokio::test]
async fn transfer_completes_on_a_long_path_with_reordering() {
    send_with_reordering().await;
}

mod long {
    mod timing {
        use super::super::*;

        /// A packet that the scheduler delays further counts as lost.
        #[tokio::test]
        #[ignore = "long"]
        async fn reordering_on_a_long_path_does_not_shrink_the_window() {
            let path = send_with_reordering().await;
            let packets = path.cwnd / u64::from(path.current_mtu);
            assert!(packets >= 6, "the least are 2, it began with 10: {path:?}");
        }
    }
}
