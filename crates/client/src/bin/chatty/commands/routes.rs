//! How `status` and `verify` reach the servers of other sites, which may be behind NAT.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_client::query::{FullStatus, Route};
use chatty_protocol::session::LinkState;

/// The timeout for an answer from another site.
const RELAYED_TIMEOUT: Duration = Duration::from_secs(45);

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
                .any(|it| it.server == link.server && it.state == LinkState::Up)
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
