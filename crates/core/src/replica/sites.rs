//! What the driver reports and asks about links and sites.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Replica;
use crate::node::sites::LinkRecords;
use crate::types::id::{LinkId, ServerName};

impl Replica {
    /// Gives a new link the round trip that its handshake measured.
    pub fn set_round_trip(&mut self, link: LinkId, round_trip: Duration) {
        self.node.health.measured(link, round_trip);
        self.node.broadcast.set_response_time(link, round_trip);
    }

    /// What outlasts a link.
    pub const fn link_records(&mut self) -> &mut LinkRecords {
        &mut self.node.link_records
    }

    /// Since when each absent server of another site has been away, for the next run's [`Self::link_records`].
    pub fn absences(&mut self) -> BTreeMap<ServerName, u64> {
        let away = self.members().others().filter_map(|server| {
            Some((server.name.clone(), self.node.away_since_ms(&server.name)?))
        });
        self.node.link_records.away_since_ms = away.collect();
        self.node.link_records.away_since_ms.clone()
    }

    /// Checks that a server can be given a site.
    ///
    /// # Errors
    /// Which server must be upgraded.
    pub fn check_sites_supported(&self) -> Result<(), String> {
        self.node.check_sites_supported()
    }
}
