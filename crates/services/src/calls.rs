//! Starts the media thread, which carries the audio and video of calls, and keeps telling it at
//! which addresses browsers can reach it.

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

/// How often the address for clients is looked up again.
const LOOKUP_PERIOD: Duration = Duration::from_mins(1);
/// How often it is looked up while no address is known that works from another machine.
const RETRY_PERIOD: Duration = Duration::from_secs(5);
/// The port of the discard service (RFC 863), for a socket that never sends anything.
const DISCARD_PORT: u16 = 9;
const HTTPS_PORT: u16 = 443;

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
    let listen = config.listen;
    let web = config.web.listen.clone();
    media.set_addresses_at(move |ip| addresses_at(listen, &web, ip));
    tasks.spawn(follow_address(config.clone(), cluster, announcements, media.clone()));
    Ok((media, thread))
}

/// Resolves this server's address for clients, periodically and whenever the cluster changes, and
/// passes the result to the media thread.
async fn follow_address(
    config: Config,
    mut cluster: ClusterWatch,
    announcements: Announcements,
    media: Media,
) {
    let mut found = Vec::new();
    loop {
        let own = cluster
            .borrow_and_update()
            .members
            .for_clients()
            .iter()
            .find(|server| server.name == config.name)
            .cloned();
        let address = own.map_or_else(|| config.address().to_owned(), |server| server.addr);

        // If the lookup fails, the last result is still the best guess.
        if let Ok(all) = tokio::net::lookup_host(address).await {
            found = all.map(canonical).collect();
        }
        let mut offered = addresses(config.listen, &config.web.listen, found.iter().copied());

        // Debian's hosts file gives a machine's own name a loopback address, which means nothing to
        // other machines. In that case, add the addresses at which the peers see this server.
        if is_only_local(config.listen, &offered.udp) {
            let seen = seen_by_peers(&announcements, &config.name);
            let more = addresses(config.listen, &config.web.listen, seen.into_iter());
            offered.udp.extend(more.udp);
            offered.tcp.extend(more.tcp);
        }

        let is_incomplete = is_only_local(config.listen, &offered.udp);
        media.set_addresses(offered);
        let period = if is_incomplete { RETRY_PERIOD } else { LOOKUP_PERIOD };
        if let Ok(Err(_)) = tokio::time::timeout(period, cluster.changed()).await {
            // Nothing publishes the state of the cluster any more.
            return;
        }
    }
}

/// Whether a server that other machines could reach has only addresses that they can't use.
fn is_only_local(listen: SocketAddr, addresses: &[SocketAddr]) -> bool {
    !listen.ip().is_loopback() && addresses.iter().all(|address| address.ip().is_loopback())
}

/// The addresses from which the linked servers get this one's packets.
fn seen_by_peers(announcements: &Announcements, me: &ServerName) -> Vec<SocketAddr> {
    let peers = announcements.read::<BTreeMap<ServerName, SocketAddr>>(Topic::PeerAddresses);
    let seen = peers.into_iter().filter_map(|peer| peer.document?.remove(me).map(canonical));
    seen.filter(|address| !address.ip().is_loopback()).collect()
}

/// Returns this machine's address on a client's network. That is normally `local`, at which the
/// connection arrived. Behind a proxy on this machine, it is the address that routes to the client.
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

/// The addresses to offer at `ip`, which is one of this machine's own. Only listeners that are
/// bound to `ip` or to all addresses count.
fn addresses_at(listen: SocketAddr, web: &[SocketAddr], ip: IpAddr) -> Addresses {
    let covers = |bound: &SocketAddr| bound.ip().is_unspecified() || bound.ip() == ip;
    let web: Vec<_> = web.iter().copied().filter(covers).collect();
    let own = covers(&listen).then_some(SocketAddr::new(ip, listen.port()));
    addresses(listen, &web, own.into_iter())
}

/// Returns a notice for `check` if the server's host name resolves only to loopback addresses here.
pub(crate) fn loopback_notice(config: &Config) -> Option<String> {
    let address = config.address();
    let is_meant = address.parse::<SocketAddr>().is_ok() || address.starts_with("localhost:");
    if is_meant || config.web.listen.is_empty() {
        return None;
    }

    let found: Vec<_> = address.to_socket_addrs().ok()?.map(canonical).collect();
    if !is_only_local(config.listen, &found) {
        return None;
    }

    Some(format!(
        "this machine resolves {address} to a loopback address, so calls use its own network \
         addresses; if users reach it through a forwarded port, run `chatty-server set-address {} \
         IP:PORT --clients`",
        config.name
    ))
}

/// Chooses the UDP and TCP addresses to offer to browsers. It takes only one of the `found`
/// addresses for each IP version, because a packet doesn't say at which of them a forwarded port
/// received it.
fn addresses(
    listen: SocketAddr,
    web: &[SocketAddr],
    found: impl Iterator<Item = SocketAddr>,
) -> Addresses {
    let mut addresses = Addresses::default();
    for address in found {
        let is_new = addresses.udp.iter().all(|other| other.is_ipv4() != address.is_ipv4());
        if !is_new || !can_reach(listen.ip(), address.ip()) {
            continue;
        }

        addresses.udp.push(address);
        if let Some(port) = tcp_port(listen, web, address) {
            addresses.tcp.push(SocketAddr::new(address.ip(), port));
        }
    }
    addresses
}

/// Chooses the web listener's port to offer along with the UDP `address`. It prefers the HTTPS
/// port, and then the port with the same number as the UDP one.
fn tcp_port(listen: SocketAddr, web: &[SocketAddr], address: SocketAddr) -> Option<u16> {
    let reachable = web.iter().filter(|web| {
        address.ip().is_loopback() || !web.ip().is_loopback() || web.ip() == listen.ip()
    });

    // A port that has the same number as UDP's is forwarded like it.
    let ports =
        reachable.map(|web| if web.port() == listen.port() { address.port() } else { web.port() });
    ports.min_by_key(|port| (*port != HTTPS_PORT, *port != address.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrival_address_is_offered_only_with_ports_that_are_open_on_it() {
        let address = |text: &str| text.parse::<SocketAddr>().unwrap();
        let own = address("192.0.2.1:7700");
        let at = |listen, web| addresses_at(address(listen), &[address(web)], own.ip());
        assert_eq!(at("[::]:7700", "[::]:7700"), Addresses { udp: vec![own], tcp: vec![own] });
        assert_eq!(at("0.0.0.0:7700", "127.0.0.1:8080"), Addresses { udp: vec![own], tcp: vec![] });
        assert_eq!(at("192.0.2.9:7700", "0.0.0.0:443"), Addresses::default());
        assert_eq!(arrival("::ffff:192.0.2.1".parse().unwrap(), own.ip()), Some(own.ip()));
        assert_eq!(arrival(Ipv4Addr::LOCALHOST.into(), Ipv4Addr::LOCALHOST.into()), None);
    }

    #[test]
    fn forwarded_port_is_advertised_and_a_listener_behind_a_proxy_is_not() {
        let all = |texts: &[&str]| {
            texts.iter().map(|text| text.parse::<SocketAddr>().unwrap()).collect::<Vec<_>>()
        };
        let found = all(&["192.0.2.1:9000", "192.0.2.2:9000", "[2001:db8::1]:9000"]);
        let of = |web| addresses(all(&["0.0.0.0:7700"])[0], &all(web), found.iter().copied());
        assert_eq!(
            of(&["0.0.0.0:7700"]),
            Addresses { udp: found[..1].into(), tcp: found[..1].into() }
        );
        assert_eq!(of(&["0.0.0.0:7700", "0.0.0.0:443"]).tcp, all(&["192.0.2.1:443"]));
        assert_eq!(of(&["127.0.0.1:8080"]).tcp, []);
    }
}
