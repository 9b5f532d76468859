//! What the monitor remembers between checks about servers that are not always linked.
//!
//! There are two kinds: rivals, which are servers in a separate cluster of this chat, and servers
//! at other sites, whose clocks can be compared only while they are linked.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::id::{Generation, ServerName};
use chatty_core::node::membership::Rival;
use chatty_core::node::observation::Observation;

/// How long a rival is remembered. This is longer than the pause between two attempts to reach a
/// server.
const RIVAL_LIMIT: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Memory {
    rivals: BTreeMap<ServerName, Meeting>,
    /// The roster's generation at the previous check.
    generation: Option<Generation>,
    /// How far each site's clock was ahead when it was last linked, in milliseconds.
    clock_leads: BTreeMap<ServerName, u64>,
}

/// The last time that this server met a rival.
struct Meeting {
    rival: Rival,
    /// This server's uptime at the meeting.
    met_at: Duration,
    /// The roster's generation at the check before the meeting. Members with a higher generation
    /// have joined since.
    generation: Generation,
}

impl Memory {
    /// Adds the rivals that were just met, and returns all that may still be in another cluster.
    pub(super) fn rivals(&mut self, server: &Observation, met: Vec<Rival>) -> Vec<Rival> {
        let Some(roster) = &server.roster else { return Vec::new() };
        for Rival { name, address, .. } in
            met.iter().filter(|rival| !self.rivals.contains_key(&rival.name))
        {
            tracing::error!(
                "{name} at {address} is in a separate cluster of this chat; see `chatty health`"
            );
        }

        // Use the previous check's generation, because a rival may have joined since it was met.
        let generation = self.generation.replace(roster.generation).unwrap_or(roster.generation);
        for rival in met {
            let name = rival.name.clone();
            self.rivals.insert(name, Meeting { rival, met_at: server.uptime, generation });
        }

        self.rivals.retain(|_, Meeting { rival, met_at, generation }| {
            if server.may_be_away {
                // A server at a site without a vote may not meet the rival again for weeks.
                return !server.has_quorum;
            }

            let has_joined = roster.members.iter().any(|member| {
                member.generation > *generation
                    && (member.name == rival.name || member.first_address == rival.address)
            });
            !has_joined && server.uptime < *met_at + RIVAL_LIMIT
        });
        self.rivals.values().map(|meeting| meeting.rival.clone()).collect()
    }

    /// Records how far ahead the clocks of the linked sites are, and returns that for all sites.
    pub(super) fn clock_leads(
        &mut self,
        server: &Observation,
        linked: Vec<(ServerName, u64)>,
    ) -> BTreeMap<ServerName, u64> {
        self.clock_leads.extend(linked);
        self.clock_leads.retain(|name, _| server.peers.iter().any(|peer| peer.name == *name));
        self.clock_leads.clone()
    }
}
