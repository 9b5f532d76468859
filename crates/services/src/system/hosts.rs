//! Tells private hosts from those that can exist on the internet.

use std::net::IpAddr;

use ipnet::IpNet;

/// Networks and domains that don't exist on the internet.
pub(crate) const PRIVATE: [&str; 14] = [
    "10.0.0.0/8",
    "100.64.0.0/10",
    "127.0.0.0/8",
    "169.254.0.0/16",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "::1/128",
    "fc00::/7",
    "fe80::/10",
    "home.arpa",
    "internal",
    "lan",
    "local",
    "localhost",
];

/// Whether a host is in one of those.
pub(crate) fn is_private(host: &str) -> bool {
    PRIVATE.iter().any(|subtree| is_within(host, subtree))
}

pub(crate) fn is_within(host: &str, subtree: &str) -> bool {
    match (host.parse::<IpAddr>(), network(subtree)) {
        (Ok(address), Some(network)) => network.contains(&address),
        (Err(_), None) => {
            host.strip_suffix(subtree).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        }
        _ => false,
    }
}

/// Parses a network or a single address.
pub(crate) fn network(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

/// Whether a name or IP address can exist on the internet.
pub fn is_public_host(host: &str) -> bool {
    host.contains(['.', ':']) && !is_private(host.trim_matches(['[', ']']))
}
