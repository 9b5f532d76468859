//! Finds out whether a server listens at an address, without any keys.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

/// How often a probe is sent, and how long each may take.
const ATTEMPTS: usize = 3;
const ANSWER_LIMIT: Duration = Duration::from_millis(400);
/// The start of a QUIC packet of a reserved version, which every server answers (RFC 9000, section 6).
const HEADER: [u8; 6] = [0xc0, 0x1a, 0x2a, 0x3a, 0x4a, 8];
const PACKET_BYTES: usize = 1200;

/// Whether a QUIC server answers there.
pub fn answers(address: SocketAddr) -> bool {
    let probe = || {
        let local: IpAddr = if address.is_ipv4() {
            Ipv4Addr::UNSPECIFIED.into()
        } else {
            Ipv6Addr::UNSPECIFIED.into()
        };
        let socket = UdpSocket::bind((local, 0))?;
        socket.connect(address)?;
        socket.set_read_timeout(Some(ANSWER_LIMIT))?;

        let mut packet = HEADER.to_vec();
        packet.resize(PACKET_BYTES, 0);
        io::Result::Ok(
            (0..ATTEMPTS)
                .any(|_| socket.send(&packet).and_then(|_| socket.recv(&mut packet)).is_ok()),
        )
    };
    probe().unwrap_or(false)
}
