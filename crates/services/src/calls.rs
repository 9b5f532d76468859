//! Starts the media thread, and keeps telling it at which addresses browsers can reach it.

use std::net::SocketAddr;
use std::time::Duration;

use chatty_media::{Addresses, Media, MediaThread, Statistics};
use chatty_net::Endpoint;
use chatty_net::endpoint::{can_reach, canonical};
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::inbox::InboxSender;
use tokio::task::JoinSet;

use crate::config::Config;

/// How often the address for clients is looked up again.
const LOOKUP_PERIOD: Duration = Duration::from_mins(1);

pub(crate) fn start(
    config: &Config,
    endpoint: &Endpoint,
    inbox: InboxSender,
    cluster: ClusterWatch,
    statistics: Statistics,
    tasks: &mut JoinSet<()>,
) -> std::io::Result<(Media, MediaThread)> {
    let report = move |event| inbox.submit(move |replica, _| replica.on_media(event));
    let (media, thread) = Media::start(endpoint.media_socket(), statistics, report)?;
    tasks.spawn(follow_address(config.clone(), cluster, media.clone()));
    Ok((media, thread))
}

async fn follow_address(config: Config, mut cluster: ClusterWatch, media: Media) {
    loop {
        let own = cluster
            .borrow_and_update()
            .members
            .for_clients()
            .iter()
            .find(|it| it.name == config.name)
            .cloned();
        let address = own.map_or_else(|| config.address().to_owned(), |server| server.addr);
        // If the lookup fails, the last result is still the best guess.
        if let Ok(found) = tokio::net::lookup_host(address).await {
            media.set_addresses(addresses(config.listen, &config.web.listen, found.map(canonical)));
        }
        if let Ok(Err(_)) = tokio::time::timeout(LOOKUP_PERIOD, cluster.changed()).await {
            return;
        }
    }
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
    fn forwarded_port_is_advertised_and_a_listener_behind_a_proxy_is_not() {
        let all = |texts: &[&str]| {
            Vec::from_iter(texts.iter().map(|text| text.parse::<SocketAddr>().unwrap()))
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
