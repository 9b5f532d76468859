//! The parts of the node that allow for a cluster with several sites.
//!
//! A *site* is a group of servers in one location, such as a branch office. Links between sites may
//! be slow, or down for days. The servers of a site without a vote may be *away*: their absence is
//! normal, and other sites don't wait for them. A server *relies on* all other servers, except
//! those that are at another site and may be away.
//!
//! This file selects links by site, and records absences, traffic and clock differences for
//! monitoring. It also gives writes more time to be replicated over slow links, and checks that all
//! servers are new enough for sites.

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

/// The wait for a write to be replicated is at least this many times the response time of the
/// quickest linked voter.
const ACK_RESPONSE_TIMES: u32 = 3;

/// The bytes of IP packets exchanged with a server in this run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Traffic {
    /// The bytes sent to that server.
    pub sent_bytes: u64,
    /// The bytes received from that server.
    pub received_bytes: u64,
}

/// What this server remembers about its peers even after their links have closed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LinkRecords {
    /// When each absent server of another site was last heard, in Unix milliseconds. The runtime
    /// saves this across restarts.
    pub away_since_ms: BTreeMap<ServerName, u64>,
    /// The traffic with each server. The runtime measures it, and writes it here.
    pub traffic: BTreeMap<ServerName, Traffic>,
}

/// Converts a past reading of the monotonic clock to Unix milliseconds.
fn to_unix_ms(past: Time, now: Now) -> u64 {
    now.wall_ms.saturating_sub(elapsed_ms(past, now.time))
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

    /// Handles the loss of the link to the named server. If that server is at another site, this
    /// records when it was last heard.
    pub(super) fn record_absence(&mut self, now: Now, link: LinkId, name: &ServerName) {
        if let Some(heard_at) = self.health.heard_at(link)
            && self.members().is_remote(name)
        {
            let heard_ms = to_unix_ms(heard_at, now);
            self.link_records.away_since_ms.insert(name.clone(), heard_ms);
        }
    }

    /// Since when a server of another site has not been linked, in Unix milliseconds. Without a
    /// record, that is the start of this run. Returns `None` if the server is linked, is at this
    /// site, or isn't meant to link with this one.
    #[doc(hidden)]
    pub fn away_since_ms(&self, name: &ServerName) -> Option<u64> {
        let members = self.members();
        let is_away = members.is_remote(name) && members.links_with(name) && !self.is_linked(name);
        if !is_away {
            return None;
        }

        let recorded_ms = self.link_records.away_since_ms.get(name).copied();
        let started_ms = to_unix_ms(self.started, self.last_tick());
        Some(recorded_ms.unwrap_or(started_ms))
    }

    /// For each linked server of another site without a vote, how many milliseconds its clock is
    /// ahead of this server's. A clock that is behind gives 0.
    #[doc(hidden)]
    pub fn site_clock_leads(&self) -> Vec<(ServerName, u64)> {
        let members = self.members();
        let now = self.last_tick();

        let mut leads = Vec::new();
        for name in members.others().map(|server| &server.name) {
            if !members.is_remote(name) || !members.may_be_away(name) {
                continue;
            }

            // There is no reading unless the server is linked and has answered a ping.
            let readings_ms = self.health.clocks(now, |peer| peer == name);
            if let Some(clock_ms) = readings_ms.last() {
                leads.push((name.clone(), clock_ms.saturating_sub(now.wall_ms)));
            }
        }
        leads
    }

    /// The time at which to stop waiting for a write to be replicated, and to acknowledge it as
    /// merely stored. Without a quorum, there is no wait.
    #[doc(hidden)]
    pub fn ack_deadline(&self, now: Time) -> Time {
        if !self.has_quorum() {
            return now;
        }

        // During a change of voters, both the old and the next voters count.
        let voter_links = self.links.iter().filter(|(_, peer)| self.members().counts(&peer.slot));
        let quickest = voter_links
            .map(|(link, _)| self.health.response_time(*link))
            .min()
            .unwrap_or(Duration::ZERO);
        now + self.config.timing.ack_timeout.max(quickest * ACK_RESPONSE_TIMES)
    }

    /// Checks that the versions of all members support sites. A joining server is skipped here, and
    /// refused later if it is too old.
    #[doc(hidden)]
    pub fn check_sites_supported(&self) -> Result<(), String> {
        let members = self.members();
        if members.has_sites() {
            // A cluster with sites already refuses links to older servers.
            return Ok(());
        }

        for (server, stage) in members.stages() {
            // The version of a server that was never linked is unknown, and counts as too old.
            let minor = self.broadcast.last_minor_version(&server.name);
            let is_too_old = minor.is_none_or(|minor| minor < SITES_FROM);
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
