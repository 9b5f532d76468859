//! Checks that a running client that is not cut off attaches soon, if any server would accept it.
//! Any live server will do here. `failover.rs` checks that it is one that works.
//!
//! The deadline follows from the client's own timing. It may consider its server alive for the
//! whole silence timeout. A server that failed it, or didn't answer a dial, is retried after a
//! backoff (or the pending dial is retransmitted, which is sooner). Every other server may be tried
//! first, for a second if it is silent. And the server that accepts the client may take the whole
//! attach timeout.

use std::time::Duration;

use chatty_core::client::Timing;
use chatty_core::session::ServerState;
use chatty_core::time::Time;

use crate::server::name_of_server;
use crate::world::World;

/// An allowance for network delay and the interval between checks.
const SLACK: Duration = Duration::from_millis(500);

/// When a client last had a server.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientReachability {
    /// When it was last attached to a live server, or was unable to attach at all.
    served: Time,
    /// For each server, when it last had the client or was last unable to accept it.
    free: Vec<Time>,
    /// How often it had attached at the last check.
    attaches: u64,
}

impl World {
    /// Runs the reachability check.
    ///
    /// # Errors
    /// A description of the client that has been without a server for too long.
    pub(crate) fn check_reachability(&mut self) -> Result<(), String> {
        let now = self.time;
        let takes: Vec<bool> = (0..self.swarm.servers).map(|n| self.accepts_clients(n)).collect();
        let nothing = ClientReachability { served: now, free: vec![now; takes.len()], attaches: 0 };
        self.liveness.reach.resize(self.users.len(), nothing.clone());

        for (p, user) in self.users.iter().enumerate() {
            let reach = &mut self.liveness.reach[p];
            if !user.is_running() || user.is_cut() || user.slow.1 > now {
                *reach = ClientReachability { attaches: user.movements.moves, ..nothing.clone() };
                continue;
            }

            // A session can begin and end between two checks.
            if reach.attaches != user.movements.moves {
                reach.attaches = user.movements.moves;
                reach.served = now;
            }
            let server_name = user.client().server();
            let at = (0..takes.len()).find(|n| server_name == Some(&name_of_server(*n)));
            if at.is_some_and(|n| self.servers[n].is_alive() && !self.servers[n].is_paused(now)) {
                reach.served = now;
            }
            let known = self.swarm.founding.map(|_| user.client().servers());
            let addresses = known.as_ref().map_or(takes.len(), Vec::len);
            for (n, free) in reach.free.iter_mut().enumerate() {
                let name = &self.servers[n].server_name;
                let is_known =
                    known.as_ref().is_none_or(|all| all.iter().any(|it| it.name == *name));
                if !takes[n] || !is_known || at == Some(n) {
                    *free = now;
                }
            }
            let late = reach
                .free
                .iter()
                .position(|free| now > attach_deadline(reach.served, *free, addresses));
            if let Some(n) = late {
                return Err(format!(
                    "person{p} has had no server for {:?}, and {} would have taken it for {:?}",
                    now.since(reach.served),
                    self.servers[n].server_name,
                    now.since(reach.free[n])
                ));
            }
        }
        Ok(())
    }

    /// Whether a client that dials this server gets attached.
    fn accepts_clients(&self, n: usize) -> bool {
        let server = &self.servers[n];
        let ready = server.replica.as_ref().is_some_and(|r| r.state() == ServerState::Ready);
        ready
            && server.is_alive()
            && !server.is_paused(self.time)
            && !server.full
            && server.slow_micros == 0
            && server.disk_stall(self.time).is_none()
            && server.sluggish.1 <= self.time
            && server.expired.is_none()
            // A copy of a server may answer at its address.
            && !self.has_copy()
    }
}

/// When a client must be attached, given when it was last served and since when one of `servers`
/// servers would have accepted it.
fn attach_deadline(served: Time, free: Time, servers: usize) -> Time {
    let timing = Timing::default();
    let has_turn = (served + timing.silence).max(free + timing.backoff_max);
    has_turn + failover_time(&timing, servers) + SLACK
}

/// The longest time until the client has tried the other servers and attached to the available one.
fn failover_time(timing: &Timing, servers: usize) -> Duration {
    let others = u32::try_from(servers).unwrap_or(u32::MAX).saturating_sub(1);
    timing.beside * others + timing.attach
}

/// The longest that a client may be without a server if one of `servers` would accept it, whatever
/// happened before.
pub fn longest_outage(servers: usize) -> Duration {
    let timing = Timing::default();
    timing.silence + timing.backoff_max + failover_time(&timing, servers)
}
