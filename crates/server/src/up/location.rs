//! Decides where the cluster of `chatty-server up` lives: chooses its folder, and checks that its
//! ports are free and that its addresses belong to this machine.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, ToSocketAddrs as _, UdpSocket};
use std::path::{Path, PathBuf};

use chatty_runtime::system::files;
use chatty_services::init::Layout;

use super::UpError;

/// If a port is taken, this many higher ranges of ports are checked for one to suggest instead.
const ALTERNATIVES_MAX: u16 = 100;
/// The distance between the first ports of those ranges.
const ALTERNATIVE_STEP: u16 = 10;

/// The cluster's folder: the one that the user has `named`, else `./.chatty` if it holds a cluster,
/// else `chatty` in the user's data folder (usually `~/.local/share`). The client program searches
/// the same locations (`Cluster::usual` in `crates/client`).
///
/// # Errors
/// [`UpError::NoHome`].
pub(super) fn folder(named: Option<&Path>) -> Result<PathBuf, UpError> {
    if let Some(named) = named {
        return Ok(std::path::absolute(named).unwrap_or_else(|_| named.to_owned()));
    }

    // A folder holds a cluster if it has `client.toml`.
    let in_working_dir = Path::new(".chatty");
    if Layout::of(in_working_dir).client().exists() {
        return Ok(in_working_dir.to_owned());
    }
    files::data_home().map(|data| data.join("chatty")).ok_or(UpError::NoHome)
}

/// Checks that `count` consecutive ports from `first` on are free, for both UDP and TCP.
///
/// # Errors
/// [`UpError::PortTaken`].
pub(super) fn check_ports(first: u16, count: u16) -> Result<(), UpError> {
    let Some(port) = find_taken_port(first, count) else { return Ok(()) };

    let mut alternatives =
        (1..=ALTERNATIVES_MAX).filter_map(|steps| first.checked_add(steps * ALTERNATIVE_STEP));
    let free = alternatives.find(|start| find_taken_port(*start, count).is_none());
    Err(UpError::PortTaken { port, free })
}

/// Returns the lowest of `count` consecutive ports from `first` on that is in use on 127.0.0.1.
fn find_taken_port(first: u16, count: u16) -> Option<u16> {
    let mut ports = (0..count).filter_map(|offset| first.checked_add(offset));
    ports.find(|port| is_taken(SocketAddr::from((Ipv4Addr::LOCALHOST, *port))))
}

/// Whether the address is in use for UDP or TCP. This briefly binds it to find out.
pub(super) fn is_taken(address: SocketAddr) -> bool {
    let in_use = |error: io::Error| error.kind() == io::ErrorKind::AddrInUse;
    UdpSocket::bind(address).is_err_and(in_use) || TcpListener::bind(address).is_err_and(in_use)
}

/// Whether `addr` (host:port) belongs to this machine. The test is to bind it, because a machine
/// can bind only its own addresses.
pub(super) fn is_local(addr: &str) -> bool {
    let Ok(mut addresses) = addr.to_socket_addrs() else { return false };
    addresses.any(|mut address| {
        // Port 0 stands for any free port. The real one may be in use by the server.
        address.set_port(0);
        UdpSocket::bind(address).is_ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn taken_port_is_reported_with_a_free_alternative() {
        let taken = UdpSocket::bind("127.0.0.1:0").unwrap();
        let port = taken.local_addr().unwrap().port();
        let Err(UpError::PortTaken { port: reported, free }) = check_ports(port, 1) else {
            panic!("port {port} should be reported as taken")
        };
        assert_eq!(reported, port);
        assert!(free.is_none_or(|free| free > port), "{free:?}");
    }

    #[test]
    fn only_bindable_addresses_are_local() {
        assert!(is_local("127.0.0.1:7400"));
        // A documentation address (RFC 5737).
        assert!(!is_local("192.0.2.1:7400"));
        assert!(!is_local("nowhere"));
    }
}
