//! Decides which servers `status` and `verify` query, and how they reach each one.
//!
//! A *site* is a group of servers in one place, such as a branch office or a ship. A *link* is a
//! connection between two servers. Sites cause two complications:
//!
//! - A site can be *away*: disconnected for a long time, without that being a fault. [`discover`]
//!   can leave its servers out.
//! - A site can be behind NAT, so that this computer can't connect to its servers. A server that
//!   has a link to them then relays the query. [`Routes`] records those relays.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_client::Cluster;
use chatty_client::query::{FullStatus, Route, short_status};
use chatty_protocol::session::LinkState;
use chatty_protocol::types::strings::calendar::utc_minute;

use super::status::named_addresses;
use super::survey::TIMEOUT;
use crate::output::printer;

/// The timeout for a query that is relayed to another site.
const RELAYED_TIMEOUT: Duration = Duration::from_secs(45);

/// Asks the cluster for its current servers. Returns the cluster with the servers to query, and the
/// names of those that were left out.
///
/// Servers are left out only with `skips_away`. The first server that answers decides which ones
/// are away, and a note is printed for each of them.
pub async fn discover(cluster: &Cluster, skips_away: bool) -> (Cluster, Vec<String>) {
    let mut current = cluster.discover().await;
    let mut away = Vec::new();
    if !skips_away {
        return (current, away);
    }

    // Try the configured addresses before the discovered ones, because they lead to the user's own
    // site. What counts is which servers are away as seen from there.
    for (_name, address) in named_addresses(cluster).chain(named_addresses(&current)) {
        let Ok(answer) = short_status(cluster, Route::Direct(&address), TIMEOUT).await else {
            continue;
        };

        // A server before version 0.3.0 has no sites, and sends no `network`.
        let links = answer.network.map(|network| network.links).unwrap_or_default();
        for link in links {
            let Some(since_ms) = link.away_since_ms else { continue };
            let server = link.server;
            let since = utc_minute(since_ms);
            printer::note(&format!("{server} is left out: it has been away since {since}"));
            away.push(server.to_string());
        }
        break;
    }

    current.servers.retain(|server| !away.iter().any(|name| name == server.name.as_str()));
    (current, away)
}

/// The known relays, learned from the servers that have answered directly.
#[derive(Default)]
pub struct Routes {
    /// Maps a server's name to the address of its relay, which is at another site and has a working
    /// link to it.
    relay_addresses: BTreeMap<String, String>,
}

impl Routes {
    /// Records the server that gave `answer` at `address` as the relay for its connected peers at
    /// other sites. A peer that already has a relay keeps it.
    pub fn learn(&mut self, address: &str, answer: &FullStatus) {
        let Some(network) = &answer.network else { return };

        // `network.links` has each peer's site, and `status.links` has the state of the link to it.
        for link in &network.links {
            let is_other_site = link.site != network.site;
            let mut peers = answer.status.links.iter();
            let is_up = peers.any(|peer| peer.server == link.server && peer.state == LinkState::Up);
            if is_other_site && is_up {
                let name = link.server.to_string();
                self.relay_addresses.entry(name).or_insert_with(|| address.to_owned());
            }
        }
    }

    /// Returns the route to the server `name` through its relay, and the timeout for that route.
    /// Returns `None` if no relay is known.
    pub fn through<'a>(&'a self, name: &'a str) -> Option<(Route<'a>, Duration)> {
        let relay_address = self.relay_addresses.get(name)?;
        Some((Route::Through(relay_address, name), RELAYED_TIMEOUT))
    }
}
