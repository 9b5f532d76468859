//! Chooses the folder and checks the ports of a local cluster.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, ToSocketAddrs as _, UdpSocket};
use std::path::{Path, PathBuf};

use chatty_runtime::system::files;
use chatty_services::init::Layout;

use super::UpError;

/// How many alternative port ranges are tried, and their spacing.
const TRIES: u16 = 100;
const PORT_STEP: u16 = 10;

/// The cluster's folder: the given one, else `./.chatty` if it holds a cluster, else the user's
/// default. `chatty` searches the same locations (`Cluster::usual` in `crates/client`).
///
/// # Errors
/// [`UpError::NoHome`].
pub(super) fn folder(named: Option<&Path>) -> Result<PathBuf, UpError> {
    let here = Path::new(".chatty");
    if let Some(named) = named {
        return Ok(std::path::absolute(named).unwrap_or_else(|_| named.to_owned()));
    }
    if Layout::of(here).client().exists() {
        return Ok(here.to_owned());
    }
    files::data_home().map(|data| data.join("chatty")).ok_or(UpError::NoHome)
}

/// Checks that these UDP and TCP ports are free for a new cluster.
///
/// # Errors
/// [`UpError::PortTaken`].
pub(super) fn check_ports(first: u16, count: u16) -> Result<(), UpError> {
    let Some(port) = taken(first, count) else { return Ok(()) };
    let mut others = (1..=TRIES).filter_map(|step| first.checked_add(step * PORT_STEP));
    let free = others.find(|first| taken(*first, count).is_none());
    Err(UpError::PortTaken { port, free })
}

/// Returns the first of these ports that is in use.
fn taken(first: u16, count: u16) -> Option<u16> {
    let mut ports = (0..count).filter_map(|n| first.checked_add(n));
    ports.find(|port| is_taken(SocketAddr::from((Ipv4Addr::LOCALHOST, *port))))
}

/// Whether the UDP or TCP port is in use.
pub(super) fn is_taken(address: SocketAddr) -> bool {
    let in_use = |error: io::Error| error.kind() == io::ErrorKind::AddrInUse;
    UdpSocket::bind(address).is_err_and(in_use) || TcpListener::bind(address).is_err_and(in_use)
}

/// Whether `addr` (host:port) belongs to this machine, which can bind only its own addresses.
pub(super) fn is_local(addr: &str) -> bool {
    let Ok(mut addresses) = addr.to_socket_addrs() else { return false };
    addresses.any(|mut address| {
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
        let Err(UpError::PortTaken { port: named, free }) = check_ports(port, 1) else {
            panic!("{port} is taken")
        };
        assert_eq!(named, port);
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
