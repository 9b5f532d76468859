//! Accessors used only by simulations and model checkers.

use std::sync::Arc;

use chatty_protocol::types::id::PersistToken;

use super::{Broadcast, BroadcastStats};
use crate::store::Batch;

impl Broadcast {
    /// Panics if a peer claims an event that is missing here and no repair is scheduled. This is
    /// separate from the other invariants because it scans every log of every link.
    pub fn assert_repair_pending(&self) {
        for (log, upto) in self.links.values().flat_map(|link| &link.has) {
            let is_requested = self.waiting.contains(log) || self.lacking(*log, *upto) == 0;
            assert!(is_requested, "{log}: a link has more, and nobody waits for it or asks");
        }
    }

    /// Whether every applied event is durable.
    pub fn is_saved(&self) -> bool {
        self.writing.in_flight.is_none() && self.writing.next.entries.is_empty()
    }

    /// The batch being written, for a retry.
    pub fn saving(&self) -> Option<(PersistToken, &Arc<Batch>)> {
        self.writing.in_flight.as_ref().map(|(token, batch, _)| (*token, batch))
    }

    /// The counters so far.
    pub const fn counts(&self) -> BroadcastStats {
        self.counts
    }

    /// Bytes applied but not on the disk yet.
    pub const fn unsaved_bytes(&self) -> usize {
        self.writing.bytes
    }
}
