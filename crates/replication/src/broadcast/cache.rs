//! Bounds the total size of the event caches.
//!
//! Each log caches its newest events, called its *tail*, so that peers' requests can be answered
//! without reading the disk. `LogState::append` limits the length of each tail. This file limits
//! the bytes of all tails together (`tails_bytes`), because a cluster has many logs of past runs
//! whose events are rarely requested.

use std::collections::VecDeque;

use chatty_protocol::types::id::Log;
use chatty_protocol::types::time::Hlc;

use super::Broadcast;

impl Broadcast {
    /// Evicts events if the tails are over their total limit, starting with the oldest events of
    /// the log that has been idle longest.
    pub(super) fn trim_caches(&mut self) {
        let max_bytes = self.limits.tails_bytes;
        if self.tails_bytes <= max_bytes {
            return;
        }

        // Free an eighth of the limit at once, so that the scan of all logs is rare.
        let target_bytes = max_bytes - max_bytes / 8;
        for (_, log) in self.cached_logs_by_last_event() {
            let Some(state) = self.logs.get_mut(&log) else { continue };
            while self.tails_bytes > target_bytes {
                let Some(entry) = state.tail.pop_front() else { break };
                self.tails_bytes -= entry.event.cost();
            }

            // If the loop left events in this tail, the target has been reached.
            if !state.tail.is_empty() {
                return;
            }
            state.tail = VecDeque::new(); // This frees the empty tail's capacity.
        }
    }

    /// The logs that have cached events, each with the timestamp of its newest event. The
    /// longest-idle log is first.
    fn cached_logs_by_last_event(&self) -> Vec<(Hlc, Log)> {
        let mut logs = Vec::new();
        for (log, state) in &self.logs {
            if let Some(newest) = state.tail.back() {
                logs.push((newest.event.hlc, *log));
            }
        }

        logs.sort_unstable();
        logs
    }

    /// Panics if the cache size is miscounted or over its limit.
    pub(super) fn assert_caches(&self) {
        let cached = self.logs.values().flat_map(|state| &state.tail);
        let bytes: usize = cached.map(|entry| entry.event.cost()).sum();
        assert_eq!(bytes, self.tails_bytes, "what is in memory is counted");
        assert!(self.tails_bytes <= self.limits.tails_bytes, "logs in memory over their bound");
    }
}
