//! Lets the driver, which does the replica's I/O, erase deleted and expired messages at once. It
//! does that before it purges their bytes from the disk. Otherwise erasure runs in the background.
//!
//! There are two steps. The driver starts each, and then asks whether it is still in progress.
//!
//! 1. [`Replica::apply_retention`] advances the rooms' cutoffs. A *cutoff* is the time before which
//!    a room's messages have expired. It is written as an event.
//! 2. [`Replica::erase_now`] erases the content that is gone. It only acts on the deletions and
//!    cutoffs that are replicated.
//!
//! The remaining methods tell the driver whether the other servers have those events.

use super::Replica;
use crate::chat::history::retention;
use crate::types::id::ServerName;
use crate::types::time::Now;
use crate::types::vector::Vector;

impl Replica {
    /// Starts the periodic retention check now, which advances the cutoffs. It covers only the
    /// rooms whose cutoffs this server is responsible for.
    pub fn apply_retention(&mut self, now: Now) {
        let now = self.node.tick(now);
        self.chat.retention.check_now(now);
        self.chat.retention_timeout(&mut self.node, now);
    }

    /// Whether a retention check is in progress.
    pub fn is_applying_retention(&self) -> bool {
        self.chat.retention.is_checking() || self.chat.deletion_scans.is_expiring()
    }

    /// Starts erasing every event whose deletion, expiry or replacement is replicated.
    pub fn erase_now(&mut self, now: Now) {
        let now = self.node.tick(now);
        retention::erase_now(&mut self.chat, &mut self.node, now);
    }

    /// Whether erasure is in progress or about to start, either because of [`Self::erase_now`] or
    /// in the background.
    pub fn is_erasing(&self) -> bool {
        // A cutoff is pending until erasure starts for it, which is due once its event is
        // replicated.
        let is_replicated = |(log, seq)| self.node.broadcast.replicated_upto(log) >= seq;
        self.chat.retention.is_erasing()
            || retention::pending_cutoffs(&self.chat).any(is_replicated)
    }

    /// Whether any room has a cutoff whose expired messages are not being erased yet.
    pub fn has_pending_cutoffs(&self) -> bool {
        retention::pending_cutoffs(&self.chat).next().is_some()
    }

    /// Whether a deleted room's messages can't be erased yet. That is so while a server that is away
    /// may have a private room with the same name.
    pub fn has_delayed_deletions(&self) -> bool {
        self.chat.state.deletions_without_cutoff().next().is_some()
    }

    /// Whether this server and its linked peers include a majority of the voters.
    pub fn has_quorum(&self) -> bool {
        self.node.has_quorum()
    }

    /// The linked servers that are not known to have all these events on disk.
    pub fn servers_behind(&self, events: &Vector) -> Vec<ServerName> {
        let linked_server_names = self.node.links.values().map(|peer| &peer.slot);
        linked_server_names
            .filter(|server_name| self.node.broadcast.missing_on(server_name, events) > 0)
            .cloned()
            .collect()
    }
}
