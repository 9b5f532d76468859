//! Lets the driver finish pending erasure at once, before it purges the disk.
//!
//! The driver is the code that does the replica's I/O. It starts each step here, and then asks
//! whether the step is still in progress.

use super::Replica;
use crate::chat::history::retention;
use crate::types::id::ServerName;
use crate::types::time::Now;
use crate::types::vector::Vector;

impl Replica {
    /// Starts the periodic retention check now. It covers the rooms whose cutoffs this server sets.
    pub fn apply_retention(&mut self, now: Now) {
        let now = self.node.tick(now);
        self.chat.retention.check_now(now);
        self.chat.retention_timeout(&mut self.node, now);
    }

    /// Whether a retention check is in progress.
    pub fn is_applying_retention(&self) -> bool {
        self.chat.retention.is_checking()
    }

    /// Starts erasing every event whose deletion, expiry or replacement is replicated.
    pub fn erase_now(&mut self, now: Now) {
        let now = self.node.tick(now);
        retention::erase_now(&mut self.chat, &mut self.node, now);
    }

    /// Whether what [`Self::erase_now`] started, or similar periodic work, is in progress.
    pub fn is_erasing(&self) -> bool {
        let is_replicated = |(log, seq)| self.node.broadcast.replicated_upto(log) >= seq;
        self.chat.retention.is_erasing()
            || retention::pending_cutoffs(&self.chat).any(is_replicated)
    }

    /// Whether messages have expired that are not being erased yet.
    pub fn has_pending_cutoffs(&self) -> bool {
        retention::pending_cutoffs(&self.chat).next().is_some()
    }

    /// Whether this server and the linked ones are a majority.
    pub fn has_quorum(&self) -> bool {
        self.node.has_quorum()
    }

    /// The linked servers that are not known to have all these events on disk.
    pub fn servers_behind(&self, events: &Vector) -> Vec<ServerName> {
        let linked = self.node.links.values().map(|peer| &peer.slot);
        linked
            .filter(|server_name| self.node.broadcast.missing_on(server_name, events) > 0)
            .cloned()
            .collect()
    }
}
