//! Probes the addresses of linked servers. A server that has moved still dials out, so its links don't show that.

use std::net::ToSocketAddrs as _;
use std::time::Duration;

use chatty_core::id::ServerName;
use chatty_core::replica::Replica;
use chatty_core::session::{LinkState, ServerAddr};
use chatty_core::types::time::Now;
use chatty_runtime::inbox::InboxSender;
use tokio::sync::{oneshot, watch};

use crate::system::probe;

const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// The linked servers at this site, unless their clients use another address.
fn targets(replica: &mut Replica, now: Now) -> Vec<ServerAddr> {
    let peers = replica.observe(now).peers;
    let members = replica.members();
    let is_linked = |name: &ServerName| {
        peers.iter().any(|peer| peer.name == *name && peer.link == LinkState::Up)
    };
    members
        .others()
        .filter(|server| {
            is_linked(&server.name)
                && !members.is_remote(&server.name)
                && members.for_clients().contains(server)
        })
        .cloned()
        .collect()
}

/// Runs until the server stops. It reports the servers that have missed two probes in a row.
pub(super) async fn probe_peers(inbox: &InboxSender, unanswered: &watch::Sender<Vec<ServerName>>) {
    let mut before = Vec::new();
    while let Some(mut servers) = inbox.request(targets).await {
        let (done, result) = oneshot::channel();
        // The runtime would wait for one of its own threads when the server stops.
        std::thread::spawn(move || {
            servers.retain(|server| {
                !server.addr.to_socket_addrs().is_ok_and(|mut found| found.any(probe::answers))
            });
            done.send(servers)
        });

        let silent = result.await.unwrap_or_default();
        let repeated = silent.iter().filter(|server| before.contains(*server));
        unanswered.send_replace(repeated.map(|server| server.name.clone()).collect());
        before = silent;
        tokio::time::sleep(PROBE_INTERVAL).await;
    }
}
