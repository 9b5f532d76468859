//! Decides which IP addresses the server may contact when a user has chosen the URL, as for push
//! notifications, link previews and requests to apps.
//!
//! Such a URL must not lead into the server's own network. Any DNS name can resolve to a private
//! address, so callers resolve the name first, filter the result with [`allowed`], and connect only
//! to the addresses that remain.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use ipnet::IpNet;

/// The IPv6 range from which public addresses are allocated.
const GLOBAL_UNICAST: &str = "2000::/3";
/// The prefix with which NAT64 embeds IPv4 addresses (RFC 6052).
const NAT64: &str = "64:ff9b::/96";
/// The special-purpose ranges (RFC 6890), multicast, and IPv6 ranges that tunnel to IPv4.
const NOT_PUBLIC: [&str; 17] = [
    "0.0.0.0/8",
    "10.0.0.0/8",
    "100.64.0.0/10",
    "127.0.0.0/8",
    "169.254.0.0/16",
    "172.16.0.0/12",
    "192.0.0.0/24",
    "192.0.2.0/24",
    "192.88.99.0/24",
    "192.168.0.0/16",
    "198.18.0.0/15",
    "198.51.100.0/24",
    "203.0.113.0/24",
    "224.0.0.0/3",
    "2001::/23",
    "2001:db8::/32",
    "2002::/16",
];

/// Returns those of a host's addresses that may be contacted, which are the public ones.
/// `is_listed` says that the operator has named the host in a setting such as `push.extra_hosts`.
/// All of its addresses are then allowed.
pub(crate) fn allowed(
    resolved: impl Iterator<Item = SocketAddr>,
    is_listed: bool,
) -> Vec<SocketAddr> {
    resolved.filter(|address| is_listed || is_public(address.ip())).collect()
}

/// Whether an address is on the public internet.
pub(crate) fn is_public(address: IpAddr) -> bool {
    // This turns an IPv4-mapped address, such as `::ffff:10.0.0.1`, into its IPv4 form.
    let address = address.to_canonical();
    let is_in =
        |network: &str| network.parse().is_ok_and(|network: IpNet| network.contains(&address));

    match address {
        IpAddr::V6(address) if is_in(NAT64) => {
            // The last 32 bits are the IPv4 address that NAT64 forwards to.
            let embedded = Ipv4Addr::from(address.to_bits() as u32);
            is_public(IpAddr::V4(embedded))
        }
        IpAddr::V6(_) if !is_in(GLOBAL_UNICAST) => false,
        _ => !NOT_PUBLIC.into_iter().any(is_in),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_allowed(address: &str, is_listed: bool) -> bool {
        let address = SocketAddr::new(address.parse().unwrap(), 443);
        allowed([address].into_iter(), is_listed) == [address]
    }

    #[test]
    fn only_listed_hosts_may_have_private_addresses() {
        let range_starts = NOT_PUBLIC.map(|network| network.split_once('/').unwrap().0);
        let other_private = [
            "255.255.255.255",
            "::",
            "::1",
            "fe80::1",
            "fd00::1",
            "::ffff:10.0.0.1",
            "64:ff9b::a00:1",
        ];
        for address in range_starts.into_iter().chain(other_private) {
            assert!(!is_allowed(address, false) && is_allowed(address, true), "{address}");
        }
        for address in ["11.0.0.0", "172.32.0.0", "2600::", "::ffff:11.0.0.0", "64:ff9b::b00:0"] {
            assert!(is_allowed(address, false), "{address}");
        }
    }
}
