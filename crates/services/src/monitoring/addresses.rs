//! Checks that linked servers answer at their addresses.
//!
//! A server that has moved to another address still dials its peers, so its links stay up even
//! though clients can no longer reach it.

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

/// The servers to probe: the linked ones at this site, except those whose clients use another
/// address.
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

/// Whether the server answers at any of the addresses that its name resolves to. This blocks.
fn answers(server: &ServerAddr) -> bool {
    server.addr.to_socket_addrs().is_ok_and(|mut resolved| resolved.any(probe::answers))
}

/// Probes the peers until the server stops, and publishes in `unanswered` those that have missed
/// two probes in a row.
pub(super) async fn probe_peers(inbox: &InboxSender, unanswered: &watch::Sender<Vec<ServerName>>) {
    let mut silent_before = Vec::new();
    while let Some(mut servers) = inbox.request(targets).await {
        let (done, result) = oneshot::channel();
        // Probing blocks. With `spawn_blocking`, the runtime would wait for it when the server
        // stops.
        std::thread::spawn(move || {
            servers.retain(|server| !answers(server));
            done.send(servers)
        });

        let silent = result.await.unwrap_or_default();
        let repeated = silent.iter().filter(|server| silent_before.contains(*server));
        unanswered.send_replace(repeated.map(|server| server.name.clone()).collect());
        silent_before = silent;
        tokio::time::sleep(PROBE_INTERVAL).await;
    }
}
