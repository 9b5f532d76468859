//! Lets the driver, which does the replica's I/O, report on the links to other servers, and keep
//! track of absent servers across restarts.
//!
//! A *site* is a group of servers in one location. Links between sites can be slow, or down for a
//! long time. A server of another site is *away* while it has no link to this one.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Replica;
use crate::node::sites::LinkRecords;
use crate::types::id::{LinkId, ServerName};

impl Replica {
    /// Records the round-trip time that was measured during a new link's handshake.
    pub fn set_round_trip(&mut self, link: LinkId, round_trip: Duration) {
        self.node.health.measured(link, round_trip);
        self.node.broadcast.set_response_time(link, round_trip);
    }

    /// Write access to what this server remembers about its peers even after their links have
    /// closed: the traffic with each, and since when each has been away.
    pub const fn link_records(&mut self) -> &mut LinkRecords {
        &mut self.node.link_records
    }

    /// Updates the record of the servers that are away, and returns since when each has been away,
    /// in Unix milliseconds. The driver saves the result, and restores it through
    /// [`Self::link_records`] in the next run.
    pub fn absences(&mut self) -> BTreeMap<ServerName, u64> {
        let away = self.members().others().filter_map(|server| {
            let since_ms = self.node.away_since_ms(&server.name)?;
            Some((server.name.clone(), since_ms))
        });
        self.node.link_records.away_since_ms = away.collect();
        self.node.link_records.away_since_ms.clone()
    }

    /// Checks that all servers are new enough for a server to be assigned to a site.
    ///
    /// # Errors
    /// A message that names the server that must be upgraded.
    pub fn check_sites_supported(&self) -> Result<(), String> {
        self.node.check_sites_supported()
    }
}
