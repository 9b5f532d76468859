//! What a server knows about its links to other sites.
//!
//! The servers of a site without a vote may be *away*: their absence is normal, and other sites don't wait for them.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::types::id::{LinkId, ServerName};
use chatty_protocol::types::roster::Stage;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::SITES_FROM;
use serde::{Deserialize, Serialize};

use super::Node;
use super::cluster_time::elapsed_ms;
use crate::io::Peer;

/// A write waits at least this many response times of the quickest voter to be replicated.
const ACK_RESPONSE_TIMES: u32 = 3;

/// The bytes of IP packets exchanged with a server in this run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Traffic {
    /// To that server.
    pub sent_bytes: u64,
    /// From it.
    pub received_bytes: u64,
}

/// What this server remembers about its peers even after their links have closed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LinkRecords {
    /// When each absent server of another site was last heard, in Unix milliseconds. The driver stores this.
    pub away_since_ms: BTreeMap<ServerName, u64>,
    /// The traffic with each server. The driver measures this.
    pub traffic: BTreeMap<ServerName, Traffic>,
}

impl Node {
    /// The links within this site.
    #[doc(hidden)]
    pub fn local_links(&self) -> impl Iterator<Item = (&LinkId, &Peer)> {
        self.links.iter().filter(|(link, _)| !self.broadcast.is_remote(**link))
    }

    /// The links to the servers that this one [relies on](crate::config::Members::relies_on).
    #[doc(hidden)]
    pub fn relied_links(&self) -> impl Iterator<Item = (&LinkId, &Peer)> {
        self.links.iter().filter(|(_, peer)| self.members().relies_on(&peer.slot))
    }

    /// Records when a server of another site was last heard, as its link goes down.
    pub(super) fn record_absence(&mut self, now: Now, link: LinkId, name: &ServerName) {
        if let Some(heard) = self.health.heard_at(link)
            && self.members().is_remote(name)
        {
            let heard_ms = now.wall_ms.saturating_sub(elapsed_ms(heard, now.time));
            self.link_records.away_since_ms.insert(name.clone(), heard_ms);
        }
    }

    /// Since when a server of another site has not been linked, in Unix milliseconds. Without a record, that is the start
    /// of this run. Returns `None` if the server is linked, is at this site, or isn't meant to link with this one.
    #[doc(hidden)]
    pub fn away_since_ms(&self, name: &ServerName) -> Option<u64> {
        let members = self.members();
        let now = self.last_tick();
        let started_ms = now.wall_ms.saturating_sub(elapsed_ms(self.started, now.time));
        let is_away = members.is_remote(name) && members.links_with(name) && !self.is_linked(name);
        is_away.then(|| self.link_records.away_since_ms.get(name).copied().unwrap_or(started_ms))
    }

    /// How far the clock of each linked server that may be away is ahead of this one's, in milliseconds.
    #[doc(hidden)]
    pub fn site_clock_leads(&self) -> Vec<(ServerName, u64)> {
        let members = self.members();
        let now = self.last_tick();

        let mut leads = Vec::new();
        for name in members.others().map(|server| &server.name) {
            if members.is_remote(name)
                && members.may_be_away(name)
                && let Some(clock_ms) = self.health.clocks(now, |peer| peer == name).pop()
            {
                leads.push((name.clone(), clock_ms.saturating_sub(now.wall_ms)));
            }
        }
        leads
    }

    /// The time at which to stop waiting for a write to be replicated, and to acknowledge it as merely stored.
    #[doc(hidden)]
    pub fn ack_deadline(&self, now: Time) -> Time {
        if !self.has_quorum() {
            return now;
        }

        let voters = self.links.iter().filter(|(_, peer)| self.members().counts(&peer.slot));
        let quickest = voters
            .map(|(link, _)| self.health.response_time(*link))
            .min()
            .unwrap_or(Duration::ZERO);
        now + self.config.timing.ack_timeout.max(quickest * ACK_RESPONSE_TIMES)
    }

    /// Checks that the versions of all members support sites. A joining server is skipped here, and refused later if it
    /// is too old.
    #[doc(hidden)]
    pub fn check_sites_supported(&self) -> Result<(), String> {
        let members = self.members();
        if members.has_sites() {
            return Ok(());
        }

        for (server, stage) in members.stages() {
            // A server that was never seen has the version `None`, which counts as too old.
            let is_too_old = self.broadcast.last_minor_version(&server.name) < Some(SITES_FROM);
            if stage != Stage::Joining && is_too_old {
                return Err(format!(
                    "sites need version 0.3.0 on all servers; upgrade and start {}",
                    server.name
                ));
            }
        }
        Ok(())
    }
}
