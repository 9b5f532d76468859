//! What a server knows about its links to other sites.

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

/// The bytes of IP packets exchanged with a server in this run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Traffic {
    /// To that server.
    pub sent_bytes: u64,
    /// From it.
    pub received_bytes: u64,
}

/// What outlasts a link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LinkRecords {
    /// When each absent server of another site was last heard, in Unix milliseconds. The driver stores this.
    pub away_since_ms: BTreeMap<ServerName, u64>,
    /// The driver measures this.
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

    pub(super) fn record_absence(&mut self, now: Now, link: LinkId, name: &ServerName) {
        if let Some(heard) = self.health.heard_at(link).filter(|_| self.members().is_remote(name)) {
            self.link_records
                .away_since_ms
                .insert(name.clone(), now.wall_ms.saturating_sub(elapsed_ms(heard, now.time)));
        }
    }

    /// Since when a server of another site has not been linked, in Unix milliseconds.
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
        let lead = |name: &ServerName| {
            let clock_ms = self.health.clocks(now, |peer| peer == name).pop()?;
            Some((name.clone(), clock_ms.saturating_sub(now.wall_ms)))
        };
        let names = members.others().map(|server| &server.name);
        names
            .filter(|name| members.is_remote(name) && members.may_be_away(name))
            .filter_map(lead)
            .collect()
    }

    /// When to acknowledge a write as merely stored.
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
        now + self.config.timing.ack_timeout.max(quickest * 3)
    }

    /// Checks that all members know of sites. A newcomer that doesn't is refused later.
    #[doc(hidden)]
    pub fn check_sites_supported(&self) -> Result<(), String> {
        let is_old = |name: &ServerName| self.broadcast.last_minor_version(name) < Some(SITES_FROM);
        match self
            .members()
            .stages()
            .find(|(server, stage)| *stage != Stage::Joining && is_old(&server.name))
        {
            Some((old, _)) if !self.members().has_sites() => Err(format!(
                "sites need version 0.3.0 on all servers; upgrade and start {}",
                old.name
            )),
            _ => Ok(()),
        }
    }
}
