//! Measures a client's move from one server to another.
//!
//! The client knows only the address of a relay, which counts its packets. When the relay switches
//! to another server, the client's connection falls silent, and it connects again. The measurement
//! leaves out that silence, whose length doesn't depend on the servers. It lasts from the first
//! packet of the new connection until a message that is sent through it is replicated.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use chatty_client::{Chat, Cluster, Event, IdentityAt, Options, Start};
use chatty_tests::LONG;
use chatty_tests::team::Outcome;
use tokio::net::UdpSocket;

/// The bit in a QUIC packet's first byte that marks a long header, which only a handshake uses.
const LONG_HEADER: u8 = 0x80;
/// The size of the largest UDP packet.
const PACKET_BYTES_MAX: usize = 1 << 16;

/// What a reconnection has cost.
pub struct Reconnection {
    pub time: Duration,
    /// The UDP payload in both directions.
    pub bytes: usize,
}

/// Where the relay leads, and what has passed through it since it began to lead there.
struct Route {
    server: SocketAddr,
    /// The address from which the client has made its last handshake.
    client: Option<SocketAddr>,
    /// When the first handshake began.
    dialled_at: Option<Instant>,
    /// The bytes since `dialled_at`.
    bytes: usize,
}

impl Route {
    const fn to(server: SocketAddr) -> Self {
        Self { server, client: None, dialled_at: None, bytes: 0 }
    }

    /// Counts a packet, and returns where to forward it. Returns `None` for a packet of the old
    /// connection.
    fn forward(&mut self, packet: &[u8], from: SocketAddr) -> Option<SocketAddr> {
        let is_handshake = packet.first().is_some_and(|byte| byte & LONG_HEADER != 0);
        if is_handshake && from != self.server {
            self.client = Some(from);
            self.dialled_at.get_or_insert_with(Instant::now);
        }

        let client = self.client?;
        if from != client && from != self.server {
            return None;
        }
        self.bytes += packet.len();
        Some(if from == client { self.server } else { client })
    }
}

/// Forwards packets between the client and the route's server.
async fn relay(socket: UdpSocket, route: Arc<Mutex<Route>>) {
    let mut buffer = vec![0; PACKET_BYTES_MAX];
    while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
        let packet = &buffer[..length];
        let to = route.lock().expect("nobody panicked").forward(packet, from);
        if let Some(to) = to {
            // QUIC repeats what is lost.
            let _ = socket.send_to(packet, to).await;
        }
    }
}

/// Moves a new user with one open room from the first server to the second.
pub async fn measure(description: &Cluster, round: u32) -> Outcome<Reconnection> {
    let first_server: SocketAddr = description.servers[0].addr.parse()?;
    let second_server: SocketAddr = description.servers[1].addr.parse()?;
    let socket = UdpSocket::bind("127.0.0.1:0").await?;
    let address = socket.local_addr()?.to_string();
    let route = Arc::new(Mutex::new(Route::to(first_server)));
    tokio::spawn(relay(socket, route.clone()));

    let relayed =
        Cluster { servers: Vec::new(), seeds: vec![address.clone()], ..description.clone() };
    let options = Options {
        nick: Some(format!("mover{round}")),
        identity: IdentityAt::Nowhere,
        start: Start::Only(address),
        patience: LONG,
        ..Options::default()
    };
    let (chat, mut events) = Chat::connect(&relayed, options).await?;
    chat.join("lobby", 0).await?;
    chat.send("lobby", "before the move").await?;

    *route.lock().expect("nobody panicked") = Route::to(second_server);
    loop {
        match tokio::time::timeout(LONG, events.next()).await? {
            Some(Event::Attached(attached)) if attached.server == description.servers[1].name => {
                break;
            }
            Some(_) => {}
            None => return Err("the session has ended instead of reconnecting".into()),
        }
    }
    chat.send("lobby", "after the move").await?;

    let reconnection = {
        let route = route.lock().expect("nobody panicked");
        let dialled_at = route.dialled_at.ok_or("the client has bypassed the relay")?;
        Reconnection { time: dialled_at.elapsed(), bytes: route.bytes }
    };
    chat.leave_cluster().await;
    Ok(reconnection)
}
