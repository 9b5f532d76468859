//! How `status` and `verify` reach the servers of other sites, which may be behind NAT.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_client::Cluster;
use chatty_client::query::{FullStatus, Route, full_status};
use chatty_protocol::session::LinkState;
use chatty_protocol::types::strings::calendar::utc_minute;

use super::status::{TIMEOUT, named_addresses};
use crate::output::printer;

/// The timeout for an answer from another site.
const RELAYED_TIMEOUT: Duration = Duration::from_secs(45);

/// The cluster with its current servers. With `skips_away`, it lacks those that are away from the first one that answers, whose
/// names are returned too.
pub async fn discover(cluster: &Cluster, skips_away: bool) -> (Cluster, Vec<String>) {
    let mut current = cluster.discover().await;
    let mut away = Vec::new();
    if !skips_away {
        return (current, away);
    }

    // The given addresses lead to the caller's own site.
    for (_, address) in named_addresses(cluster).chain(named_addresses(&current)) {
        let Ok(answer) = full_status(cluster, Route::Direct(&address), TIMEOUT).await else {
            continue;
        };

        let links = answer.network.into_iter().flat_map(|network| network.links);
        for (server, since_ms) in links.filter_map(|link| Some((link.server, link.away_since_ms?)))
        {
            printer::note(&format!(
                "{server} is left out: it has been away since {}",
                utc_minute(since_ms)
            ));
            away.push(server.to_string());
        }
        break;
    }
    current.servers.retain(|server| !away.iter().any(|name| name == server.name.as_str()));
    (current, away)
}

/// For each server, the address of one at another site that is linked to it.
#[derive(Default)]
pub struct Routes(BTreeMap<String, String>);

impl Routes {
    /// Records the links of the server that answered at this address.
    pub fn learn(&mut self, address: &str, answer: &FullStatus) {
        let Some(network) = &answer.network else { return };
        for link in network.links.iter().filter(|link| link.site != network.site) {
            if answer
                .status
                .links
                .iter()
                .any(|peer| peer.server == link.server && peer.state == LinkState::Up)
            {
                self.0.entry(link.server.to_string()).or_insert_with(|| address.to_owned());
            }
        }
    }

    /// The route to a server through another one, and its timeout.
    pub fn through<'a>(&'a self, name: &'a str) -> Option<(Route<'a>, Duration)> {
        Some((Route::Through(self.0.get(name)?, name), RELAYED_TIMEOUT))
    }
}
