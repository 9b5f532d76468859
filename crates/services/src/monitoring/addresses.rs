//! Checks that the servers that are linked with this one also answer at their addresses.
//!
//! A server that has moved to another address still dials its peers, so its links stay up even
//! though clients can no longer reach it. To notice that, each server regularly *probes* its peers:
//! it sends their addresses a packet that any running server answers. The monitor uses the results.

use std::net::ToSocketAddrs as _;
use std::time::Duration;

use chatty_core::id::ServerName;
use chatty_core::replica::Replica;
use chatty_core::session::{LinkState, ServerAddr};
use chatty_core::types::time::Now;
use chatty_runtime::inbox::InboxSender;
use tokio::sync::{oneshot, watch};

use crate::system::probe;

/// The pause between two rounds of probes.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// The servers to probe: the linked peers at this site. Those that have a separate address for
/// clients are left out.
fn targets(replica: &mut Replica, now: Now) -> Vec<ServerAddr> {
    let peers = replica.observe(now).peers;
    let members = replica.members();
    let is_linked = |name: &ServerName| {
        peers.iter().any(|peer| peer.name == *name && peer.link == LinkState::Up)
    };

    // `for_clients` lists each server with its address for clients. So it contains an equal entry
    // only if clients use the same address as the peers.
    let has_one_address = |server: &ServerAddr| members.for_clients().contains(server);

    members
        .others()
        .filter(|server| {
            is_linked(&server.name) && !members.is_remote(&server.name) && has_one_address(server)
        })
        .cloned()
        .collect()
}

/// Whether the server answers at any of the IP addresses that its host name resolves to. This
/// blocks.
fn answers(server: &ServerAddr) -> bool {
    server.addr.to_socket_addrs().is_ok_and(|mut resolved| resolved.any(probe::answers))
}

/// Probes the peers until the server stops, and publishes in `unanswered` those that have missed
/// two probes in a row.
pub(super) async fn probe_peers(inbox: &InboxSender, unanswered: &watch::Sender<Vec<ServerName>>) {
    let mut silent_before = Vec::new();
    while let Some(mut servers) = inbox.request(targets).await {
        // Probing blocks, so it gets its own thread. With `spawn_blocking`, the runtime would wait
        // for it when the server stops.
        let (sender, receiver) = oneshot::channel();
        std::thread::spawn(move || {
            servers.retain(|server| !answers(server));
            sender.send(servers)
        });
        let silent = receiver.await.unwrap_or_default();

        let silent_twice = silent.iter().filter(|server| silent_before.contains(*server));
        unanswered.send_replace(silent_twice.map(|server| server.name.clone()).collect());
        silent_before = silent;
        tokio::time::sleep(PROBE_INTERVAL).await;
    }
}
