//! Gives an aged cluster the logs of its earlier runs, before its servers start.

use chatty_core::kit::{OldLogs, WALL_MS};
use chatty_core::store::{Batch, NameHolder};

use super::World;

impl World {
    /// Writes the old logs to the founders' disks. A server that joins later has to fetch them.
    ///
    /// It draws nothing from the world's randomness.
    pub(super) fn write_old_logs(&mut self) {
        if self.swarm.old_logs == 0 {
            return;
        }

        let founders = &mut self.servers[..self.swarm.founders()];
        let mut authors = Vec::new();
        for server in founders.iter() {
            // A fault may yet decide which release the server runs, so its version is unknown.
            let holder = NameHolder {
                slot: server.server_name.clone(),
                server: server.id,
                generation: server.generation,
                minor: None,
            };
            authors.push((holder, server.addr()));
        }

        let old_logs = OldLogs::new(&authors, self.swarm.old_logs, WALL_MS);
        let holders = authors.into_iter().map(|(holder, _)| holder).collect();
        let introduction = Batch { slots: holders, ..Batch::default() };
        for server in founders {
            server.disk.commit(&introduction);
            for batch in old_logs.batches_for(&server.server_name) {
                server.disk.commit(&batch);
            }
        }
    }

    /// The number of logs on the first server's disk.
    pub fn logs(&self) -> usize {
        self.servers[0].disk.logs().len()
    }
}
