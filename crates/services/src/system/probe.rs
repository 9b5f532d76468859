//! Finds out whether a chatty server listens at an address, without needing any of its keys. The
//! operator's commands and the server's monitoring use this.
//!
//! Servers speak QUIC, which runs over UDP. A *probe* is a QUIC packet of a version that does not
//! exist. Every QUIC server answers it with the versions that it supports, before any
//! authentication (RFC 9000, section 6). The content of the answer is not examined.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

/// How many probes are sent before giving up.
const ATTEMPTS: usize = 3;
/// How long to wait for the answer to each probe.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(400);
/// The first bytes of a probe. `0xc0` marks a long header, the kind that starts a connection.
/// `0x1a2a3a4a` is one of the versions that are reserved for provoking the answer (RFC 9000,
/// section 15). `8` is the length of the destination's connection ID. The rest of the probe,
/// including that ID, is zeros.
const HEADER: [u8; 6] = [0xc0, 0x1a, 0x2a, 0x3a, 0x4a, 8];
/// The size of a probe. Servers ignore a smaller first packet (RFC 9000, section 14.1).
const PACKET_BYTES: usize = 1200;

/// Probes `address`, and returns whether a server answers. This blocks the thread, for a little
/// over a second if none does. A failure to set up the local socket also gives `false`.
pub fn answers(address: SocketAddr) -> bool {
    send_probes(address).unwrap_or(false)
}

/// Sends up to [`ATTEMPTS`] probes, and returns whether one was answered. Only setting up the
/// socket can cause an error.
fn send_probes(address: SocketAddr) -> io::Result<bool> {
    let local_ip: IpAddr =
        if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let any_port = 0;
    let socket = UdpSocket::bind((local_ip, any_port))?;
    // A connected UDP socket only receives packets from that address.
    socket.connect(address)?;
    socket.set_read_timeout(Some(ANSWER_TIMEOUT))?;

    let mut packet = HEADER.to_vec();
    packet.resize(PACKET_BYTES, 0);
    for _ in 0..ATTEMPTS {
        if socket.send(&packet).is_err() {
            continue;
        }

        // The answer may overwrite the packet, because no further probe is sent after it.
        let answer = socket.recv(&mut packet);
        if answer.is_ok() {
            return Ok(true);
        }
    }
    Ok(false)
}
