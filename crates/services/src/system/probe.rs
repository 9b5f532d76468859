//! Finds out whether a server listens at an address, without needing any keys. The probe is a QUIC
//! packet of an unknown version, which a server answers with the versions that it supports.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

/// How many probes are sent before giving up.
const ATTEMPTS: usize = 3;
/// How long to wait for the answer to each probe.
const ANSWER_LIMIT: Duration = Duration::from_millis(400);
/// The start of a QUIC packet of a reserved version, which every server answers (RFC 9000, section
/// 6).
const HEADER: [u8; 6] = [0xc0, 0x1a, 0x2a, 0x3a, 0x4a, 8];
/// Servers ignore a first packet that is smaller than this (RFC 9000, section 14.1).
const PACKET_BYTES: usize = 1200;

/// Whether a QUIC server answers there.
pub fn answers(address: SocketAddr) -> bool {
    probe(address).unwrap_or(false)
}

fn probe(address: SocketAddr) -> io::Result<bool> {
    let local: IpAddr =
        if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((local, 0))?;
    socket.connect(address)?;
    socket.set_read_timeout(Some(ANSWER_LIMIT))?;

    let mut packet = HEADER.to_vec();
    packet.resize(PACKET_BYTES, 0);
    for _ in 0..ATTEMPTS {
        if socket.send(&packet).is_ok() && socket.recv(&mut packet).is_ok() {
            return Ok(true);
        }
    }
    Ok(false)
}
