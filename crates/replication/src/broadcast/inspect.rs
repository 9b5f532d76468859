//! Lets tests, simulations and model checkers look inside the broadcast layer. Released programs
//! don't include this file.

use std::sync::Arc;

use chatty_protocol::types::id::PersistToken;

use super::{Broadcast, BroadcastStats};
use crate::store::Batch;

impl Broadcast {
    /// Panics if a peer is known to hold an event that is missing here, and no timer is armed to
    /// request it.
    pub fn assert_repair_pending(&self) {
        for (log, upto) in self.links.values().flat_map(|link| link.claims.ahead()) {
            let will_be_requested = self.waiting.contains(&log) || self.backlog.contains(&log);
            let is_nothing_missing = self.lacking(log, upto) == 0;
            assert!(
                will_be_requested || is_nothing_missing,
                "{log}: a link has more, and nobody waits for it or asks"
            );
        }
    }

    /// Whether every event that this server has written or accepted from a peer is on its disk.
    pub fn is_saved(&self) -> bool {
        self.writing.in_flight.is_none() && self.writing.next.entries.is_empty()
    }

    /// The batch that is being written to disk, with the token that reports its completion. Returns
    /// `None` if the disk is idle.
    pub fn saving(&self) -> Option<(PersistToken, &Arc<Batch>)> {
        self.writing.in_flight.as_ref().map(|(token, batch, _)| (*token, batch))
    }

    /// How many frames and events this run has sent, and how many duplicates it has received.
    pub const fn counts(&self) -> BroadcastStats {
        self.counts
    }

    /// The size of the events that are still waiting for the disk.
    pub const fn unsaved_bytes(&self) -> usize {
        self.writing.bytes
    }
}
