//! What the monitor remembers between its checks about servers that it reaches only now and then.
//! Without this, a problem with such a server would vanish at the next check. There are two kinds:
//!
//! - A *rival* belongs to this chat, but has split off into a separate cluster, for example after a
//!   restore. This server *meets* a rival when one of them contacts the other.
//! - A server at another site without a vote. Its clock can be compared only while it is linked.
//!
//! Each server that joins the cluster gets a higher *generation* than all members before it, and
//! the roster records the highest so far. This shows whether a rival has joined since it was met.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::id::{Generation, ServerName};
use chatty_core::node::membership::Rival;
use chatty_core::node::observation::Observation;

/// How long a rival is remembered after a meeting. This is longer than the pause between two
/// attempts to reach a server.
const RIVAL_MEMORY: Duration = Duration::from_secs(60);

/// What earlier checks have found out about rivals and about the clocks at other sites.
#[derive(Default)]
pub(super) struct Memory {
    /// The last meeting with each rival.
    meetings: BTreeMap<ServerName, Meeting>,
    /// The roster's generation at the previous check, or `None` before the first.
    previous_generation: Option<Generation>,
    /// For each server at another site, how many milliseconds its clock was ahead of this server's
    /// when they were last linked.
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
    /// Records the rivals that were `met` since the previous check, and returns all rivals that may
    /// still be in another cluster. `server` is this server's current state.
    pub(super) fn rivals(&mut self, server: &Observation, met: Vec<Rival>) -> Vec<Rival> {
        let Some(roster) = &server.roster else { return Vec::new() };

        let new_rivals = met.iter().filter(|rival| !self.meetings.contains_key(&rival.name));
        for Rival { name, address, .. } in new_rivals {
            tracing::error!(
                "{name} at {address} is in a separate cluster of this chat; see `chatty health`"
            );
        }

        // Use the previous check's generation, because a rival may have joined since it was met.
        let generation = self.previous_generation.unwrap_or(roster.generation);
        self.previous_generation = Some(roster.generation);
        for rival in met {
            let name = rival.name.clone();
            self.meetings.insert(name, Meeting { rival, met_at: server.uptime, generation });
        }

        self.meetings.retain(|_, Meeting { rival, met_at, generation }| {
            if server.may_be_away {
                // This server is at a site without a vote, and may not meet the rival again for
                // weeks. So it remembers the rival until it reaches a majority of its own cluster.
                return !server.has_quorum;
            }

            let has_joined = roster.members.iter().any(|member| {
                let is_newer_than_meeting = member.generation > *generation;
                let is_rival = member.name == rival.name || member.first_address == rival.address;
                is_newer_than_meeting && is_rival
            });
            !has_joined && server.uptime < *met_at + RIVAL_MEMORY
        });
        self.meetings.values().map(|meeting| meeting.rival.clone()).collect()
    }

    /// Records how many milliseconds the clocks of the linked servers at other sites are ahead.
    /// Returns the last known lead of each such server that is still a member, linked or not.
    pub(super) fn clock_leads(
        &mut self,
        server: &Observation,
        linked_leads: Vec<(ServerName, u64)>,
    ) -> BTreeMap<ServerName, u64> {
        self.clock_leads.extend(linked_leads);
        self.clock_leads.retain(|name, _| server.peers.iter().any(|peer| peer.name == *name));
        self.clock_leads.clone()
    }
}
