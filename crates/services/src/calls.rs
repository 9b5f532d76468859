//! Starts the media thread, and keeps telling it at which addresses browsers can reach it.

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
/// The same while no address is known that works from another machine.
const RETRY_PERIOD: Duration = Duration::from_secs(5);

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

        // Debian's hosts file gives a machine's own name a loopback address, which means nothing to other machines.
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

/// This machine's address on a client's network. Behind a proxy on this machine, it is the one that leads to the client.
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
    socket.connect((client, 9)).ok()?;
    socket.local_addr().ok().map(|address| address.ip()).filter(|ip| !ip.is_loopback())
}

/// The ports that are open on one of this machine's own addresses.
fn addresses_at(listen: SocketAddr, web: &[SocketAddr], ip: IpAddr) -> Addresses {
    let covers = |bound: &SocketAddr| bound.ip().is_unspecified() || bound.ip() == ip;
    let web: Vec<_> = web.iter().copied().filter(covers).collect();
    let own = covers(&listen).then_some(SocketAddr::new(ip, listen.port()));
    addresses(listen, &web, own.into_iter())
}

/// A notice for `check`, if this machine takes the server's name for itself.
pub(crate) fn loopback_notice(config: &Config) -> Option<String> {
    let address = config.address();
    let is_meant = address.parse::<SocketAddr>().is_ok() || address.starts_with("localhost:");
    if is_meant || config.web.listen.is_empty() {
        return None;
    }

    let found: Vec<_> = address.to_socket_addrs().ok()?.map(canonical).collect();
    is_only_local(config.listen, &found).then(|| {
        format!(
            "this machine resolves {address} to a loopback address, so calls use its own network addresses; if users reach it \
             through a forwarded port, run `chatty-server set-address {} IP:PORT --clients`",
            config.name
        )
    })
}

/// One address of each family, because a packet doesn't say at which of them a forwarded port received it.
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
        let is_public = |web: &&SocketAddr| {
            address.ip().is_loopback() || !web.ip().is_loopback() || web.ip() == listen.ip()
        };

        // A port that has the same number as UDP's is forwarded like it.
        let port = web
            .iter()
            .filter(is_public)
            .map(|web| if web.port() == listen.port() { address.port() } else { web.port() });
        let most_open = port.min_by_key(|port| (*port != 443, *port != address.port()));
        addresses.tcp.extend(most_open.map(|port| SocketAddr::new(address.ip(), port)));
    }
    addresses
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
