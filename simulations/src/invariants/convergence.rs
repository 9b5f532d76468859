//! Convergence checks: what must become equal on all servers once the faults are healed, and what
//! must hold then.

use chatty_core::io::DiskHealth;

use crate::faults::Fault;
use crate::server::Server;
use crate::world::World;

impl World {
    /// Describes what has not converged yet.
    pub(crate) fn differences(&self) -> Option<String> {
        if let Some(what) = self.rosters_differ() {
            return Some(what);
        }
        if let Some(server) = self.originals().find(|server| !server.is_alive()) {
            return Some(format!("{} is down", server.server_name));
        }

        let behind = || self.is_behind().then(|| "a client has not heard all".to_string());
        let differs = self.disks_differ().or_else(|| self.users_pending()).or_else(behind);
        let differs = differs.or_else(|| self.files_differ());
        differs.or_else(|| self.annotations_differ()).or_else(|| self.unread_counts_differ())
    }

    fn disks_differ(&self) -> Option<String> {
        if let Some(copy) =
            self.servers[self.swarm.servers..].iter().find(|copy| !copy.is_retired())
        {
            return Some(format!("a copy of {} still runs", copy.server_name));
        }
        if let Some(log) = self.open_forks().first() {
            return Some(format!("there are two of log {log}"));
        }
        if let Some(n) = self.unverified() {
            return Some(format!("the disk of {} is not verified", self.servers[n].server_name));
        }

        let first = self.servers[0].replica.as_ref()?;
        for server in self.originals() {
            let Some(replica) = &server.replica else { continue };
            if replica.durable() != first.durable() {
                return Some(format!(
                    "{} and {} hold different vectors: {:?} and {:?}",
                    self.servers[0].server_name,
                    server.server_name,
                    first.durable(),
                    replica.durable()
                ));
            }

            match replica.broadcast().disk_health() {
                DiskHealth::Sound => {}
                DiskHealth::Lossy => {
                    return Some(format!("{} has not made good what it lost", server.server_name));
                }
                // In the simulator's first version, the operator checks only once.
                DiskHealth::RolledBack if !self.is_current_edition() => {}
                DiskHealth::RolledBack => {
                    return Some(format!("{} has to be wiped", server.server_name));
                }
            }

            if server.disk.has_expired_messages()
                || server.disk.sums() != self.servers[0].disk.sums()
            {
                return Some(format!("{} has erased more or less than others", server.server_name));
            }
            if !replica.broadcast().is_saved() {
                return Some(format!("{} is still writing", server.server_name));
            }
        }
        None
    }

    /// Checks everything that must hold after convergence.
    pub(crate) fn final_checks(&self) -> Result<(), String> {
        let first = &self.servers[0];
        let put_back = self
            .injected
            .iter()
            .any(|h| [Fault::RollBack, Fault::Copy, Fault::Clone].contains(&h.injection.fault));
        self.check_unknown()?;

        for server in self.originals() {
            if server.disk.health() == DiskHealth::RolledBack && !put_back {
                return Err(format!(
                    "{} was accused, and no older disk was put back",
                    server.server_name
                ));
            }

            if server.disk.chains() != first.disk.chains() {
                return Err(format!(
                    "{} and {} hold different logs",
                    first.server_name, server.server_name
                ));
            }

            if server.disk.sums() != first.disk.sums() {
                return Err(format!(
                    "{} and {} have different sums",
                    first.server_name, server.server_name
                ));
            }

            for room in first.disk.rooms() {
                if server.disk.timeline(room) != first.disk.timeline(room) {
                    return Err(format!(
                        "{} and {} show room {room} differently",
                        first.server_name, server.server_name
                    ));
                }
            }

            let rooms = |server: &Server| {
                server
                    .replica
                    .as_ref()
                    .map(|replica| replica.replicated_state().without_empty_conversations())
            };
            if rooms(server) != rooms(first) {
                return Err(format!(
                    "{} and {} have other registers",
                    first.server_name, server.server_name
                ));
            }
        }
        self.check_users()?;
        self.check_snapshots()
    }
}
