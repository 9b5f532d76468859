//! What the monitor remembers of servers that are not linked.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::id::{Generation, ServerName};
use chatty_core::node::membership::Rival;
use chatty_core::node::observation::Observation;

/// Longer than the pause between two attempts to reach a server.
const RIVAL_LIMIT: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Memory {
    /// Each with this server's uptime and its roster's generation when they last met.
    rivals: BTreeMap<ServerName, (Rival, Duration, Generation)>,
    /// The roster's generation at the previous check.
    generation: Option<Generation>,
    /// How far each site's clock was ahead when it was last linked, in milliseconds.
    clock_leads: BTreeMap<ServerName, u64>,
}

impl Memory {
    /// Adds the rivals that were just met, and returns all that may still be apart.
    pub(super) fn rivals(&mut self, server: &Observation, met: Vec<Rival>) -> Vec<Rival> {
        let Some(roster) = &server.roster else { return Vec::new() };
        for Rival { name, address, .. } in
            met.iter().filter(|rival| !self.rivals.contains_key(&rival.name))
        {
            tracing::error!(
                "{name} at {address} is in a separate cluster of this chat; see `chatty health`"
            );
        }

        // One may have joined since it was met.
        let generation = self.generation.replace(roster.generation).unwrap_or(roster.generation);
        let entry = |rival: Rival| (rival.name.clone(), (rival, server.uptime, generation));
        self.rivals.extend(met.into_iter().map(entry));

        self.rivals.retain(|_, (rival, met_at, generation)| {
            let has_joined = roster.members.iter().any(|member| {
                member.generation > *generation
                    && (member.name == rival.name || member.first_address == rival.address)
            });
            match server.may_be_away {
                // A site may not meet it again for weeks.
                true => !server.has_quorum,
                false => !has_joined && server.uptime < *met_at + RIVAL_LIMIT,
            }
        });
        self.rivals.values().map(|(rival, ..)| rival.clone()).collect()
    }

    /// Adds the leads of the linked sites, and returns those of all sites.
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
