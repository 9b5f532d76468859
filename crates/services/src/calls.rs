//! Starts the media thread, which carries the audio and video of calls, and keeps telling it at
//! which addresses browsers can reach it.
//!
//! Media shares the server's UDP port (`listen` in `server.toml`). For networks that block UDP, it
//! also uses a TCP port of the web app. A browser is offered IP addresses from two sources:
//!
//! - The *client address* is the `host:port` at which clients find this server. [`follow_address`]
//!   resolves it periodically. Behind a router that forwards ports, both its IP address and its
//!   port may differ from those that the server has bound.
//! - The *arrival address* is this machine's own IP address on that browser's network. [`arrival`]
//!   finds it for each connection, and [`addresses_at`] adds the ports.
//!
//! Throughout this file, `udp_listen` and `web_listen` are the addresses that the server has bound.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::time::Duration;

use chatty_core::id::ServerName;
use chatty_media::{Addresses, Media, MediaThread, Statistics};
use chatty_net::Endpoint;
use chatty_net::endpoint::{can_reach, canonical};
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::links::{Announcements, Topic};
use tokio::task::JoinSet;

use crate::config::Config;

/// How often the client address is resolved again.
const LOOKUP_PERIOD: Duration = Duration::from_mins(1);
/// How often the client address is resolved while no known address works from another machine.
const RETRY_PERIOD: Duration = Duration::from_secs(5);
/// The port of the discard service (RFC 863), for a socket that never sends anything.
const DISCARD_PORT: u16 = 9;
const HTTPS_PORT: u16 = 443;

/// Starts the media thread, and adds the task that updates its addresses to `tasks`. Returns a
/// handle to the thread, and a guard that stops the thread when it is dropped.
pub(crate) fn start(
    config: &Config,
    endpoint: &Endpoint,
    inbox: InboxSender,
    cluster: ClusterWatch,
    announcements: Announcements,
    statistics: Statistics,
    tasks: &mut JoinSet<()>,
) -> std::io::Result<(Media, MediaThread)> {
    let report = move |event| inbox.submit(move |replica, _| replica.on_media(event));
    let (media, thread) = Media::start(endpoint.media_socket(), statistics, report)?;

    let udp_listen = config.listen;
    let web_listen = config.web.listen.clone();
    media.set_addresses_at(move |arrival_ip| addresses_at(udp_listen, &web_listen, arrival_ip));
    tasks.spawn(follow_address(config.clone(), cluster, announcements, media.clone()));
    Ok((media, thread))
}

/// Resolves this server's client address, periodically and whenever the cluster changes, and
/// passes the result to the media thread.
async fn follow_address(
    config: Config,
    mut cluster: ClusterWatch,
    announcements: Announcements,
    media: Media,
) {
    let mut resolved = Vec::new();
    loop {
        let own_entry = cluster
            .borrow_and_update()
            .members
            .for_clients()
            .iter()
            .find(|server| server.name == config.name)
            .cloned();
        let address = own_entry.map_or_else(|| config.address().to_owned(), |server| server.addr);

        // If the lookup fails, the last result is still the best guess. `canonical` turns an
        // IPv4-mapped IPv6 address into plain IPv4.
        if let Ok(lookup) = tokio::net::lookup_host(address).await {
            resolved = lookup.map(canonical).collect();
        }
        let mut offered =
            choose_addresses(config.listen, &config.web.listen, resolved.iter().copied());

        // Debian's hosts file gives a machine's own name a loopback address, which means nothing to
        // other machines. In that case, add the addresses at which the peers see this server.
        if is_only_local(config.listen, &offered.udp) {
            let seen = seen_by_peers(&announcements, &config.name);
            let more = choose_addresses(config.listen, &config.web.listen, seen.into_iter());
            offered.udp.extend(more.udp);
            offered.tcp.extend(more.tcp);
        }

        let needs_retry = is_only_local(config.listen, &offered.udp);
        media.set_addresses(offered);
        let period = if needs_retry { RETRY_PERIOD } else { LOOKUP_PERIOD };
        if let Ok(Err(_)) = tokio::time::timeout(period, cluster.changed()).await {
            // Nothing publishes the state of the cluster any more.
            return;
        }
    }
}

/// Whether the server listens on more than loopback, but `addresses` has none that other machines
/// can use.
fn is_only_local(udp_listen: SocketAddr, addresses: &[SocketAddr]) -> bool {
    !udp_listen.ip().is_loopback() && addresses.iter().all(|address| address.ip().is_loopback())
}

/// The addresses from which the linked servers get the packets of this server, `me`, except
/// loopback addresses.
fn seen_by_peers(announcements: &Announcements, me: &ServerName) -> Vec<SocketAddr> {
    // Each peer announces a document that maps server names to the addresses at which it sees them.
    let peers = announcements.read::<BTreeMap<ServerName, SocketAddr>>(Topic::PeerAddresses);
    let seen = peers.into_iter().filter_map(|peer| peer.document?.get(me).copied().map(canonical));
    seen.filter(|address| !address.ip().is_loopback()).collect()
}

/// Returns the arrival address for a client's connection. That is normally `local`, the address
/// that accepted the connection. Behind a proxy on this machine, it is the address that routes to
/// the client. Returns `None` if that is a loopback address, or if there is no route.
pub(crate) fn arrival(local: IpAddr, client: IpAddr) -> Option<IpAddr> {
    let local = local.to_canonical();
    if !local.is_loopback() {
        return Some(local);
    }
    if client.is_loopback() {
        return None;
    }

    let any: IpAddr =
        if client.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    // Connecting only chooses a route, and sends nothing.
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect((client, DISCARD_PORT)).ok()?;
    let ip = socket.local_addr().ok()?.ip();
    if ip.is_loopback() { None } else { Some(ip) }
}

/// The addresses to offer at the arrival address `ip`. Only listeners that are bound to `ip` or to
/// all addresses count. If the UDP socket does not, nothing is offered.
fn addresses_at(udp_listen: SocketAddr, web_listen: &[SocketAddr], ip: IpAddr) -> Addresses {
    let listens_at_ip = |bound: &SocketAddr| bound.ip().is_unspecified() || bound.ip() == ip;
    let web_at_ip: Vec<_> = web_listen.iter().copied().filter(listens_at_ip).collect();
    let udp_at_ip = listens_at_ip(&udp_listen).then_some(SocketAddr::new(ip, udp_listen.port()));
    choose_addresses(udp_listen, &web_at_ip, udp_at_ip.into_iter())
}

/// Returns a notice for `chatty-server check` if the server's host name resolves only to loopback
/// addresses on this machine.
pub(crate) fn loopback_notice(config: &Config) -> Option<String> {
    let address = config.address();

    // An IP address or `localhost` can't resolve to loopback by accident.
    let is_explicit = address.parse::<SocketAddr>().is_ok() || address.starts_with("localhost:");
    if is_explicit || config.web.listen.is_empty() {
        return None;
    }

    let resolved: Vec<_> = address.to_socket_addrs().ok()?.map(canonical).collect();
    if !is_only_local(config.listen, &resolved) {
        return None;
    }

    Some(format!(
        "this machine resolves {address} to a loopback address, so calls use its own network \
         addresses; if users reach it through a forwarded port, run `chatty-server set-address {} \
         IP:PORT --clients`",
        config.name
    ))
}

/// Chooses the addresses to offer to browsers: UDP addresses from among `candidates`, and for each
/// a TCP port at the same IP address, if there is one.
///
/// It takes only the first candidate of each IP version. If a router forwards several addresses to
/// this server, a packet doesn't say to which of them it was sent.
fn choose_addresses(
    udp_listen: SocketAddr,
    web_listen: &[SocketAddr],
    candidates: impl Iterator<Item = SocketAddr>,
) -> Addresses {
    let mut chosen = Addresses::default();
    for address in candidates {
        let has_ip_version = chosen.udp.iter().any(|other| other.is_ipv4() == address.is_ipv4());
        let socket_supports_ip_version = can_reach(udp_listen.ip(), address.ip());
        if has_ip_version || !socket_supports_ip_version {
            continue;
        }

        chosen.udp.push(address);
        if let Some(port) = tcp_port(udp_listen, web_listen, address) {
            chosen.tcp.push(SocketAddr::new(address.ip(), port));
        }
    }
    chosen
}

/// Chooses the web listener's port to offer along with the UDP address `offered`. It prefers the
/// HTTPS port, and then the port with the same number as `offered`.
fn tcp_port(udp_listen: SocketAddr, web_listen: &[SocketAddr], offered: SocketAddr) -> Option<u16> {
    // A web listener on loopback is normally behind a proxy, where browsers can't reach it. It
    // counts only if `offered` is on loopback too, or if the UDP socket has the same IP address.
    let reachable = web_listen.iter().filter(|web| {
        !web.ip().is_loopback() || offered.ip().is_loopback() || web.ip() == udp_listen.ip()
    });

    // If the TCP and UDP ports have the same number, assume that a router forwards both alike.
    let ports = reachable
        .map(|web| if web.port() == udp_listen.port() { offered.port() } else { web.port() });

    // `false` sorts first.
    ports.min_by_key(|port| (*port != HTTPS_PORT, *port != offered.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrival_address_is_offered_only_with_ports_that_are_open_on_it() {
        let address = |text: &str| text.parse::<SocketAddr>().unwrap();
        let own = address("192.0.2.1:7700");
        let offered = |udp, web| addresses_at(address(udp), &[address(web)], own.ip());
        assert_eq!(offered("[::]:7700", "[::]:7700"), Addresses { udp: vec![own], tcp: vec![own] });
        assert_eq!(
            offered("0.0.0.0:7700", "127.0.0.1:8080"),
            Addresses { udp: vec![own], tcp: vec![] }
        );
        assert_eq!(offered("192.0.2.9:7700", "0.0.0.0:443"), Addresses::default());
        assert_eq!(arrival("::ffff:192.0.2.1".parse().unwrap(), own.ip()), Some(own.ip()));
        assert_eq!(arrival(Ipv4Addr::LOCALHOST.into(), Ipv4Addr::LOCALHOST.into()), None);
    }

    #[test]
    fn forwarded_port_is_advertised_and_a_listener_behind_a_proxy_is_not() {
        let parse_all = |texts: &[&str]| {
            texts.iter().map(|text| text.parse::<SocketAddr>().unwrap()).collect::<Vec<_>>()
        };
        let resolved = parse_all(&["192.0.2.1:9000", "192.0.2.2:9000", "[2001:db8::1]:9000"]);
        let offered_with_web = |web| {
            choose_addresses(
                parse_all(&["0.0.0.0:7700"])[0],
                &parse_all(web),
                resolved.iter().copied(),
            )
        };
        assert_eq!(
            offered_with_web(&["0.0.0.0:7700"]),
            Addresses { udp: resolved[..1].into(), tcp: resolved[..1].into() }
        );
        assert_eq!(
            offered_with_web(&["0.0.0.0:7700", "0.0.0.0:443"]).tcp,
            parse_all(&["192.0.2.1:443"])
        );
        assert_eq!(offered_with_web(&["127.0.0.1:8080"]).tcp, []);
    }
}
